"""Runs each scenario with `explore together` once, with a share of the hunt's time.

The engine repeats an alarm and reduces it to two calls, so no finding needs the hunt's triage.
"""

import math
import os
import threading
from collections.abc import Sequence
from itertools import count
from pathlib import Path

from planc.hunt.findings.finding_report import render_report
from planc.hunt.races.results import NO_TIME
from planc.hunt.races.scenarios import OverlapScenario
from planc.hunt.trials.trial_executor import LocalTrialExecutor
from planc.hunt.trials.trial_runner import TrialRunner
from planc_host.written_files.changes import discard_listed
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.result_kinds import ResultKind

_SHARE, _SHARE_ALONE = 0.4, 0.9
"""The share of the remaining time, in a hunt with and without other stages."""
_START_SECONDS = 15.0
"""The time for starting and stopping a cluster, which the limit of the trials does not count."""
_WITHOUT_LIMIT = 600.0
"""The seconds that stand for the remaining time of a hunt that only `--runs` limits."""


class OverlapStage:
    def __init__(
        self,
        scenarios: Sequence[OverlapScenario],
        executor: LocalTrialExecutor,
        runner: TrialRunner,
        planted_bug: str | None,
        reports: Path,
    ) -> None:
        self._pending, self._executor, self._runner = list(scenarios), executor, runner
        self._planted_bug = planted_bug
        self._share = _SHARE_ALONE if runner.stats.only_overlaps else _SHARE
        self._pages = (reports / str(number) for number in count(1))
        self._lock = threading.Lock()
        self._results = runner.stats.overlaps
        self._results.statements = {each.location: [NO_TIME] for each in scenarios}
        discard_listed(reports)

    def step(self) -> bool:
        """Run the next scenario. They take turns, so each gets the time that the others left."""
        if not self._lock.acquire(blocking=False):
            return False
        try:
            is_due = bool(self._pending) and self._runner.may_search(is_required=True)
            if is_due:
                self._run(self._pending[0])
                del self._pending[0]
            return is_due
        finally:
            self._lock.release()

    def _seconds(self) -> float:
        """Return the time for the trials of one block."""
        remaining = self._runner.budget.remaining()
        remaining = _WITHOUT_LIMIT if math.isinf(remaining) else remaining
        each = remaining / sum(scenario.blocks for scenario in self._pending)
        return max(each - _START_SECONDS, each / 2) * self._share

    def _run(self, scenario: OverlapScenario) -> None:
        runner, results = self._runner, self._results
        folders, error = self._executor.run_overlaps(
            scenario,
            self._planted_bug,
            self._seconds,
            lambda _: not runner.may_search(is_required=True),
        )
        if folders or error:
            results.statements[scenario.location] = [error] if error else []
        results.is_undecided |= bool(error)
        for folder in folders:
            summary = ScenarioSummary.read(folder)
            if any(each.kind is ResultKind.ABORTED for each in summary.expectations):
                runner.stats.abort_reason = summary.because.partition("\n")[0]
            page = render_report(folder, next(self._pages), summary.title, summary.replay, {})
            results.add(scenario.location, summary, os.path.relpath(page) if page else "")
