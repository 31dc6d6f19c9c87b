"""A pass of a test command shows that it met its faults, and that it could have failed."""

import json
import shutil
import sys
from unittest import mock

import pytest
from tests.support.docker import python_image, require_engine
from tests.support.running import ran

from planc.cli.main import main
from planc_runtime.linux.detection import network_mode
from planc_runtime.suites import blind_passes
from planc_runtime.suites import recovery as commands
from support import launch

pytestmark = pytest.mark.system
BROWSE = "python3 -S browse.py"
MISSED, BLIND = "did not meet", "the command cannot fail"
RESTART = "crash web1\nrun tests for 400ms { at 100ms start web1 }"
"""The first execution meets the outage however slowly it starts, because `at` waits for it."""
OUTAGE = "run tests { at 300ms crash cache for 2s }"
GATE = f"sh -c '{BROWSE} retries / && {BROWSE}"
needs_curl = pytest.mark.skipif(not shutil.which("curl"), reason="needs curl")


@pytest.fixture
def _namespaces():
    if network_mode.select().name in (network_mode.LOOPBACK, network_mode.REDIRECT):
        pytest.skip("needs network namespaces")


@pytest.fixture(autouse=True)
def _long_margin(monkeypatch):
    """A command that a stalled host delays must not seem to retry against the stub."""
    monkeypatch.setattr(blind_passes, "_MARGIN", 60.0)


def plan(command, body, settings="", more=""):
    load = f'workload tests on site {{\n  command "{command}"\n  {settings}\n}}\n'
    return f'plan "p"\nuse "site.plan"\n{load}{more}scenario "s" {{\n{body}\n}}\n'


def judge(project, verdict, text, command, *parts, **options):
    # A command that does retry uses up the whole margin.
    with mock.patch.object(
        blind_passes, "_MARGIN", 1.0 if "retries" in command else blind_passes._MARGIN
    ):
        [summary] = ran(project, plan(command, *parts), **{"on": "local", **options})
    assert summary.verdict == verdict, summary.because
    assert text in "".join((summary.because, *summary.caveats, *summary.remarks))
    return summary


@pytest.mark.usefixtures("_namespaces")
@pytest.mark.parametrize(
    ("words", "faults", "verdict", "text"),
    [
        ("/ start", "at 300ms crash cache", "inconclusive", MISSED),
        ("/ end 0.1 /", "at 300ms crash cache for 100ms", "inconclusive", "s after it"),
        ("/ end", "at 300ms cut connections of web1", "inconclusive", MISSED),
        ("retries / end /", "at 300ms cut connections of web1", "passed", ""),
        ("/ end 0.1 /", "at 300ms restart cache", "passed", "none while the node was down"),
        ("/ end 1.1 /", "at 300ms restart cache", "inconclusive", MISSED),
        ("/ start /", "at 300ms crash cache", "passed", ""),
        ("/slow", "at 300ms crash cache for 100ms", "passed", ""),
        ("0.5 / start /cached", "at 300ms crash cache", "failed", "status 1"),
        ("0.5 /cached", "at 300ms crash cache", "inconclusive", MISSED),
        ("0.5 /cached", "crash cache for 300ms", "failed", "status 1"),
        ("0.5 /", "restart web1", "failed", "status 1"),
        ("retries /", "crash web1 for 300ms", "passed", "assumes that it retries"),
        ("retries /", "crash web1\nat 300ms start web1", "passed", ""),
        (
            "retries / start /cached",
            "at 300ms crash cache for 500ms",
            "passed",
            "after the first 1",
        ),
        ("polls", "at 300ms crash cache for 300ms", "passed", "with the status 503"),
        ("/ start spare", "at 300ms crash cache", "passed", ""),
        ("erring / /error", "", "passed", "with the status 500"),
        ("unavailable /cached", "crash cache", "passed", "with the status 503"),
    ],
)
@pytest.mark.sampled(3)
def test_a_check_must_meet_its_faults(project, words, faults, verdict, text):
    judge(project, verdict, text, f"{BROWSE} {words}", f"run tests {{\n{faults}\n}}")


@pytest.mark.usefixtures("_namespaces")
@pytest.mark.parametrize(
    ("command", "body", "text"),
    [
        (f"{BROWSE} careless /", "run tests", "stub that answers every request with an error"),
        (f"sh -c '{BROWSE} / | cat'", "run tests\nrun tests", "stub"),
        (f"{BROWSE} careless /error", "run tests", "answered only with the status 500"),
        (f"{BROWSE} careless /", RESTART, "answered none of its requests"),
        (f"{BROWSE} lenient / start / /", "run tests { at 300ms crash web1 }", "refuses every"),
        (f"{GATE} careless start /cached /cached'", OUTAGE, "with an error after the first 1"),
        (f"{GATE} careless / /error /error /error'", "run tests", "after the first 2"),
        (f"{GATE} careless start / /'", "run tests { at 300ms crash web1 }", "refuses every"),
        pytest.param("curl -s http://web1:8000", "run tests", "stub", marks=needs_curl),
        pytest.param("curl -s localhost:8000", "run tests", "stub", marks=needs_curl),
    ],
)
@pytest.mark.sampled(2)
def test_a_command_that_cannot_fail_gets_no_pass(project, command, body, text):
    summary = judge(project, "inconclusive", text, command, body)
    assert BLIND in summary.because
    assert {each.result for each in summary.expectations} == {"inconclusive"}


