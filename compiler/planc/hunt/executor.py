"""Compile one plan of a hunt and run it, in a process that is forked with everything loaded."""

from __future__ import annotations

import os
import shutil
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path

from planc.diagnostics import Severity
from planc.emit.module import emit
from planc.hunt.findings import Found
from planc.hunt.plan_printer import Case, write
from planc.hunt.trial_result import Tried, tried
from planc.pipeline.build import Build
from planc.pipeline.lint_driver import EditedInputs
from planc.project.project import Project
from planc.runner.executors import ForkServerExecutor
from planc.runner.report_dir import scratch_dir
from planc.runner.request import RunRequest
from planc.runner.session import PytestSession

PLAN = "hunt.plan"
"""What a plan is called that nobody may see."""
_FOR_A_REPORT = 5
"""Runs in which a find on real servers is to fail once more."""


class Unusable(Exception):
    """A plan that was made of a start has mistakes: the start needs what was left out."""


class Trying:
    """Runs plans, one in each thread that asks.

    Asked to stop once, it tries nothing new and only runs again what has failed; asked twice, it
    runs nothing.
    """

    def __init__(
        self, project: Project, warm: ForkServerExecutor, folder: Path, backend: str = "sim"
    ) -> None:
        self.backend = backend
        self._bare = backend == "sim" and not (project.root / "conftest.py").exists()
        self._project = project
        self._root = project.root.absolute()
        self._warm = warm
        self._folder = folder
        self._compiling = threading.Lock()
        self._running: dict[PytestSession, bool] = {}
        """With whether it runs something again."""
        self.stops = 0

    def stop(self) -> None:
        self.stops += 1
        for session, again in list(self._running.items()):
            if not again or self.stops > 1:
                session.stop()

    def run(self, case: Case, text: str | None = None, path: str | None = None) -> Tried:
        """Run a case, or the text that was made of it; raises Unusable."""
        again = text is not None
        path = path or f"{case.start.plan.rpartition('/')[0]}/{PLAN}".lstrip("/")
        place = self._folder / f"run-{threading.get_native_id()}"
        shutil.rmtree(place, ignore_errors=True)
        settings = self._settings(path, text := text or write(case), place, case.bug)
        found = self._run(case, text, replace(settings, direct=self._bare), again)
        if self._bare and found.verdict == "error":
            # It may need what the project tells pytest: a `pythonpath`, a conftest.py.
            found = self._run(case, text, settings, again)
            self._bare = found.verdict == "error"
        return found

    def report(self, found: Found) -> Path | None:
        """Run a find as `planc run` would, until it fails; return its page."""
        reports = self._project.reports(None) / "hunted" / Path(found.path).stem
        settings = self._settings(
            found.path, found.text, self._folder / reports.name, found.case.bug
        )
        settings = replace(settings, reports=reports, render_reports=True)
        for _ in range(1 if self.backend == "sim" else _FOR_A_REPORT):
            if self._run(found.case, found.text, settings, True).broken:
                return reports / "index.html"
        shutil.rmtree(reports, ignore_errors=True)
        return None

    def _settings(self, path: str, text: str, place: Path, bug: str | None) -> RunRequest:
        place.mkdir(parents=True, exist_ok=True)
        module = place / "test_hunt.py"
        module.write_text(self._module(path, text, module), encoding="utf-8")
        return RunRequest(
            modules=[module],
            reports=place / "reports",
            backend=self.backend,
            root=self._root,
            plant=bug,
            render_reports=False,
            isolated=True,
        )

    def _run(self, case: Case, text: str, settings: RunRequest, again: bool) -> Tried:
        session = self._warm.session(settings)
        self._running[session] = again
        try:
            if self.stops > again:
                return Tried("interrupted")
            ended = session.run()
        finally:
            del self._running[session]
        if ended.interrupted:
            return Tried("interrupted")
        if not ended.outcomes:
            return Tried("error", because=ended.progress.error or "pytest could not run")
        outcome = ended.outcomes[-1]
        return tried(case, text, outcome, settings.reports / outcome.folder)

    def _module(self, path: str, text: str, module: Path) -> str:
        """Compile a plan that is in no file; only one at a time gains anything."""
        with self._compiling:
            build = Build(EditedInputs(str(self._root), {path: text}), None, self._project.config)
            plan = build.model(path)
            if plan is None:
                wrong = [each for each in build.project.problems.all()
                         if each.severity is Severity.ERROR]  # fmt: skip
                raise Unusable(wrong[0].message if wrong else "it is no plan")
            return emit(plan, partial(build.place, os.path.relpath(module, self._root))).text


@contextmanager
def trying_here(project: Project, backend: str = "sim") -> Iterator[Trying]:
    """Yield what runs plans on this machine; nothing is left of them afterwards."""
    reports = project.reports(None)
    # Inside of the project, where pytest finds the project's settings.
    with scratch_dir(reports, "hunt-") as folder, ForkServerExecutor(project.root) as warm:
        yield Trying(project, warm, folder, backend)
