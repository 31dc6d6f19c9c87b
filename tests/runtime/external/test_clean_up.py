"""`after scenario` reaches a running server, however the scenario ends."""

import signal
import subprocess
import sys

import pytest

from planc_runtime.engine.statements import clean_up
from planc_runtime.results.failure_text import failure_text
from support import launch

from .conftest import NAMED, Project
from .test_hooks import wait_until

pytestmark = [pytest.mark.process, pytest.mark.realtime]

ADMIN = """client admin over http {
  make(name) POST "/mode/{name}"
  remove(name) DELETE "/mode/{name}"
  refused() GET "/private"
}"""
FAULT = "inject maintenance into n1"
HEALED_THEN_REMOVED = ["POST maintenance", "DELETE maintenance", "DELETE bucket"]
PLANC = ("planc", "run", "--on", "external", "--allow-host", NAMED)
PYTEST = ("pytest", "--planc-backend", "external", "--planc-allow-host", NAMED)


def write(project: Project, body: str, first: str = "") -> None:
    block = f"after scenario {{; {first}; call admin.remove(name); }}"
    project.write(f'let name = "bucket"; {body}; {block}', ADMIN)


@pytest.mark.parametrize(
    ("ending", "verdict"),
    [
        ("expect ready(n1)", "passed"),
        ("expect not ready(n1); wait 1min", "failed"),
        ("call admin.refused()", "failed"),
        ("timeout 1s; wait until not ready(n1) within 1min", "failed"),
        ("abort when ready(n1); wait 1min", "inconclusive"),
    ],
)
def test_it_follows_the_healing(project: Project, ending: str, verdict: str) -> None:
    write(project, f"{FAULT}; {ending}")
    summary = project.run()
    assert summary.verdict == verdict, summary.because
    assert project.server.request()["log"] == HEALED_THEN_REMOVED
    assert not any("remove" in each.text for each in summary.not_reached)


@pytest.mark.parametrize(("command", "number"), [(PLANC, signal.SIGINT), (PYTEST, signal.SIGTERM)])
def test_it_follows_a_signal(project: Project, command: tuple[str, ...], number: int) -> None:
    write(project, f"{FAULT}; wait 5min")
    run = project.start(sys.executable, "-m", *command, stdout=subprocess.DEVNULL)
    wait_until(lambda: project.server.request()["maintenance"] or run.poll())
    run.send_signal(number)
    assert run.wait(60) != 0
    assert project.server.request()["log"] == HEALED_THEN_REMOVED


def test_a_signal_does_not_cut_it_short(project: Project) -> None:
    released = 'wait until http GET "{url(n1)}/" has not json.value.held within 50s'
    write(project, "expect ready(n1)", f'call admin.make("held"); {released}; wait 300ms')
    run = project.start(sys.executable, "-m", *PLANC, stdout=subprocess.DEVNULL)
    wait_until(lambda: project.server.request().get("held") or run.poll())
    run.terminate()
    project.server.request("DELETE", "/mode/held")
    run.wait(60)
    assert project.server.request()["log"][-1] == "DELETE bucket"


@pytest.mark.parametrize(
    ("body", "verdict", "first"),
    [
        ("expect ready(n1)", "error", "the clean-up"),
        ('expect not ready(n1) xfail "bug"', "error", "the clean-up"),
        ("expect not ready(n1)", "failed", "expect not ready(n1)"),
    ],
)
def test_its_failure_hides_no_other(project: Project, body: str, verdict: str, first: str) -> None:
    write(project, body, "call admin.refused()")
    summary = project.run()
    assert summary.verdict == verdict
    assert first in failure_text(summary).splitlines()[0]
    assert failure_text(summary).count("the clean-up `call admin.refused()` failed") == 1
    assert project.server.request()["log"] == ["DELETE bucket"]


def test_a_known_bug_does_not_excuse_it(project: Project) -> None:
    write(project, 'xfail "bug"; expect not ready(n1)', "call admin.refused()")
    done = launch.module(*PYTEST, cwd=project.root)
    assert (done.returncode, "the clean-up" in done.stdout) == (1, True), done.stdout


def test_a_statement_without_its_name_sends_nothing(project: Project) -> None:
    body = 'call admin.refused(); let late = "late"'
    write(project, body, 'let other = late or "everything"; call admin.remove(other)')
    summary = project.run()
    assert project.server.request()["log"] == ["DELETE bucket"]
    assert "was left out: `late` never got a value" in failure_text(summary)


def test_each_statement_is_bounded(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(clean_up, "SHORTEST_LIMIT", 1.0)
    write(project, "expect ready(n1)", "wait 5min")
    assert "did not end within 1 s" in project.run().because
    assert project.server.request()["log"] == ["DELETE bucket"]


def test_python_that_hangs_does_not_block_it(project: Project) -> None:
    (project.root / "plans/own.py").write_text(
        "import threading\ndef hang(): threading.Event().wait()\ndef tidy(): return True\n"
    )
    write(project, 'timeout 3s; python "own:hang"()', 'python "own:tidy"()')
    assert [each.because for each in project.run().clean_up] == ["", ""]
