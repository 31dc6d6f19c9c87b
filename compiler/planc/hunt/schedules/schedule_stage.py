"""The stage of a hunt that runs random schedules."""

import threading
from collections.abc import Sequence
from dataclasses import replace

from planc.hunt.findings.failure_triage import Triage
from planc.hunt.incidents.opening_rounds import PASSES
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.parameter_variation import ParameterRange
from planc.hunt.schedules.failover_measurement import Failover
from planc.hunt.schedules.schedule_order import ScheduleOrder
from planc.hunt.schedules.shared_clusters import until_last_fault
from planc.hunt.schedules.trial_generator import TrialGenerator, with_more_load
from planc.hunt.stats import RunPurpose
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import NOT_STARTED, TrialResult
from planc.hunt.trials.trial_runner import TrialRunner
from planc.syntax import nodes as n


class ScheduleStage:
    def __init__(
        self,
        bases: Sequence[BaseScenario],
        runner: TrialRunner,
        triage: Triage,
        seed: int,
        planted_bug: str | None,
        ranges: Sequence[ParameterRange],
    ) -> None:
        self._runner = runner
        self._triage = triage
        deterministic = runner.budget.deterministic
        self.generator = TrialGenerator(planted_bug, ranges, self._calibrate, deterministic)
        self.order = ScheduleOrder(bases, self.generator, seed, runner.budget)
        self.lock = threading.Lock()
        """It makes a schedule depend on the seed and its number, and not on thread timing."""

    def step(self) -> bool:
        if (attempt := self.run_next_trial()) is not None:
            self._triage.submit(*attempt)
        return attempt is not None

    def give_up_on(self, kind: str, reason: str) -> None:
        """Stop generating a kind of fault that the backend has refused."""
        with self.lock:
            self._runner.stats.unsupported.setdefault(kind, reason)
            self.generator.unsupported.add(kind)

    def run_next_trial(self) -> tuple[Trial, TrialResult] | None:
        """Generate and run one trial. Return None if there is no time for it."""
        runner = self._runner
        with self.lock:
            trial = self.order.next_trial(runner.stats.excluded) if runner.may_search() else None
        if trial is None:
            return None
        result = self._run(trial)
        if result.is_vacuous and not trial.base.is_counted:
            trial, result = self._repeat_with_more_load(trial, result)
        if result.verdict == NOT_STARTED:
            return None
        if runner.is_satisfied and result.verdict == "interrupted":
            return None
        if result.verdict == "skipped" and (kind := _unsupported_kind(trial, result)):
            self.give_up_on(kind, result.reason)
            runner.record(trial, result, RunPurpose.CALIBRATION)
            return trial, result
        if result.violations:
            trial = until_last_fault(trial, result)
        for index in range(len(trial.earlier)):
            runner.record(trial, _of_earlier_schedule(result, index), RunPurpose.SCHEDULE)
        if result.verdict != "interrupted" and not any(e.is_runaway for e in result.violations):
            runner.budget.record(result.seconds / (1 + len(trial.earlier)))
        return trial, runner.record_schedule(trial, result)

    def _repeat_with_more_load(self, trial: Trial, thin: TrialResult) -> tuple[Trial, TrialResult]:
        longer = with_more_load(trial)
        if (repeated := self._runner.search(longer, thin.seconds)).verdict == NOT_STARTED:
            reason = "its history was too short for a check, and there was no time to repeat it"
            return trial, replace(thin, verdict="interrupted", reason=reason)
        self._runner.record(trial, thin, RunPurpose.REPLAY)
        return longer, repeated

    def _run(self, trial: Trial) -> TrialResult:
        return self._runner.search(trial, self._runner.budget.slowest * (1 + len(trial.earlier)))

    def _calibrate(self, trial: Trial) -> Failover | None:
        result = self._run(trial)
        self._runner.record(trial, result, RunPurpose.CALIBRATION)
        self._triage.submit(trial, result, is_schedule=False)
        if result.verdict == "interrupted":
            self._runner.unresolved.add(result.verdict, trial, result.reason)
        return result.failover


def _of_earlier_schedule(result: TrialResult, index: int) -> TrialResult:
    """Return the result of a schedule that another one followed in the same cluster."""
    if not result.violations:
        return TrialResult(result.verdict, reason=result.reason, is_overloaded=result.is_overloaded)
    if any(each.outcome in PASSES for each in result.rounds[index : index + 1]):
        return TrialResult("passed")
    return TrialResult("interrupted", reason="a failure ended its cluster before its last check")


def _unsupported_kind(trial: Trial, result: TrialResult) -> str:
    """Return the generated kind of fault because of which the backend skipped a trial, or ""."""
    generated = (each.statements[0] for each in trial.schedule if not each.from_scenario)
    kinds = [each.kind for each in generated if isinstance(each, n.Fault)]
    if result.unsupported_fault in kinds:
        return result.unsupported_fault
    return trial.extra_kind if trial.extra_kind in kinds else ""
