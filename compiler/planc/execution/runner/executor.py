"""The executor, to which every command submits its jobs.

A job is a `RunRequest`, and runs as one pytest session: in a new process, in a fork, or in the
runner of its backend. For example, `planc mutate` runs one job for each planted bug:

    with Executor(MUTANT, root, threads=4) as executor:
        results = executor.map(executor.run, requests)
"""

import tempfile
import threading
from collections.abc import Callable, Iterable
from contextlib import ExitStack, closing
from dataclasses import replace
from pathlib import Path
from typing import Protocol, Self
lazy from concurrent.futures import ThreadPoolExecutor

from planc.errors import UsageError
from planc.execution.runner.debugger_job_control import Terminal
from planc.execution.runner.forkserver_client import ForkServer
from planc.execution.runner.purposes import KnownBugs, Purpose, Starved
from planc.execution.runner.pytest_supervisor import PytestSession, RunObserver
from planc.execution.runner.report_dir import writable
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import RunResult
from planc.execution.runner.session_launchers import launcher_for
from planc_host.platform_support import runs_natively
lazy from planc.execution.runner.run_watchdog import Cancel, RunWatchdog
lazy from planc_host.shared_folder import SharedFolder, new_shared_folder


class RunsJobs(Protocol):
    """An executor, or something that wraps one."""

    def run(self, request: RunRequest, observer: RunObserver | None = None) -> RunResult: ...

    def stop(self) -> None: ...


class Executor(ExitStack):
    """Runs the jobs of one purpose. Several threads may call `run` at once.

    With `forks`, they start from a process that has loaded the runtime. That and a batch need a
    `with` block. `meanwhile` is work for this process while a session starts.
    """

    def __init__(
        self,
        purpose: Purpose,
        root: Path,
        *,
        threads: int = 1,
        forks: bool = False,
        terminal: Terminal | None = None,
        meanwhile: Callable[[], None] = lambda: None,
    ) -> None:
        super().__init__()
        self.purpose, self.threads = purpose, threads
        self._root, self._forks = root.absolute(), forks
        self._terminal, self._meanwhile = terminal, meanwhile
        self._fork_server: ForkServer | None = None
        self._shared: SharedFolder | None = None
        self._lock = threading.Lock()
        self._sessions: set[PytestSession] = set()
        self._is_stopped = False

    def __enter__(self) -> Self:
        # On other systems, every session is in a runner.
        if self._forks and runs_natively("sim"):
            server = ForkServer(self._root, RunRequest(root=self._root).environment())
            self._fork_server = self.enter_context(closing(server))
        return self

    @property
    def takes_turns(self) -> bool:
        """Whether a further job would only wait, because scenarios share a file."""
        return self._shared is not None and self._shared.has_turns

    def run(
        self,
        request: RunRequest,
        observer: RunObserver | None = None,
        cancel: Cancel | None = None,
        purpose: Purpose | None = None,
    ) -> RunResult:
        """Run a job to its end, or until `cancel` returns true. Raises UsageError.

        A job with a `purpose` of its own still shares the guard with the others.
        """
        session = PytestSession(
            self._complete(request, purpose or self.purpose),
            observer,
            fork_server=self._fork_server,
            terminal=self._terminal,
        )
        session.meanwhile = self._meanwhile
        if cancel is not None:
            session.on_tick = RunWatchdog(session, cancel).tick
        self._sessions.add(session)
        try:
            if self._is_stopped:
                session.stop()
            return session.run()
        finally:
            self._sessions.discard(session)

    def map[Item, Outcome](
        self, work: Callable[[Item], Outcome], items: Iterable[Item]
    ) -> list[Outcome]:
        """Call a function that runs jobs, for `threads` items at a time. Raises UsageError."""

        def unless_stopped(item: Item) -> Outcome:
            self.check()
            return work(item)

        with ThreadPoolExecutor(self.threads) as pool:
            outcomes = list(pool.map(unless_stopped, items))
        self.check()
        return outcomes

    def stop(self) -> None:
        """Interrupt every job. The third call kills them. A signal handler may call this."""
        self._is_stopped = True
        for session in list(self._sessions):
            session.stop()

    def check(self) -> None:
        """Raise UsageError if `stop` was called."""
        if self._is_stopped:
            raise UsageError("the runs were interrupted", "everything they had started was stopped")

    def _complete(self, request: RunRequest, purpose: Purpose) -> RunRequest:
        return replace(
            request,
            purpose=purpose,
            skip_known_bugs=purpose.known_bugs is KnownBugs.SKIPPED,
            side_by_side=request.side_by_side and purpose.starved is Starved.ALL,
            render_reports=purpose.renders_reports,
            stays_up=purpose.stays_up,
            shared_folder=self._shared_folder(request),
        )

    def _shared_folder(self, request: RunRequest) -> str | None:
        has_nodes_here = request.backend != "sim" and launcher_for(request.backend) is None
        # A job in a copy of the project has that copy's files to itself.
        if not (self.purpose.is_batch and has_nodes_here and request.root.absolute() == self._root):
            return None
        with self._lock:
            if self._shared is None:
                folder = new_shared_folder(self.threads)
                path = self.enter_context(writable(folder, Path(tempfile.gettempdir())))
                self._shared = SharedFolder(path)
        return str(self._shared.path)
