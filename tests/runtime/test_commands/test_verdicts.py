"""The verdicts of scenarios that run a test command against real processes."""

import sys

import pytest
from tests.support.running import ran

from planc_runtime.linux.detection import network_mode
from planc_runtime.suites import recovery as commands
from planc_runtime.suites import runner

pytestmark = pytest.mark.system
LOAD = "run tests for 400ms { crash db1 }\n"
HUNTED = "tags hunted\n"
"""The first line of a body that is judged as a hunt's scenario."""
HUNT = HUNTED + LOAD


@pytest.fixture(autouse=True)
def _namespaces():
    if network_mode.select().name in (network_mode.LOOPBACK, network_mode.REDIRECT):
        pytest.skip("needs network namespaces")


def run(project, command, body="run tests", settings="", **options):
    text = 'plan "p"\nuse "shop.plan"\nworkload tests on api {\n'
    text += f'  command "{command}"\n  {settings}\n}}\n'
    return ran(project, f'{text}scenario "s" {{\n{body}\n}}\n', **{"on": "local", **options})[0]


@pytest.mark.parametrize(
    ("words", "body", "plant", "verdict", "text"),
    [
        ("order silent", "run tests { crash db1 }", None, "failed", "exited with status 1"),
        ("broken lenient own.xml", "run tests\nrun tests", None, "failed", "1 test failed: broken"),
        ("order silent stale.xml", "run tests", None, "passed", ""),
        ("order offline", "run tests", None, "inconclusive", "never connected"),
        ("skipped", "run tests", None, "inconclusive", "all its tests were skipped"),
        ("trivial polite", "run tests { crash db1 }", None, "inconclusive", "skipped: polite"),
        ("order", f"{LOAD}run tests", None, "passed", ""),
        ("trivial polite", LOAD, "stuck", "failed", "1 test skipped: polite"),
        ("order broken flaky", HUNT, None, "passed", "without a fault: broken, flaky"),
        ("relapses", LOAD, None, "failed", "after the last fault, 1 test failed: relapses"),
        ("order broken", HUNT, "stuck", "failed", "1 test failed: order"),
        ("order", HUNT.replace(" {", ' xfail "BUG-1" {'), "stuck", "xfailed", ""),
        ("order once", HUNT, None, "inconclusive", "cannot pass twice"),
        (
            "untidy",
            HUNTED + "run tests\ncrash db1\nrun tests\nheal",
            None,
            "inconclusive",
            "left data behind",
        ),
    ],
)
def test_verdict(project, monkeypatch, words, body, plant, verdict, text):
    for each in (runner, commands):
        monkeypatch.setattr(each, "recovery_bound", lambda _: 30 if verdict == "passed" else 0.1)
    monkeypatch.setattr(commands, "_LONGEST_PAUSE", 0.01)
    (project / "stale.xml").write_text("<testsuite><testcase><error/></testcase></testsuite>")
    summary = run(project, f"python3 -S tool.py {words}", body, plant=plant)
    assert summary.verdict == verdict, summary.because
    assert text in "".join((summary.because, *summary.remarks, *summary.caveats))


def test_a_command_that_hangs_fails(project):
    summary = run(project, "python3 -S tool.py hangs", "run tests { crash db1 }", "timeout 2s")
    assert summary.verdict == "failed"
    assert "did not end" in summary.because


def test_output_is_limited_and_redacted_and_children_do_not_block(project, monkeypatch):
    monkeypatch.setenv("SHOP_TOKEN", "a-secret-of-the-shop")
    command = "sh -c 'sleep 600 & python3 -S tool.py noisy broken'"
    summary = run(
        project, command, settings='env TOKEN = "{env.SHOP_TOKEN}"\nenv HOST = "{node.ip}"'
    )
    [log] = project.rglob("tests.output.log")
    assert log.stat().st_size < 2 << 20
    assert log.read_text().endswith("*" * 20 + "\n")
    assert summary.expectations[0].evidence[0] == "broken: no luck"
    assert "a-secret" not in summary.model_dump_json()


def test_pytest_reports_its_tests_and_collects_no_plan(project, monkeypatch):
    monkeypatch.setenv("PYTEST_XDIST_WORKER", "gw7")
    (project / "test_api.py").write_text(
        "import os, socket\n"
        "def test_it():\n"
        "    assert 'PYTEST_XDIST_WORKER' not in os.environ\n"
        "    assert os.environ['URL'] == os.environ['PLANC_URL']\n"
        "    assert os.environ['PLANC_DB_DB1_PORT_LINE'] == '7000'\n"
        "    socket.create_connection((os.environ['PLANC_API_HOST'], 8000)).close()\n"
    )
    summary = run(project, f"{sys.executable} -m pytest", settings='env URL = "{url(node)}"')
    assert [each.measured for each in summary.expectations] == ["1 test passed"]


def test_a_missing_program_is_an_error(project):
    summary = run(project, "no-such-tool")
    assert summary.verdict == "error"
    assert "'no-such-tool' of the workload tests is not on the PATH" in summary.because


def test_failed_commands_of_a_client_are_named(project):
    text = """plan "p"
use "shop.plan"
client tool over exec { once() run "mkdir made" }
workload w on db {
  client tool
  operations 2
}
scenario "s" { run w }
"""
    assert "1 of 2 commands of w failed" in "".join(ran(project, text, "local")[0].remarks)


@pytest.mark.parametrize(("habit", "verdict"), [("", "passed"), ("offline", "inconclusive")])
def test_contact_is_seen_without_namespaces(project, monkeypatch, habit, verdict):
    monkeypatch.setenv(network_mode.VARIABLE, network_mode.LOOPBACK)
    summary = run(project, f"python3 -S tool.py order {habit}", settings='env HOST = "{node.ip}"')
    assert summary.verdict == verdict, summary.because


def test_the_simulator_runs_no_command(project):
    (project / "plans/idle.py").write_text(
        "import asyncio\nasync def main(node):\n    await asyncio.sleep(99)\n"
    )
    text = """plan "p"
service idle { python "idle:main" }
cluster api { nodes 1 of idle }
workload tests on api { command "true" }
scenario "s" { run tests }
"""
    [summary] = ran(project, text)
    assert (summary.verdict, summary.skip) == ("inconclusive", "unavailable")
    assert "--on local" in summary.because


def test_the_execution_against_the_stub_leaves_no_failure_in_the_project(project):
    (project / "test_api.py").write_text(
        "import socket\n"
        "def test_it():\n"
        "    connection = socket.create_connection(('localhost', 8000))\n"
        "    connection.sendall(b'get\\n')\n"
        "    assert connection.recv(9) == b'ok\\n'\n"
    )
    (project / "check.sh").write_text(f"{sys.executable} -m pytest --junitxml=out.xml | cat")
    assert run(project, "sh check.sh").verdict == "passed"
    assert "1 failed" in next(project.rglob("tests.stub.log")).read_text()
    assert 'failures="0"' in (project / "out.xml").read_text()


def test_tests_that_cannot_be_loaded_are_inconclusive(project):
    (project / "conftest.py").write_text(
        "import socket\nsocket.create_connection(('localhost', 8000)).close()\n"
    )
    (project / "test_api.py").write_text("import a_renamed_helper\n")
    summary = run(project, f"{sys.executable} -m pytest")
    assert (summary.verdict, "could not be loaded" in summary.because) == ("inconclusive", True)
