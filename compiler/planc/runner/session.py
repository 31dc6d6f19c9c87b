"""One pytest process: start it, listen to it, pass interrupts on, and never leave it behind."""

from __future__ import annotations

import contextlib
import os
import selectors
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Protocol

from planc.runner.forkserver import ForkedProcess, ForkServer
from planc.runner.result import RunProgress, ScenarioResult
from planc.runner.terminal_control import Terminal

TICK = 0.2
"""Seconds between two looks at the clock while nothing is said."""
GIVE_UP = 3
"""The interrupt after which the process is killed instead of asked."""
INTERRUPTED = 2
"""pytest's exit status when somebody stopped it."""


PYTEST = (sys.executable, "-m", "pytest")
Running = subprocess.Popen[bytes] | ForkedProcess


class RunObserver(Protocol):
    """Somebody who shows a run while it lasts."""

    def ended(self, outcome: ScenarioResult) -> None: ...

    def tick(self, progress: RunProgress) -> None: ...

    def leave(self) -> None:
        """Leave the terminal to a debugger, for the rest of the run."""


class SilentObserver:
    def ended(self, outcome: ScenarioResult) -> None: ...

    def tick(self, progress: RunProgress) -> None: ...

    def leave(self) -> None: ...


@dataclass
class RunRequest:
    """What one run of pytest is told. Options of planc's plug-in and of pytest itself."""

    modules: Sequence[Path]
    reports: Path
    backend: str
    root: Path
    only: Sequence[str] = ()
    """Single tests, as `PLAN::TEST[CASE]`; of a plan without one all are run."""
    seed: int | None = None
    plant: str | None = None
    repeat: int = 1
    stretch: float = 1.0
    coverage: bool = False
    new_baseline: bool = False
    held: int | None = None
    """A descriptor that holds the reports' folder as long as anybody has it."""
    hash_seed: int = 0
    """The order of Python's hashes."""
    traced: bool = False
    """Whether sim writes down all that it runs, so that two runs can be compared."""
    phase: int = 0
    """Which phase of a run this is, from 1; 0 where it has none."""
    phase_tags: str = ""
    """What this phase runs of the scenarios that are chosen: an expression over tags."""
    python_path: Sequence[str] = ()
    """Folders in which nodes look for their modules first."""
    terminal: Terminal | None = None
    """What a debugger may have while it runs."""
    warm: ForkServer | None = None
    """What runs it without loading everything once more."""
    alone: bool = False
    """Whether plug-ins of others stay out: to load them takes longer than a short scenario."""
    bare: bool = False
    """Whether a warm process may run its one scenario without pytest, for the verdict alone."""
    extra: Sequence[str] = ()
    """More arguments for pytest: -k, -m, -x, -n and whatever followed `--`."""
    simulator: int | None = None
    control: str | None = None
    """The built-in defect to apply, with its settings."""

    def environment(self) -> dict[str, str]:
        own = {"PYTHONHASHSEED": str(self.hash_seed), "PYTHONUNBUFFERED": "1"}
        own |= {"PLANC_TRACE": "1"} if self.traced else {}
        own |= {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"} if self.alone else {}
        own |= {"PLANC_BARE": "1"} if self.bare else {}
        if self.python_path:
            before = os.environ.get("PYTHONPATH", "")
            own["PYTHONPATH"] = os.pathsep.join(filter(None, (*self.python_path, before)))
        return {**os.environ, **own, **({"PLANC_TERMINAL": "1"} if self.terminal else {})}

    def command(self, progress: str, lifeline: int) -> list[str]:
        options = [
            "-p",
            "planc_runtime.parent_watchdog",
            f"--planc-lifeline={lifeline}",
            f"--planc-backend={self.backend}",
            f"--planc-reports={self.reports}",
            f"--planc-progress={progress}",
            # Nothing that a scenario runs has asserts that pytest should take apart.
            "--assert=plain",
        ]
        if self.alone:
            # Nor are their options known that the project gives to all its tests.
            options += ["-p", "planc_runtime.pytest_plugin", "-o", "addopts="]
        options += [f"--planc-only={test}" for test in self.only]
        if self.held is not None:
            options.append(f"--planc-held={self.held}")
        if self.seed is not None:
            options.append(f"--planc-seed={self.seed}")
        if self.simulator is not None:
            options.append(f"--planc-simulator={self.simulator}")
        if self.plant is not None:
            options.append(f"--planc-plant={self.plant}")
        if self.control is not None:
            options.append(f"--planc-control={self.control}")
        if self.repeat > 1:
            options.append(f"--planc-repeat={self.repeat}")
        if self.stretch != 1:
            options.append(f"--planc-stretch={self.stretch:g}")
        if self.phase:
            options.append(f"--planc-phase={self.phase}")
        if self.phase_tags:
            options.append(f"--planc-phase-tags={self.phase_tags}")
        if self.new_baseline:
            options.append("--planc-new-baseline")
        if self.coverage:
            options.append("--planc-coverage")
        # From the root, whose own path may hold what pytest takes for the name of a test.
        modules = [os.path.relpath(module, self.root) for module in self.modules]
        return [*PYTEST, *options, *modules, *self.extra]


@dataclass
class RunResult:
    status: int
    """pytest's exit status; minus a signal's number when it was killed."""
    progress: RunProgress
    wall: float
    interrupted: bool

    @property
    def outcomes(self) -> list[ScenarioResult]:
        return self.progress.outcomes


class PytestSession:
    """One run of pytest. `stop` may be called from a signal handler or another thread."""

    def __init__(self, settings: RunRequest, watcher: RunObserver, log: IO[bytes]) -> None:
        self.settings = settings
        self.watcher = watcher
        self.log = log
        self.stops = 0
        """How often it was asked to stop."""
        self._process: Running | None = None

    def run(self) -> RunResult:
        """Run until the process has ended, its clean-up included."""
        began = time.monotonic()
        progress = RunProgress()
        with contextlib.ExitStack() as stack:
            reading, writing = _pipe(stack)
            # Closes with this process, however that ends; the child watches its other end.
            lifeline, _ = _pipe(stack)
            self._process = process = self._start(writing.fileno(), lifeline.fileno())
            stack.callback(_make_sure, process)
            writing.close()
            if self.stops:
                process.send_signal(signal.SIGINT)
            terminal = self.settings.terminal
            if terminal is not None:
                stack.callback(terminal.take_back)
            for _ in _listen(process, reading.fileno(), progress, self.watcher):
                if terminal is not None and progress.wants_terminal and not terminal.lent:
                    self.watcher.leave()
                    terminal.lend(process.pid)
        status = process.wait()
        if not self.stops and _stopped_at_a_failure(status, progress):
            status = 1
        return RunResult(status, progress, time.monotonic() - began, self.stops > 0)

    def stop(self) -> None:
        """Pass an interrupt on: asked twice, then killed."""
        self.stops += 1
        process = self._process
        if process is not None and process.poll() is None:
            process.send_signal(signal.SIGKILL if self.stops >= GIVE_UP else signal.SIGINT)

    def _start(self, writing: int, lifeline: int) -> Running:
        settings = self.settings
        held = () if settings.held is None else (settings.held,)
        command, environment = (
            settings.command(f"/dev/fd/{writing}", lifeline),
            settings.environment(),
        )
        passed = (writing, lifeline, *held)
        if settings.warm is not None:
            arguments = command[len(PYTEST) :]
            forked = settings.warm.start(arguments, environment, self.log, passed)
            if forked is not None:
                return forked
        return subprocess.Popen(
            command,
            cwd=settings.root,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=self.log,
            stderr=subprocess.STDOUT,
            pass_fds=passed,
            # A group of its own, so that an interrupt of the terminal arrives once: from here.
            process_group=0,
        )


def _stopped_at_a_failure(status: int, progress: RunProgress) -> bool:
    """Say whether `-x` ended several processes: pytest-xdist calls that an interruption."""
    in_order = progress.finished and not progress.running and not progress.trouble
    return status == INTERRUPTED and in_order and not all(each.green for each in progress.outcomes)


def _pipe(stack: contextlib.ExitStack) -> tuple[IO[bytes], IO[bytes]]:
    """Open a pipe (its reading, its writing end) that is closed with the stack at the latest."""
    reading, writing = os.pipe()
    return (
        stack.enter_context(open(reading, "rb", buffering=0)),
        stack.enter_context(open(writing, "wb", buffering=0)),
    )


@contextlib.contextmanager
def on_stop_signal(stop: Callable[[], None]) -> Iterator[None]:
    """Call `stop` for every signal that means "stop", instead of dying of it."""
    numbers = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
    before = {number: signal.signal(number, lambda *_: stop()) for number in numbers}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


def _listen(
    process: Running, reading: int, progress: RunProgress, watcher: RunObserver
) -> Iterator[None]:
    """Read lines until the process has ended and nothing more is to be read; yield after some.

    Its end counts, not the pipe's: a process that it left behind may hold the pipe open.
    """
    rest = b""
    with selectors.DefaultSelector() as selector:
        selector.register(reading, selectors.EVENT_READ)
        while True:
            over = process.poll() is not None
            if selector.select(0 if over else TICK):
                data = os.read(reading, 65536)
                *lines, rest = (rest + data).split(b"\n")
                for line in lines:
                    outcome = progress.take(line.decode("utf-8", "replace"), time.monotonic())
                    if outcome is not None:
                        watcher.ended(outcome)
                if not data:
                    selector.unregister(reading)
                    process.wait()
                    return
            elif over:
                return
            watcher.tick(progress)
            yield


def _make_sure(process: Running) -> None:
    """On the way out of an exception of ours: no process stays behind."""
    if process.poll() is None:
        process.terminate()
        try:
            process.wait(10)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
