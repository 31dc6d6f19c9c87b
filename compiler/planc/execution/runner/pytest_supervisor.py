"""Supervision of one pytest process: start it, read its progress, forward interrupts, reap it."""

import contextlib
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import IO, Protocol
lazy from tempfile import NamedTemporaryFile

from planc.execution.runner.debugger_job_control import Terminal
from planc.execution.runner.forkserver_client import EarlySession, ForkServer, take_early_session
from planc.execution.runner.report_dir import open_log, request_file
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import INTERRUPTED, RunProgress, RunResult
from planc.execution.runner.session_launchers import SessionProcess as Process
from planc.execution.runner.session_launchers import launcher_for
from planc_host import closed_output
from planc_host.deferred_stops import is_stop_deferred
from planc_host.system_calls.processes import (
    FORKS_ANY_WORK,
    KILL,
    STOP_SIGNALS,
    signal_group,
    wait_for_pipe,
)
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.session_ledger import secrets_in
from planc_runtime.session.request import TERMINAL_VARIABLE
lazy from planc_host.private_folders import remove_abandoned_folders
lazy from planc_runtime.results.redaction import Redactor

TICK = 0.2
"""Seconds between two calls of the observer while the process writes nothing."""
KILL_AFTER_STOPS = 3
"""The number of the stop request that sends SIGKILL instead of SIGINT."""
SAME_STOP_WITHIN = 0.1
"""Seconds in which signals are one stop request. A person takes longer to press Ctrl-C again."""
XDIST_WORKER_GRACE = 10.0
"""Seconds in which a dead session's xdist workers may heal their faults and stop their nodes."""
CLEAN_UP_GRACE = 60.0
"""Seconds in which a session may clean up after an exception in the runner."""
PYTEST = (sys.executable, "-m", "planc.execution.runner.pytest_main")


class RunObserver(Protocol):
    """Receives the progress of a run, usually to display it."""

    def ended(self, outcome: ScenarioResult) -> None: ...

    def tick(self, progress: RunProgress) -> None: ...

    def leave(self) -> None:
        """Stop drawing, because a debugger uses the terminal for the rest of the run."""


class SilentObserver:
    def ended(self, outcome: ScenarioResult) -> None: ...

    def tick(self, progress: RunProgress) -> None: ...

    def leave(self) -> None: ...


class PytestSession:
    """One run of pytest. `stop` may be called from a signal handler or from another thread."""

    def __init__(
        self,
        request: RunRequest,
        observer: RunObserver | None = None,
        *,
        fork_server: ForkServer | None = None,
        terminal: Terminal | None = None,
    ) -> None:
        self.request = request
        self.observer = observer or SilentObserver()
        self.stops = 0
        """The number of calls of `stop`."""
        self.meanwhile: Callable[[], None] = lambda: None
        """Work for this process while the session starts."""
        self.on_tick: Callable[[], None] = lambda: None
        self._fork_server = fork_server
        self._terminal = terminal
        self._process: Process | None = None

    @property
    def pid(self) -> int | None:
        return None if self._process is None else self._process.pid

    def run(self) -> RunResult:
        """Run until the process has exited. Raises UsageError if the reports are not writable."""
        with (
            open_log(self.request.reports) as log,
            _private_file() as (ledger, path),
            _private_file() as (output, _),
        ):
            try:
                return self._run(replace(self.request, ledger=path), output)
            finally:
                # A full disk has its own message, from the session.
                with contextlib.suppress(OSError):
                    _store_masked(output, ledger, log)

    def _run(self, request: RunRequest, output: IO[bytes]) -> RunResult:
        start_time = time.monotonic()
        progress = RunProgress()
        with contextlib.ExitStack() as stack:
            read_end, write_end = _pipe(stack)
            # The writing end closes when this process exits for any reason. The child watches that.
            watchdog, _ = _pipe(stack)
            with take_early_session() as early:
                process = self._start(
                    stack, request, output, write_end.fileno(), watchdog.fileno(), early
                )
                self._process = process
            stack.callback(_ensure_exit, process)
            write_end.close()
            if self.stops:
                process.send_signal(signal.SIGINT)
            self.meanwhile()
            terminal = self._terminal
            if terminal is not None:
                stack.callback(terminal.take_back)
            for _ in _read_progress(process, read_end.fileno(), progress, self.observer):
                self.on_tick()
                if terminal is not None and progress.wants_terminal and not terminal.handed_over:
                    self.observer.leave()
                    terminal.hand_over(process.pid)
        status = process.wait()
        progress.time.close(time.monotonic())
        if not self.stops and _stopped_at_first_failure(status, progress):
            status = 1
        result = RunResult(status, progress, time.monotonic() - start_time, self.stops > 0)
        if result.ended_abruptly and launcher_for(self.request.backend) is None:
            self._end_xdist_workers(process.pid)
            remove_abandoned_folders()
        return result

    def _end_xdist_workers(self, group: int) -> None:
        """End the workers of pytest-xdist, which would change results after they were reported."""
        deadline, number = time.monotonic() + XDIST_WORKER_GRACE, int(signal.SIGINT)
        while signal_group(group, number) and number != KILL:
            time.sleep(TICK)
            is_over = self.stops >= KILL_AFTER_STOPS or time.monotonic() > deadline
            number = KILL if is_over else 0

    def stop(self) -> None:
        """Interrupt the process. The third call kills it."""
        self.stops += 1
        process = self._process
        if process is not None and process.poll() is None:
            process.send_signal(KILL if self.stops >= KILL_AFTER_STOPS else signal.SIGINT)

    def _start(
        self,
        stack: contextlib.ExitStack,
        request: RunRequest,
        log: IO[bytes],
        progress: int,
        watchdog: int,
        early: EarlySession | None,
    ) -> Process:
        request = replace(request, progress=f"/dev/fd/{progress}", watchdog_fd=watchdog)
        if (launch := launcher_for(request.backend)) is not None:
            return launch(replace(request, ledger=None), progress)
        arguments = request.arguments(stack.enter_context(request_file(request)))
        environment = request.environment() | ({TERMINAL_VARIABLE: "1"} if self._terminal else {})
        passed = (progress, watchdog, request.lock_fd, request.hold_fd)
        descriptors = [each for each in passed if each is not None]
        server = self._fork_server if FORKS_ANY_WORK or request.backend == "sim" else None
        if early and early.suits(request.root, environment):
            server = early
        if server and (process := server.start(arguments, environment, log, descriptors)):
            return process
        return subprocess.Popen(
            [*PYTEST, *arguments],
            cwd=request.root,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=subprocess.STDOUT,
            pass_fds=descriptors,
            # In its own process group, it receives a Ctrl-C only once: from `stop`.
            process_group=0,
        )


