"""Driver of `planc run --shrink`, which reduces the failed scenarios of a normal run to minimal
reproducing plans.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial

from planc.execution.runner.pytest_supervisor import on_stop_signal
from planc.execution.runner.request import RunRequest
from planc.execution.runner.violation_classification import violations_of
from planc.optional.hunt.findings.failure_confirmation import Confirmer, Run
from planc.optional.hunt.findings.failure_signature import symptom_of
from planc.optional.hunt.findings.failure_triage import Triage
from planc.optional.hunt.findings.finding_store import FindingStore
from planc.optional.hunt.scenarios.base_scenario import BaseScenario
from planc.optional.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.optional.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.optional.hunt.stats import HuntStats
from planc.optional.hunt.trials.run_to_trial_converter import trial_from_run
from planc.optional.hunt.trials.trial import InvalidTrialError, Trial
from planc.optional.hunt.trials.trial_executor import local_executor
from planc.optional.hunt.trials.trial_result import TrialResult
from planc.project.project import Project
from planc_runtime.results.events import read_events
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.summary import ScenarioSummary


def shrink_failures(
    project: Project, outcomes: Sequence[ScenarioResult], request: RunRequest, command: str
) -> Iterator[str]:
    """Save a minimal plan for each safety violation, and yield a line per failed scenario."""
    failed = {each.case: each for each in outcomes if each.verdict == "failed"}.values()
    if not failed:
        return
    store = FindingStore(project, None, command)
    bases = load_base_scenarios(project, sorted({_plan_path(each) for each in failed}))
    with local_executor(project) as executor, on_stop_signal(executor.stop):
        stats = HuntStats()
        triage = Triage(Confirmer(executor.run, store, True), stats, UnresolvedSchedules())
        shrink = partial(_shrink, executor.run, triage, stats, request)
        for outcome in failed:
            location = f"{_plan_path(outcome)}:{outcome.line.rpartition(':')[2]}"
            cases = [base for base in bases if base.location == location]
            yield f"{outcome.line}: {shrink(cases, outcome)}"


def _plan_path(outcome: ScenarioResult) -> str:
    """Return the path of a scenario's plan, relative to the project root."""
    return os.path.normpath(outcome.replay.split("::")[0].split()[-1]).replace(os.sep, "/")


def _shrink(
    run: Run,
    triage: Triage,
    stats: HuntStats,
    request: RunRequest,
    cases: Sequence[BaseScenario],
    outcome: ScenarioResult,
) -> str:
    """Shrink one failure and describe the result. `cases` are the scenario's base scenarios."""
    if not cases:
        return "not shrunk: shrinking needs a load and an invariant"
    folder = request.reports / outcome.folder
    summary = ScenarioSummary.find(folder)
    if summary is None or all(e.concern in ("service", "step") for e in violations_of(summary)):
        return "not shrunk: no invariant was violated"
    known = {" ".join(each.text.split()) for each in summary.expectations if each.known_bug}
    for base in cases:
        try:
            trial = trial_from_run(base, summary, read_events(folder), request.plant)
            if trial is None:
                return "not shrunk: a fault was injected before the load started"
            result = run(trial, None)
        except InvalidTrialError as error:
            return f"not shrunk: {error}"
        if violations := tuple(each for each in result.violations if each.text not in known):
            return _save(triage, stats, trial, replace(result, violations=violations))
    return "not shrunk: the failure does not reproduce with the faults at fixed times"


def _save(triage: Triage, stats: HuntStats, trial: Trial, result: TrialResult) -> str:
    before = {each.plan.path: each.plan.text for each in stats.findings}
    triage.submit(trial, result)
    while triage.confirm_next():
        pass
    new = [e.plan for e in stats.findings if not e.is_earlier]
    if changed := [each.path for each in new if each.text != before.get(each.path, "")]:
        return f"shrunk: {', '.join(changed)}"
    symptoms = {symptom_of(each, trial.base) for each in result.violations}
    known = [
        e.plan.path for e in stats.findings if symptom_of(e.violation, e.trial.base) in symptoms
    ]
    if any(known):
        return f"found before: {', '.join(filter(None, known))}"
    return "not shrunk: it is an accepted advisory, or it fails without any fault"
