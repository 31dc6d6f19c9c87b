"""Driver of `planc run --shrink`, which finds the faults that a failed scenario needs, saves it
with only those as a finding, and measures how often that fails.
"""

import os
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from planc.execution.runner.pytest_supervisor import on_stop_signal
from planc.execution.runner.request import RunRequest
from planc.execution.runner.violation_classification import SAFETY
from planc.hunt.findings.failure_confirmation import Confirmer
from planc.hunt.findings.failure_grouping import failures_of
from planc.hunt.findings.failure_signature import symptom_of
from planc.hunt.findings.failure_triage import Triage
from planc.hunt.findings.finding_store import Finding, FindingStore
from planc.hunt.plans.plan_printer import print_plan, print_schedule
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.base_scenario_loader import load_cases
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.stats import HuntStats
from planc.hunt.trials.run_to_trial_converter import trial_as_written, trial_from_run
from planc.hunt.trials.trial import InvalidTrialError, PlanFile, Trial
from planc.hunt.trials.trial_executor import TrialExecutor, compile_plan, local_executor
from planc.hunt.trials.trial_result import NOT_STARTED, TrialResult, read_trial_result
from planc.project.project import Project
from planc_host.text_sanitizer import sanitize
from planc_runtime.results.events import read_events
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.phrases import plural

Show = Callable[[str], None]


class _NotShrunkError(Exception):
    """The message says why a failure cannot be shrunk."""


def shrink_failures(
    project: Project,
    outcomes: Sequence[ScenarioResult],
    request: RunRequest,
    command: str,
    show: Show,
) -> None:
    """Shrink each failed scenario. `show` gets a line for each run, and then the result."""
    failures = {(each.plan, each.case): each for each in outcomes if each.verdict == "failed"}
    if not failures:
        show("nothing was shrunk, because no scenario has failed")
    for outcome in failures.values():
        folder = request.reports / outcome.folder
        if (summary := ScenarioSummary.find(folder)) is None:
            show(f"{outcome.line}: not shrunk: its results are missing")
            continue
        show(sanitize(f"shrinking {outcome.line}  {outcome.title}"))
        with (
            local_executor(project, summary.backend, allow_hosts=request.allow_hosts) as executor,
            on_stop_signal(partial(_stop_all_runs, executor)),
        ):
            store = FindingStore(project, None, command, summary.backend)
            failed = _FailedRun(project, outcome, summary, folder, executor, store, show)
            try:
                lines = [*failed.shrink()]
            except (_NotShrunkError, InvalidTrialError) as error:
                lines = [f"{outcome.line}: not shrunk: {error}"]
        for line in lines:
            show(sanitize(line))
        if executor.stops:
            return


def _stop_all_runs(executor: TrialExecutor) -> None:
    """A first stop alone would still let the replays run, which take minutes on real servers."""
    if not executor.stops:
        executor.stop()
    executor.stop()