@needs_curl
@pytest.mark.usefixtures("_namespaces")
@pytest.mark.parametrize(("flags", "verdict"), [("-s", "inconclusive"), ("-sf", "passed")])
def test_the_stub_has_the_certificate_of_its_node(project, flags, verdict):
    site = project / "plans/site.plan"
    secured = 'env CERTIFICATE = "{tls.both}"\n  plant breaks'
    text = site.read_text().replace("plant breaks", secured)
    site.write_text(text.replace("http 8000", "http 8000 tls"))
    command = f"curl {flags} --cacert '{{node.data}}/tls/ca.pem' {{url(node)}}"
    judge(project, verdict, "", command, "run tests")


@pytest.mark.usefixtures("_namespaces")
def test_the_nodes_see_nothing_of_the_extra_execution(project):
    summary = judge(project, "passed", "", f"{BROWSE} /", "run tests")
    [served], [own], [extra] = (
        [each.read_text() for each in project.rglob(f"logs/{name}")]
        for name in ("web1.log", "tests.output.log", "tests.stub.log")
    )
    assert (served.count("GET /"), "failed" in own, "/ failed" in extra) == (1, False, True)
    assert not summary.remarks


@pytest.mark.usefixtures("_namespaces")
def test_a_load_that_has_failed_needs_no_extra_execution(project):
    judge(project, "passed", "only its recovery is judged", f"{BROWSE} /", RESTART)
    assert not [*project.rglob("*.stub.log")]


@pytest.mark.usefixtures("_namespaces")
@pytest.mark.parametrize(
    ("plant", "verdict", "text"),
    [(None, "passed", "counts only as load"), ("breaks", "inconclusive", "such as 500")],
)
def test_a_load_generator_can_serve_other_checks(project, monkeypatch, plant, verdict, text):
    monkeypatch.setattr(commands, "recovery_bound", lambda _: 0.1 if plant else 30)
    monkeypatch.setattr(commands, "_LONGEST_PAUSE", 0.01)
    body = f"{RESTART}\nexpect count(running(site)) == 1"
    summary = judge(project, verdict, text, f"{BROWSE} careless /", body, plant=plant)
    assert [each.result for each in summary.expectations].count("passed") == 1


@pytest.mark.usefixtures("_namespaces")
def test_a_hunt_cannot_use_a_command_that_cannot_fail(project):
    text = plan(f"{BROWSE} careless /", f"tags hunted\n{RESTART}")
    [summary] = ran(project, text, on="local")
    assert summary.verdict == "inconclusive", summary.because
    assert BLIND in summary.because
    assert summary.expectations[-1].kind == "suite_unusable"


@pytest.mark.parametrize("mode", [None, network_mode.LOOPBACK])
def test_tests_that_cannot_start_do_not_blame_the_cluster(project, monkeypatch, mode):
    if mode:
        monkeypatch.setenv(network_mode.VARIABLE, mode)
    body = "run tests { crash cache }"
    judge(project, "inconclusive", "never connected", "python3 -S missing.py", body)


POLLER = f"""service poller {{
  command "sh -c 'while :; do {BROWSE} careless / 0.05; echo polled; done'"
  cwd     "{{project}}"
  env     HOST = "{{site.web1.ip}}"
  ready   log "polled" within 30s
}}
cluster pollers {{
  nodes 1 of poller
  depends on site
}}
"""


@pytest.mark.parametrize("mode", [network_mode.LOOPBACK, network_mode.REDIRECT])
@pytest.mark.parametrize(
    ("command", "faults", "verdict", "text"),
    [
        ("sleep 0.5", "", "inconclusive", ""),
        (f"{BROWSE} retries /", "{ crash web1 for 300ms }", "inconclusive", MISSED),
        (f"{BROWSE} / start /", "{ at 200ms crash cache }", "passed", "cannot tell whether"),
    ],
)
@pytest.mark.sampled(2)
def test_without_namespaces(project, monkeypatch, mode, command, faults, verdict, text):
    monkeypatch.setenv(network_mode.VARIABLE, mode)
    if mode == network_mode.REDIRECT and not network_mode.probe(mode).capabilities:
        pytest.skip("needs the proxy")
    # The socket table is sampled, so a connection right after a restart may count as before it.
    site, server = project / "plans/site.plan", "python3 -S web.py {node.ip} {back.cache.ip}"
    site.write_text(site.read_text().replace(server, f"sh -c 'sleep 1; exec {server}'"))
    body = f"expect count(running(pollers)) == 1\nrun tests {faults}"
    judge(project, verdict, text, command, body, "", POLLER)


