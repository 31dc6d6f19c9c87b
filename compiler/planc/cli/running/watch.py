"""`planc run --watch`: after an edit, run what it touches; until somebody ends it."""

from __future__ import annotations

import os
import threading
from collections.abc import Callable, Sequence

from planc.cli.console import print_error
from planc.cli.output.diagnostics import show_diagnostics
from planc.errors import UsageError
from planc.impact.plan_fingerprints import (
    PlanFingerprint,
    Stamps,
    fingerprint_plans,
    input_files,
    modified_files,
    read_stamps,
)
from planc.project.project import Compiled, Project, compiled_plans, write_modules
from planc.runner.result import RunProgress, RunResult
from planc.runner.selection import ScenarioFilter
from planc.runner.session import PytestSession, RunObserver, on_stop_signal
from planc_runtime.results.progress import ScenarioResult

PAUSE = 0.1
"""Seconds between two looks at the files."""
_FEW = 3
"""Files that are named when they change."""

Run = Callable[[Compiled, ScenarioFilter, "Watch"], bool]
"""Runs the wanted scenarios, shows what came of them and says whether it came to its end;
raises UsageError."""


class Watch:
    """Looks at the files of plans, between runs and while they last."""

    def __init__(self, project: Project, paths: Sequence[str], output_format: str) -> None:
        self._project = project
        self._paths = paths
        self._format = output_format
        self._over = threading.Event()
        self._session: PytestSession | None = None
        self._read: set[str] = set()
        """What the plans were made of when they were last looked at."""
        self._seen: Stamps = {}
        self._ran: dict[str, PlanFingerprint] = {}
        """By plan: what its tests were when they last ran to their end."""

    def go_on(self, run: Run) -> None:
        """Run all, then what edits touch, until `stop`."""
        with on_stop_signal(self.stop):
            while not self._over.is_set():
                self._seen = self._look()
                try:
                    self._turn(run)
                except UsageError as trouble:
                    print_error(trouble)
                self._tell()
                while not (self._over.wait(PAUSE) or self.edited()):
                    """Nothing to do."""

    def stop(self) -> None:
        self._over.set()
        if self._session is not None:
            self._session.stop()

    def edited(self) -> bool:
        """Say whether something was written since the last turn began."""
        return bool(modified_files(self._seen, self._look()))

    def carry_out(self, session: PytestSession) -> RunResult:
        """Run a session, and end it early when what it runs is no longer what is there."""
        self._session = session
        session.observer = _Looking(session.observer, self)
        try:
            return session.run()
        finally:
            self._session = None

    def outdated(self) -> None:
        """End the session that runs."""
        if self._session is not None and not self._session.stops:
            self._session.stop()

    def _turn(self, run: Run) -> None:
        result = self._project.generate(self._paths)
        self._read = input_files(result)
        self._seen = {
            **read_stamps(self._project.root, self._read - self._seen.keys()),
            **self._seen,
        }
        if not result.has_errors:
            write_modules(result)
        show_diagnostics(result, self._format)
        if result.has_errors:
            return
        now = fingerprint_plans(result)
        touched = {plan: each.changed(self._ran.get(plan)) for plan, each in now.items()}
        if not any(touched.values()):
            print("what was edited changes no scenario")
            return
        if run(compiled_plans(result), lambda plan, each: each.test in touched[plan.source], self):
            self._ran |= now

    def _look(self) -> Stamps:
        """Look at what is known, and for plans that are new."""
        root = self._project.root
        try:
            plans = {os.path.relpath(path, root) for path in self._project.files(self._paths)}
        except UsageError:
            # All of them are gone; they may come back, as when an editor replaces a file.
            plans = set()
        return read_stamps(root, self._read | plans)

    def _tell(self) -> None:
        if not self._over.is_set() and not self.edited():
            files = len(self._seen)
            print(
                f"\nwatching {files} files: an edit runs what it touches, Ctrl-C ends", flush=True
            )


class _Looking:
    """Shows a run as somebody else does, and looks at the files meanwhile."""

    def __init__(self, inner: RunObserver, watch: Watch) -> None:
        self._inner = inner
        self._watch = watch

    def ended(self, outcome: ScenarioResult) -> None:
        self._inner.ended(outcome)

    def tick(self, progress: RunProgress) -> None:
        self._inner.tick(progress)
        if self._watch.edited():
            self._watch.outdated()

    def leave(self) -> None:
        self._inner.leave()