@dataclass
class _FailedRun:
    project: Project
    outcome: ScenarioResult
    summary: ScenarioSummary
    folder: Path
    executor: TrialExecutor
    store: FindingStore
    show: Show
    _purpose: str = "repetition of the failed run"

    def shrink(self) -> Iterator[str]:
        trial, result = self._starting_point()
        stats = HuntStats()
        confirmer = Confirmer(
            self._run,
            self.store,
            self.store.is_deterministic,
            is_requested=True,
            on_purpose=self._set_purpose,
        )
        triage = Triage(confirmer, stats, UnresolvedSchedules())
        # Each further symptom would take as many runs, and the finding keeps its check anyway.
        leaders = (each.violation for each in failures_of(trial, result))
        gravest = min(leaders, key=lambda each: each.concern != SAFETY)
        triage.submit(trial, replace(result, violations=(gravest,)))
        while triage.confirm_next():
            pass
        if not (saved := [each for each in stats.findings if each.plan.path]):
            raise _NotShrunkError(
                next(iter(stats.withdrawn.values()), "it is an accepted advisory")
            )
        for finding in saved:
            yield from self._describe(finding, len(trial.schedule))

    def _starting_point(self) -> tuple[Trial, TrialResult]:
        """Return a trial that has shown the failure, with its result."""
        summary, line = self.summary, int(self.outcome.line.rpartition(":")[2])
        cases = load_cases(self.project, summary.source, line, summary.backend)
        if not cases:
            raise _NotShrunkError("it needs a cluster and literal cases, and no `explore together`")
        trials = [trial_as_written(each, summary, read_events(self.folder)) for each in cases]
        for each in trials:
            compile_plan(self.project, self.store.unsaved(each), self.folder / "test_shrunk.py")
        source = PlanFile(summary.source, cases[0].sources[summary.source])
        first = read_trial_result(trials[0], source, self.outcome, self.folder)
        if not first.violations:
            raise _NotShrunkError("a step has failed, but no check")
        base = trials[0].base
        symptoms = {symptom_of(each, base) for each in first.violations}
        # The results do not say which of the cases has failed, so those have to run again.
        candidates = [*self._recorded_trials(cases), *(trials if summary.params else ())]
        for trial in candidates:
            result = self._run(trial, None)
            alike = (each for each in result.violations if symptom_of(each, base) in symptoms)
            if violations := tuple(alike):
                return trial, replace(result, violations=violations, kept=self.folder)
        if summary.params:
            raise _NotShrunkError(f"it did not fail again in {plural(len(cases), 'case')}")
        return trials[0], replace(first, kept=self.folder)

    def _recorded_trials(self, cases: Sequence[BaseScenario]) -> Iterator[Trial]:
        """Yield the run with its faults at fixed times, if that can give a smaller result.

        It can take a statement such as `crash any of db every 2s` apart. On `sim`, the shrinker can
        also shorten its faults and its load. The fault of a block may need that block's variables.
        """
        faults = self.summary.faults
        has_repeated = len({each.line for each in faults}) < len(faults)
        is_worth_it = has_repeated or self.store.is_deterministic
        if not is_worth_it or any(each.incident for each in faults):
            return
        for base in cases:
            try:
                events = read_events(self.folder)
                if trial := trial_from_run(base, self.summary, events, self.summary.planted):
                    plan = PlanFile(base.plan, print_plan(trial))
                    compile_plan(self.project, plan, self.folder / "test_shrunk.py")
                    yield trial
            except InvalidTrialError:
                continue

    def _set_purpose(self, purpose: str) -> None:
        self._purpose = purpose

    def _run(self, trial: Trial, plan: PlanFile | None) -> TrialResult:
        result = self.executor.run(trial, plan)
        if result.verdict == NOT_STARTED:
            return result
        # Only the runs of a recorded schedule on `sim` are too many and too short to be listed.
        if trial.is_as_written or not self.store.is_deterministic:
            faults = "; ".join(print_schedule(trial)) or "no fault"
            self.show(sanitize(f"  {self._purpose}: {result.verdict} with {faults}"))
        return result

    def _describe(self, finding: Finding, faults_before: int) -> Iterator[str]:
        path = os.path.relpath(self.project.root / finding.plan.path)
        if finding.is_earlier:
            yield f"{self.outcome.line}: found before: {path}"
            is_advisory = finding.advisory is not None
            replay = self.store.replay_command(
                finding.plan.path, self.summary.planted, is_advisory=is_advisory
            )
            yield f"  replay: {replay}"
            return
        faults = print_schedule(finding.trial)
        yield f"{self.outcome.line}: shrunk: {path}"
        count = f"{len(faults)} of its {plural(faults_before, 'fault')}"
        yield f"  `{finding.violation.text}` fails with {count}{':' if faults else '.'}"
        yield from (f"    {each}" for each in faults)
        yield from (f"  {each}" for each in finding.details)
        yield f"  replay: {finding.replay}"
