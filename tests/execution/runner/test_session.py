"""Tests of the pytest process of a run: its request, its progress lines and how it is stopped."""

import os
import signal
import sys
import threading
from dataclasses import dataclass, fields
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from _pytest.config import _prepareconfig

from planc.execution.runner.pytest_supervisor import PytestSession, SilentObserver, on_stop_signal
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import RunProgress, RunResult
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.session.request import SessionRequest

pytestmark = [pytest.mark.cold, pytest.mark.process]

HEAD = """import json, os, signal, sys, time
out = open(json.load(open(sys.argv[1]))['progress'], 'w', buffering=1)
def say(**event): print(json.dumps(event), file=out)
"""


@dataclass(frozen=True, kw_only=True)
class Script(RunRequest):
    """A request whose process runs this Python source. `say(...)` writes a progress line."""

    source: str

    def arguments(self, request_file: Path) -> list[str]:
        return ["-c", HEAD + self.source, str(request_file)]


@pytest.fixture(autouse=True)
def python_instead_of_pytest(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("planc.execution.runner.pytest_supervisor.PYTEST", (sys.executable,))


END = "say(kind='end', id='a', plan='p', title='t', line='p.plan:1', verdict='passed', wall=1)\n"


class Waiting(SilentObserver):
    """Signals when the child has started a scenario."""

    def __init__(self) -> None:
        self.begun = threading.Event()

    def tick(self, progress: RunProgress) -> None:
        if progress.running:
            self.begun.set()


def session(tmp_path: Path, source: str, observer: SilentObserver | None = None) -> PytestSession:
    return PytestSession(Script(root=tmp_path, reports=tmp_path, source=source), observer)


def test_lines_become_outcomes(tmp_path: Path) -> None:
    source = "say(kind='session', scenarios=1, seed=7)\nsay(kind='begin', id='a')\n" + END
    ended = session(tmp_path, source + "say(kind='finished', exit=0)\nsys.exit(1)").run()
    assert ended.status == 1
    assert ended.progress.finished
    assert ended.progress.seed == 7
    assert ended.progress.running == {}
    assert [outcome.title for outcome in ended.outcomes] == ["t"]


def test_a_malformed_line_is_ignored(tmp_path: Path) -> None:
    source = "print('nonsense', file=out); print('[]', file=out); out.write('{\"kind')\n"
    assert session(tmp_path, END + source).run().outcomes[0].verdict == "passed"


def test_the_observer_receives_each_result(tmp_path: Path) -> None:
    heard: list[str] = []

    class Listener(SilentObserver):
        def ended(self, outcome: ScenarioResult) -> None:
            heard.append(outcome.title)

    session(tmp_path, END * 3, Listener()).run()
    assert heard == ["t"] * 3


def test_output_goes_to_the_log(tmp_path: Path) -> None:
    session(tmp_path, "print('hello'); print('there', file=sys.stderr)").run()
    assert (tmp_path / "pytest.log").read_text().split() == ["hello", "there"]


def test_hashing_is_fixed_in_the_child(tmp_path: Path) -> None:
    session(tmp_path, "print(os.environ['PYTHONHASHSEED'])").run()
    assert (tmp_path / "pytest.log").read_text() == "0\n"


WAIT_AND_TIDY = (
    "try:\n"
    "  say(kind='begin', id='a', title='t')\n"
    # `signal.pause` would miss a signal that comes just before it.
    "  while True: time.sleep(0.1)\n"
    "except KeyboardInterrupt:\n"
    "  print('tidied'); sys.exit(2)\n"
)


def in_thread(started: PytestSession) -> tuple[threading.Thread, list[RunResult]]:
    result: list[RunResult] = []
    thread = threading.Thread(target=lambda: result.append(started.run()))
    thread.start()
    return thread, result


def test_an_interrupt_is_passed_on_and_waited_for(tmp_path: Path) -> None:
    observer = Waiting()
    started = session(tmp_path, WAIT_AND_TIDY, observer)
    thread, result = in_thread(started)
    assert observer.begun.wait(30)
    started.stop()
    thread.join(30)
    assert (result[0].status, result[0].interrupted) == (2, True)
    assert (tmp_path / "pytest.log").read_text() == "tidied\n"


def test_a_child_that_ignores_interrupts_is_killed_by_the_third(tmp_path: Path) -> None:
    observer = Waiting()
    deaf = "signal.signal(signal.SIGINT, signal.SIG_IGN)\n" + WAIT_AND_TIDY
    started = session(tmp_path, deaf, observer)
    thread, result = in_thread(started)
    assert observer.begun.wait(30)
    for _ in range(3):
        started.stop()
    thread.join(30)
    assert result[0].status == -signal.SIGKILL


def test_a_signal_to_planc_stops_the_child(tmp_path: Path) -> None:
    class Interrupting(SilentObserver):
        def __init__(self) -> None:
            self.sent = False

        def tick(self, progress: RunProgress) -> None:
            if progress.running and not self.sent:
                self.sent = True
                os.kill(os.getpid(), signal.SIGTERM)

    started = session(tmp_path, WAIT_AND_TIDY, Interrupting())
    before = signal.getsignal(signal.SIGTERM)
    with on_stop_signal(started.stop):
        ended = started.run()
    assert ended.status == 2
    assert signal.getsignal(signal.SIGTERM) is before


@pytest.mark.parametrize(
    ("arrivals", "counted"),
    [([0, 0.001], [0]), ([0, 0.15, 0.3], [0, 0.15, 0.3]), ([0, 0.06, 0.12], [0, 0.12])],
    ids=["timeout", "three presses", "held key"],
)
def test_each_stop_request_counts_once(
    monkeypatch: pytest.MonkeyPatch, arrivals: list[float], counted: list[float]
) -> None:
    clock = SimpleNamespace(monotonic=lambda: clock.now)
    monkeypatch.setattr("planc.execution.runner.pytest_supervisor.time", clock)
    stops: list[float] = []
    with on_stop_signal(lambda: stops.append(clock.now)):
        for arrival in arrivals:
            clock.now = arrival
            signal.raise_signal(signal.SIGINT)
    assert stops == counted


def test_a_pipe_held_open_by_a_stray_process_does_not_hang(tmp_path: Path) -> None:
    source = (
        "import subprocess\n"
        "stray = subprocess.Popen([sys.executable, '-c', 'import signal; signal.pause()'],"
        " pass_fds=[out.fileno()])\n"
        "print(stray.pid)\n"
    )
    try:
        assert session(tmp_path, END + source).run().status == 0
    finally:
        os.kill(int((tmp_path / "pytest.log").read_text()), signal.SIGKILL)


def test_an_exception_in_the_observer_leaves_no_child(tmp_path: Path) -> None:
    class Broken(SilentObserver):
        def tick(self, progress: RunProgress) -> None:
            if progress.running:
                raise RuntimeError(progress.running["a"].title)

    with pytest.raises(RuntimeError, match=r"^\d+$") as caught:
        session(
            tmp_path, "say(kind='begin', id='a', title=str(os.getpid()))\nsignal.pause()", Broken()
        ).run()
    with pytest.raises(ProcessLookupError):
        os.kill(int(str(caught.value)), 0)


def parsed(tmp_path: Path, request: RunRequest, addopts: str = "") -> SessionRequest:
    """Return the request that the plug-in reads from the command line of a session."""
    request.write(tmp_path / "request.json")
    (tmp_path / "pytest.ini").write_text(f"[pytest]\naddopts = {addopts}\n")
    arguments = ["-c", str(tmp_path / "pytest.ini"), *request.arguments(tmp_path / "request.json")]
    config = _prepareconfig(arguments)
    try:
        return SessionRequest.from_options(config.option)
    finally:
        config._ensure_unconfigure()


def test_every_field_reaches_the_plug_in(tmp_path: Path) -> None:
    values: dict[str, Any] = {
        "backend": "local", "reports": tmp_path, "only": ["a.plan::test_a"], "seed": 0,
        "simulator": 1, "plant": "bug", "control": "x", "control_of": ["a.plan::test_a=y"],
        "repeat": 3, "stretch": 1.5, "coverage": True, "new_baseline": True, "phase": 2,
        "phase_tags": "slow", "render_reports": False, "direct": True, "progress": "-",
        "watchdog_fd": 9, "lock_fd": 8, "is_backend_chosen": False, "stop_at": 12,
        "allow_hosts": ["127.0.0.1:1"], "points": "points.json", "watch": 7.5,
        "skip_known_bugs": True, "shard": [1, 2], "index": {}, "run_id": "run", "hold_fd": 7,
        "stays_up": True, "prepared_faults": ["pause"], "side_by_side": True,
        "lengths": {"a.plan::test_a": 6.0}, "verdict_only": True, "shared_folder": "shared",
        "calls": "shop.edit,shop.scoop", "overlap_seconds": 90.0, "ledger": "ledger",
        "is_trial": True,
    }  # fmt: skip
    assert set(values) == {field.name for field in fields(SessionRequest)}
    assert parsed(tmp_path, RunRequest(root=tmp_path, **values)) == SessionRequest(**values)


def test_the_request_overrides_addopts_and_later_arguments_override_it(tmp_path: Path) -> None:
    request = RunRequest(root=tmp_path, seed=1, pytest_args=["--planc-seed=2"])
    seen = parsed(tmp_path, request, addopts="--planc-backend=local --planc-repeat=4")
    assert (seen.backend, seen.repeat, seen.seed) == ("sim", 4, 2)
