"""The records with which bare pytest's `--lf` continues a run. `planc run` keeps them itself."""

import os
from collections.abc import Sequence
from pathlib import Path

from planc_host.source_snapshot import SourceSnapshot
from planc_runtime.pytest_plugin.report_folders import settings_of
from planc_runtime.pytest_plugin.scenario_items import PlanInProject
from planc_runtime.results.manifest import discard_earlier_results, record_sources
from planc_runtime.results.progress_messages import OK_VERDICTS
lazy from planc_runtime.report import Rerun, read_run


class RunHistory:
    """Create it before the run removes the earlier results from its report directory."""

    def __init__(self, reports: Path, plans: Sequence[PlanInProject], *, is_rerun: bool) -> None:
        self._reports = reports
        self._root = Path(os.path.commonpath([plan.root for plan in plans]))
        self._sources = self._snapshot()
        self._rerun = None
        self.is_undone = False
        """Whether a rerun has left a scenario of the earlier run failed or not reached."""
        if is_rerun:
            self._rerun = Rerun.read(reports, self._root, self._sources)
        if self._rerun is not None:
            self._rerun.begin()

    def finish(self) -> list[str]:
        """Record the run, and return a line for each flaky test. Raises CannotRun."""
        self._sources.note_writes(self._snapshot())
        record_sources(self._reports, self._sources.encode())
        if self._rerun is None:
            discard_earlier_results(self._reports)
            return []
        flaky = self._rerun.finish().flaky
        self.is_undone = read_run(self._reports).verdict not in OK_VERDICTS
        return [f"flaky: {each.line} `{each.title}` passed only when repeated" for each in flaky]

    def _snapshot(self) -> SourceSnapshot:
        generated = settings_of(self._root).get("generated", "generated")
        return SourceSnapshot.take(self._root, str(generated))