@contextlib.contextmanager
def on_stop_signal(stop: Callable[[], None]) -> Iterator[None]:
    """Call `stop` on SIGINT, SIGTERM and SIGHUP instead of exiting, once for each request.

    A closed output is a request too. Like a closed terminal, it never adds to an earlier one,
    because Ctrl-C on `planc run | tee log` causes both, and a second stop would cut the teardown.
    """
    last_request: float | None = None

    def request(*, may_repeat: bool = False) -> None:
        nonlocal last_request
        now = time.monotonic()
        # `timeout` signals its child and then its group, which is one request.
        if last_request is None or (may_repeat and now - last_request >= SAME_STOP_WITHIN):
            last_request = now
            stop()

    def handle(number: int, _frame: object) -> None:
        request(may_repeat=number in (signal.SIGINT, signal.SIGTERM))

    previous_handlers = {number: signal.signal(number, handle) for number in STOP_SIGNALS}
    closed_output.LISTENERS.append(request)
    try:
        if closed_output.write_error() is not None or is_stop_deferred():
            request()
        yield
    finally:
        closed_output.LISTENERS.remove(request)
        for number, handler in previous_handlers.items():
            signal.signal(number, handler)


def _stopped_at_first_failure(status: int, progress: RunProgress) -> bool:
    """Return whether `-x` stopped the run. pytest-xdist reports that as an interrupt."""
    orderly = progress.finished and not progress.running and not progress.error
    orderly = orderly and all(each.verdict != "interrupted" for each in progress.outcomes)
    return status == INTERRUPTED and orderly and not all(each.ok for each in progress.outcomes)


def _store_masked(output: IO[bytes], ledger: IO[bytes], log: IO[bytes]) -> None:
    """Copy what a session has printed to its log in the reports."""
    output.seek(0)
    text = output.read()
    if secrets := secrets_in(ledger):
        text = Redactor(secrets).masked(text)
    os.write(log.fileno(), text)


@contextlib.contextmanager
def _private_file() -> Iterator[tuple[IO[bytes], str]]:
    """Yield a private file and the path by which the session's xdist workers can open it too."""
    if hasattr(os, "memfd_create"):
        with open(os.memfd_create("planc"), "rb") as file:
            yield file, f"/proc/{os.getpid()}/fd/{file.fileno()}"
    else:
        with NamedTemporaryFile(prefix="planc-") as named:
            yield named, named.name


def _pipe(stack: contextlib.ExitStack) -> tuple[IO[bytes], IO[bytes]]:
    """Return the reading and the writing end of a pipe that closes with the stack."""
    read_end, write_end = os.pipe()
    return (
        stack.enter_context(open(read_end, "rb", buffering=0)),
        stack.enter_context(open(write_end, "wb", buffering=0)),
    )


def _read_progress(
    process: Process, read_end: int, progress: RunProgress, observer: RunObserver
) -> Iterator[None]:
    """Apply progress lines until the process has exited, and yield after each batch or tick.

    The end of the pipe is not enough, because an orphaned child may keep the pipe open.
    """
    partial_line = b""
    while True:
        exited = process.poll() is not None
        if wait_for_pipe(read_end, 0 if exited else TICK):
            data = os.read(read_end, 65536)
            *lines, partial_line = (partial_line + data).split(b"\n")
            for line in lines:
                expected = progress.expected
                outcome = progress.apply(line.decode("utf-8", "replace"), time.monotonic())
                if outcome is not None:
                    observer.ended(outcome)
                elif progress.expected != expected:
                    observer.tick(progress)  # The first verdict may be in the same batch.
            if not data:
                process.wait()
                return
        elif exited:
            return
        observer.tick(progress)
        yield


def _ensure_exit(process: Process) -> None:
    """Stop the process if an exception in the runner would otherwise leave it running."""
    if process.poll() is None:
        # SIGTERM would end it without its clean-ups.
        process.send_signal(signal.SIGINT)
        try:
            process.wait(CLEAN_UP_GRACE)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
