"""The records with which bare pytest's `--lf` continues a run. `planc run` keeps them itself."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from planc_host.source_snapshot import SourceSnapshot
from planc_runtime.atomic_files import write_whole
from planc_runtime.pytest_plugin.report_folders import PlanInProject, settings_of
from planc_runtime.results.manifest import SOURCES
from planc_runtime.results.write_errors import explain_write_errors


class RunHistory:
    """Create it before the run removes the earlier results from its report directory."""

    def __init__(self, reports: Path, plans: Sequence[PlanInProject], *, is_rerun: bool) -> None:
        self._reports = reports
        self._root = Path(os.path.commonpath([plan.root for plan in plans]))
        self._sources = self._snapshot()
        self._rerun = None
        if is_rerun:
            from planc_runtime.report import Rerun

            self._rerun = Rerun.begin(reports, self._sources)

    def finish(self) -> list[str]:
        """Record the run, and return a line for each flaky test. Raises CannotRun."""
        self._sources.note_writes(self._snapshot())
        with explain_write_errors(self._reports):
            write_whole(self._reports / SOURCES, self._sources.encode())
        flaky = self._rerun.finish(self._reports) if self._rerun else []
        return [f"flaky: {each.line} `{each.title}` passed only when repeated" for each in flaky]

    def _snapshot(self) -> SourceSnapshot:
        generated = settings_of(self._root).get("generated", "generated")
        return SourceSnapshot.take(self._root, str(generated))