@pytest.mark.usefixtures("_namespaces")
@pytest.mark.parametrize(
    ("words", "status", "result"), [("/", 0, "detected"), ("careless /", 1, "survived")]
)
def test_the_controls_cover_a_command(project, words, status, result):
    (project / "plans/p.plan").write_text(plan(f"{BROWSE} {words}", "run tests"))
    assert main(["mutate", "--controls", "plans/p.plan"]) == status
    matrix = json.loads((project / "reports/mutate/controls/matrix.json").read_text())
    [pair] = matrix["scenarios"][0]["pairs"]
    assert (pair["control"], pair["result"]) == ("error-responses", result)


@pytest.mark.parametrize(
    ("words", "verdict", "text"),
    [
        ("/ start /", "passed", ""),
        ("/ start", "inconclusive", MISSED),
        ("careless / start /", "inconclusive", BLIND),
    ],
)
@pytest.mark.sampled(1)
def test_in_containers(project, words, verdict, text):
    require_engine()
    site = project / "plans/site.plan"
    site.write_text(site.read_text().replace("  ports ", f'  image "{python_image()}"\n  ports '))
    body = "run tests { at 300ms pause cache }"
    judge(project, verdict, text, f"{BROWSE} {words}", body, on="docker")


@pytest.mark.usefixtures("_namespaces")
def test_a_hunt_ends_at_its_first_incident_if_the_command_cannot_fail(project, capsys):
    (project / "plans/p.plan").write_text(plan(f"{BROWSE} careless /", "run tests"))
    assert main(["hunt", "plans/p.plan", "--for", "2min", "-n", "1"]) == 3
    output = " ".join(capsys.readouterr().out.split())
    assert BLIND in output
    assert "0.0 s" not in output


@pytest.mark.usefixtures("_namespaces")
@pytest.mark.parametrize(
    "body", [RESTART, "restart web1\nwait until ready(web1) within 30s\nrun tests"]
)
@pytest.mark.parametrize(("plant", "verdict"), [(None, "passed"), ("breaks", "inconclusive")])
@pytest.mark.sampled(2)
def test_a_strict_last_step_hides_no_lasting_error(project, monkeypatch, body, plant, verdict):
    monkeypatch.setattr(commands, "recovery_bound", lambda _: 0.1 if plant else 30)
    monkeypatch.setattr(commands, "_LONGEST_PAUSE", 0.01)
    command = f"sh -c '{BROWSE} /; {BROWSE} /health'"
    judge(project, verdict, "overlooks errors" if plant else "", command, body, plant=plant)


@pytest.mark.usefixtures("_namespaces")
@pytest.mark.parametrize("body", ['xfail "BUG-1"\nrun tests', 'run tests xfail "BUG-1"'])
@pytest.mark.parametrize(
    ("command", "rest", "verdict", "text"),
    [
        (f"{BROWSE} /", "{ crash web1 }", "xfailed", ""),
        ("python3 -S tool.py order", "{ crash cache }", "inconclusive", "tested nothing"),
        (f"{BROWSE} /error", "for 1s { crash cache }", "inconclusive", "before the faults"),
        (f"{sys.executable} -m pytest -q untidy.py", "{ crash cache }", "inconclusive", "fixtures"),
    ],
)
@pytest.mark.sampled(2)
def test_a_known_bug_needs_tests_that_ran(project, body, command, rest, verdict, text):
    (project / "tool.py").write_text("import socket\nsocket.create_connection(('web1', 81))")
    (project / "untidy.py").write_text(
        "import pytest, urllib.request\n"
        "@pytest.fixture\n"
        "def page():\n"
        "    urllib.request.urlopen('http://web1:8000')\n"
        "    import a_renamed_helper\n"
        "def test_it(page): pass\n"
    )
    if verdict == "xfailed" and body.startswith("xfail"):
        verdict = "failed"  # The pytest plug-in applies the mark of a scenario.
    length, brace, faults = rest.partition("{")
    body = body.replace("tests", f"tests {length}")
    judge(project, verdict, text, command, f"{body} {brace}{faults}")


@pytest.mark.usefixtures("_namespaces")
def test_a_fault_is_not_why_a_test_is_marked_as_unfinished(project):
    (project / "checks.py").write_text(
        "import pytest, urllib.request\n"
        "def test_it(): urllib.request.urlopen('http://web1:8000')\n"
        "@pytest.mark.xfail\n"
        "def test_later(): assert False\n"
    )
    command = f"{sys.executable} -m pytest -q checks.py"
    judge(project, "passed", "", command, "run tests { crash cache }")


@pytest.mark.usefixtures("_namespaces")
@pytest.mark.parametrize("habit", ["", "careless"])
def test_a_held_cluster_verifies_a_command(project, habit):
    (project / "plans/p.plan").write_text(plan(f"{BROWSE} {habit} /", "run tests"))
    done = launch.planc("up", "plans/p.plan", input="run tests\nexit\n")
    assert (BLIND in done.stdout + done.stderr) == bool(habit)
    assert ("ok: run tests" in done.stdout) != bool(habit)
