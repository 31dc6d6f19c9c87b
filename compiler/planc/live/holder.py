"""Execution of a pytest session whose held clusters are handed to a function."""

from collections.abc import Callable
from contextlib import closing, suppress
from dataclasses import replace

from planc.execution.runner.executor import Executor
from planc.execution.runner.pytest_supervisor import RunObserver, SilentObserver
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import RunProgress, RunResult
from planc.execution.runner.session_launchers import launcher_for
from planc.live.channel import Channel
from planc.live.held_cluster import HeldCluster, Released
from planc_runtime.results.progress_messages import ScenarioResult


class Holder:
    """An executor, and the observer of its own runs. A cluster stays up until `use` returns."""

    def __init__(self, executor: Executor, use: Callable[[HeldCluster], None]) -> None:
        self._executor, self._use = executor, use
        self._in_use: HeldCluster | None = None
        self._stop_after: int | None = None
        """The number of results after which an interrupt ends the run."""
        self._held: set[tuple[str, str]] = set()

    def run(self, request: RunRequest, observer: RunObserver | None = None) -> RunResult:
        self._request, self._observer = request, observer or SilentObserver()
        with closing(Channel()) as self._channel:
            self._await_next()
            request = replace(request, hold_fd=self._channel.other_end.fileno())
            return self._executor.run(request, self)

    def stop(self) -> None:
        """Release a held cluster first, so that its scenario keeps its verdict and its coverage."""
        if (cluster := self._in_use) is not None and not cluster.is_interrupted:
            cluster.is_interrupted = True
        else:
            self._executor.stop()

    def ended(self, outcome: ScenarioResult) -> None:
        self._observer.ended(outcome)

    def leave(self) -> None:
        self._observer.leave()

    def tick(self, progress: RunProgress) -> None:
        # The session has its own copy now, whose closing must end the channel.
        self._channel.other_end.close()
        self._observer.tick(progress)
        if self._stop_after and self._stop_after <= len(progress.outcomes):
            self._stop_after = None
            if len(progress.outcomes) != progress.expected:
                self._executor.stop()
        try:
            self._cluster.poll()
        except Released:
            self._await_next()
        if self._cluster.scenario and not self._is_released:
            self._hold(self._cluster, progress)

    def _await_next(self) -> None:
        is_remote = launcher_for(self._request.backend) is not None
        self._cluster = HeldCluster(self._channel, self._request.reports, is_remote=is_remote)
        self._is_released = False

    def _hold(self, cluster: HeldCluster, progress: RunProgress) -> None:
        try:
            # A test may fail in its stress run, its declared run and every repetition.
            if (test := (cluster.scenario["source"], cluster.scenario["test"])) not in self._held:
                self._held.add(test)
                self._in_use = cluster
                self.leave()
                with suppress(Released):
                    self._use(cluster)
        finally:
            self._in_use, self._is_released = None, True
            cluster.release()
        if cluster.is_interrupted:
            self._stop_after = len(progress.outcomes) + 1
        # It still receives the rest of its messages.
        cluster.is_interrupted, cluster.on_news = False, lambda: None
