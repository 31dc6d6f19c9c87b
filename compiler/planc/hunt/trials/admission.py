"""Admission of the runs of `planc hunt`, and the repetition of those that others have disturbed.

A run whose cluster does not start is repeated once alone, in every stage. That requires that a
cluster of the scenario has started or, until one has failed alone, that other runs were executing.

`planc_host.host_admission` decides whether another cluster starts. The opening, the
confirmations, the points and the other stages each get one cluster whatever the CPU load is. Up to
six random schedules share a cluster, unless it has a leader or the scenario changes it.
"""

from collections.abc import Callable
from dataclasses import replace

from planc.execution.runner.violation_classification import SAFETY
from planc.hunt.trials.trial_result import NOT_STARTED, UNFINISHED, TrialResult
from planc_host.host_admission import (
    HostAdmission,
    Priority,
    most_clusters,
)
from planc_host.host_load import Reading
from planc_host.system_calls.resources import usable_cpus
from planc_runtime.results.repetition_rule import Disturbance, is_repeated_alone
from planc_runtime.results.summary import ScenarioVerdict

_VERDICTS = {verdict.value: verdict for verdict in ScenarioVerdict}
_SEPARATE_CLUSTERS = ("local", "docker")
"""The backends that start a separate cluster on this host for each run."""


class Admission(HostAdmission):
    def __init__(self, read: Callable[[], Reading], *, by_load: bool = True) -> None:
        super().__init__(read, by_load=by_load)
        self._can_start: dict[str, bool] = {}
        """For each scenario, whether a cluster has started. False if one has failed to alone."""

    def run(
        self,
        start: Callable[[], TrialResult],
        cancelled: Callable[[], bool],
        *,
        alone: bool,
        may_repeat: bool = True,
        priority: Priority = Priority.NORMAL,
        scenario: str | None = None,
        on_failed_start: Callable[[TrialResult], None] = lambda _: None,
    ) -> TrialResult:
        """Execute a run in its turn. Repeat it alone if the others may have made it fail.

        A cluster that does not start says nothing about faults. Its run is repeated even without
        `may_repeat`, if it names a `scenario` that may be able to start.
        """
        with self.slot(alone=alone, cancelled=cancelled, priority=priority) as slot:
            if slot is None:
                return TrialResult(NOT_STARTED)
            result = start()
            slot.is_overloaded = result.is_overloaded
        if scenario is not None:
            # Until a run has ended, the others that execute may have started their clusters.
            if result.failed_to_start and self._can_start.get(scenario, slot.peak > 1):
                on_failed_start(result)
                return self._start_again(start, cancelled, scenario, result)
            self._record_start(scenario, result)
        is_unsafe = any(each.concern == SAFETY for each in result.violations)
        verdict = _VERDICTS.get(result.verdict, ScenarioVerdict.ERROR)
        is_starved = may_repeat and slot.peak > 1 and result.is_overloaded
        # A search has better uses for its time than to repeat a pass.
        if not is_starved or verdict is ScenarioVerdict.PASSED:
            return result
        if not is_repeated_alone(verdict, Disturbance.STARVED, is_certain=is_unsafe):
            return result
        repeated = self.run(start, cancelled, alone=True, may_repeat=False)
        is_finished = repeated.verdict not in ("interrupted", NOT_STARTED)
        if repeated.violations or (is_finished and not result.violations):
            return repeated
        outcome = f"`{result.violations[0].text}` failed" if result.violations else "it ran"
        again = "it did not fail alone" if is_finished else "there was no time to repeat it alone"
        reason = f"{outcome} while other runs overloaded the host, and {again}"
        return replace(result, verdict="inconclusive", violations=(), reason=reason)

    def _start_again(
        self,
        start: Callable[[], TrialResult],
        cancelled: Callable[[], bool],
        scenario: str,
        failed: TrialResult,
    ) -> TrialResult:
        repeated = self.run(start, cancelled, alone=True, may_repeat=False)
        self._record_start(scenario, repeated)
        # The end of the hunt must not hide that no cluster has ever started.
        is_open = repeated.verdict in UNFINISHED and not self._can_start.get(scenario)
        return failed if is_open else repeated

    def _record_start(self, scenario: str, result: TrialResult) -> None:
        if result.failed_to_start:
            self._can_start.setdefault(scenario, False)
        elif result.rounds or result.verdict in ("passed", "failed", "inconclusive"):
            self._can_start[scenario] = True


def default_threads(backend: str) -> int:
    """Return the largest number of concurrent runs of a hunt."""
    if backend == "sim":
        return len(usable_cpus())
    return most_clusters() if backend in _SEPARATE_CLUSTERS else 1
