"""Several sessions at the same time that stop together."""

from __future__ import annotations

from planc.errors import UsageError
from planc.runner.report_dir import open_log
from planc.runner.session import PytestSession, RunRequest, RunResult, SilentObserver


class SubprocessExecutor:
    def __init__(self) -> None:
        self._sessions: list[PytestSession] = []
        self._stopped = False

    def run(self, settings: RunRequest) -> RunResult:
        """Run a session to its end; raises UsageError when all were asked to stop before."""
        self.check()
        with open_log(settings.reports) as log:
            session = PytestSession(settings, SilentObserver(), log)
            self._sessions.append(session)
            return session.run()

    def stop(self) -> None:
        self._stopped = True
        for session in self._sessions:
            session.stop()

    def check(self) -> None:
        """Raise UsageError when they were asked to stop."""
        if self._stopped:
            raise UsageError(
                "the runs were interrupted", "everything they had started was cleaned up"
            )
