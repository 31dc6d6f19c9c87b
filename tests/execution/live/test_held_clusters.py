"""`planc up`, `planc run --hold` and the fixture, on real processes."""

import json
import os
import re
import select
import shutil
import signal
import socket
import ssl
import subprocess
import sys
from contextlib import closing, contextmanager
from pathlib import Path
from xml.etree import ElementTree

import httpx
import pytest

from planc.live.channel import Channel
from planc.live.held_cluster import HeldCluster, Unresponsive
from support import launch
from support.pidfd import pidfd_open

pytestmark = pytest.mark.system


@pytest.fixture
def project(tmp_path):
    return shutil.copytree(Path(__file__).parent / "project", tmp_path / "project")


@contextmanager
def planc(project, *arguments):
    command, pipe = [sys.executable, "-m", "planc", *arguments], subprocess.PIPE
    with subprocess.Popen(command, cwd=project, stdin=pipe, stdout=pipe, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def expect(process, pattern, after=None):
    if after:
        print(after, file=process.stdin, flush=True)
    for line in process.stdout:
        print(line, end="")
        if found := re.search(pattern, line):
            return found
    pytest.fail(f"the command ended without printing {pattern}")


def test_up_survives_typos_and_the_end_of_its_input_and_leaves_nothing(project):
    with planc(project, "up", "plans/shop.plan") as up:
        url, port, pid, log = expect(up, r"^api  (\S+:(\d+))  pid (\d+)  (\S+)").groups()
        assert httpx.get(f"{url}/marked", trust_env=False).text == pid
        expect(up, r"^api \| .*/marked")
        assert "/marked" in (project / log).read_text()
        expect(up, "no name `apj`", after="crash apj")
        typed = ("let x = 0", "set x = x + 1", "set x = x + 1", "together { let y = x }")
        for line in (*typed, "for i in 1..2 { set y = y + i }", "expect y == 5", "let v = api"):
            assert expect(up, "^(ok|error|failed)", after=line)[0] == "ok"
        expect(up, "^ok: crash", after="crash v")
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", port))
        up.stdin.write("repeat 1 times {\n heal\n}")
        up.stdin.close()
        expect(up, "^ok: repeat")
        node = pidfd_open(int(httpx.get(url, trust_env=False).text))
    assert select.select([node], [], [], 120)[0]
    os.close(node)


def test_up_names_the_authority_of_its_https_url(project):
    (project / "plans/secure.plan").write_text("""plan "Secure"
        service web {
          command "python3 {project}/secure.py {node.ip} {port.http} {tls.both}"
          ports   http 8443 tls
        }
        cluster webs { nodes 1 of web }""")
    (project / "secure.py").write_text("""if True:
        import http.server as http, ssl, sys
        server = http.HTTPServer((sys.argv[1], int(sys.argv[2])), http.SimpleHTTPRequestHandler)
        (context := ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)).load_cert_chain(sys.argv[3])
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.serve_forever()""")
    with planc(project, "up", "plans/secure.plan") as up:
        url = expect(up, r"https://\S+")[0]
        context = ssl.create_default_context(cafile=project / expect(up, r"--cacert (\S+)")[1])
        assert httpx.get(url, verify=context, trust_env=False).status_code == 200


def test_each_failed_scenario_is_held_and_keeps_its_verdict(project):
    with (project / "plans/shop.plan").open("a") as plan:
        plan.write("""
            scenario "has {size}" for size in [1, 2] {
              cluster own { nodes size of web }
              expect count(nodes(own)) == 0
            }""")
    with planc(project, "run", "--on", "local", "--hold") as run:
        for size in (1, 2):
            expect(run, f"^failed: has {size}", after="exit" * (size > 1))
            url, pid = expect(run, r"^n1  (\S+)  pid (\d+)").groups()
            assert httpx.get(url, trust_env=False).text == pid
            assert expect(run, "^(ok|failed|error)", after=f"expect size == {size}")[0] == "ok"
            expect(run, "^ok: crash", after="crash n1")
        run.send_signal(signal.SIGINT)
        expect(run, "2 failed")
        assert run.wait() == 1
    stored = [json.loads(e.read_text()) for e in project.glob("reports/*/scenarios/*/summary.json")]
    assert [(len(each["expectations"]), each["faults"]) for each in stored] == [(1, [])] * 2


def run_pytest(project, *arguments):
    """Return the output, the number of tests, and the messages of those that failed."""
    command = [*arguments, "--junitxml=out.xml"]
    command += [f"--basetemp={project.parent / 'tmp'}"]
    # The test suite turns off the asynchronous plug-ins.
    env = {k: v for k, v in os.environ.items() if not k.startswith("PYTEST_")}
    output = launch.pytest(*command, cwd=project, env=env).stdout
    cases = list(ElementTree.parse(project / "out.xml").iter("testcase"))
    failed = ((case, each) for case in cases for each in case if each.tag != "skipped")
    return output, len(cases), {case.get("name"): each.get("message") for case, each in failed}


def test_a_block_must_meet_its_fault(project):
    output, count, failures = run_pytest(project, "block_tests.py")
    reasons = {
        "test_wrong_needs_the_cache": "keeps its nodes down",
        "test_wrong_silent[restart cache]": "sent nothing",
        "test_wrong_silent[pause api]": "sent nothing",
        "test_wrong_late[heal]": "before the block sent its first request",
        r"test_wrong_late[start cache\ncall pages.home() on api]": "before the block sent",
        "test_wrong_over[restart each of pair]": "ended before the block began",
        "test_wrong_over[send WINCH to api]": "ended before the block began",
        r"test_wrong_over[crash api\nheal]": "ended before the block began",
        "test_wrong_no_node": "was skipped",
        "test_wrong_fixture": "sent nothing",
    }
    assert (count, failures.keys()) == (21, reasons.keys()), output
    assert all(text in failures[name] for name, text in reasons.items()), output
    warned = re.findall(r"^block_tests.py::(\w+)$", output, re.MULTILINE)
    assert warned == ["test_doubtful_program", "test_doubtful_log"], output


def test_a_request_to_a_session_that_hangs_is_given_up(tmp_path, monkeypatch):
    monkeypatch.setattr("planc.live.held_cluster.SILENCE", 0)
    with closing(Channel()) as channel, pytest.raises(Unresponsive, match="has not responded"):
        HeldCluster(channel, tmp_path, is_remote=False).flush()


def test_the_fixture_judges_a_users_tests(project):
    output, count, failures = run_pytest(project, "user_tests.py", "--planc-coverage")
    reasons = {
        "test_wrong_idle": "had no effect",
        "test_wrong_duration": "ended before the block began",
        "test_wrong_unentered": "was never injected",
        "test_wrong_typo": "no name `apj`",
        "test_wrong_expectation": '"other"',
        "test_wrong_exit": "exit status 7",
    }
    assert (count, failures.keys()) == (13, reasons.keys()), output
    assert all(text in failures[name] for name, text in reasons.items()), output
    assert re.search(r"Captured log of api in shop -+\n.*GET /", output)
    lines = ElementTree.parse(project / "reports/.fixtures/_coverage/coverage.xml")
    assert lines.find(".//class[@filename='plans/server.py']//line[@number='9']").get("hits") != "0"
