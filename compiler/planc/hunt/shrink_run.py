"""`planc run --shrink`: the least of a scenario that failed, as a plan of its own."""

from __future__ import annotations

import os
from collections.abc import Sequence

from planc.hunt.base_scenario import Start
from planc.hunt.confirmation import Confirmer
from planc.hunt.executor import Unusable, trying_here
from planc.hunt.findings import Finds
from planc.hunt.recorded_trial import recorded
from planc.hunt.scenario_loader import starts_of
from planc.project.project import Project
from planc.runner.request import RunRequest
from planc.runner.session import on_stop_signal
from planc.runner.violations import read_violations
from planc_runtime.results.progress import ScenarioResult


def make_smaller(
    project: Project, outcomes: Sequence[ScenarioResult], settings: RunRequest, command: str
) -> None:
    """Write a small plan for each scenario that broke a guarantee, and say where, or why not."""
    failed = {each.case: each for each in outcomes if each.verdict == "failed"}
    if not failed:
        return
    finds = Finds(project, None, command)
    plans = sorted({_plan(each) for each in failed.values()})
    starts = starts_of(project, plans, finds.is_find)
    with trying_here(project) as trying, on_stop_signal(trying.stop):
        confirmer = Confirmer(trying.run, finds, exact=True)
        for each in failed.values():
            place = f"{_plan(each)}:{each.line.rpartition(':')[2]}"
            own = [start for start in starts if start.place == place]
            print(f"{each.line}: {_smaller(confirmer, own, settings, each)}", flush=True)


def _plan(outcome: ScenarioResult) -> str:
    """Return the path of an outcome's plan, from the root."""
    return os.path.normpath(outcome.replay.split("::")[0].split()[-1]).replace(os.sep, "/")


def _smaller(
    confirmer: Confirmer, starts: Sequence[Start], settings: RunRequest, outcome: ScenarioResult
) -> str:
    """Make a failure smaller; its scenario has a start for each of its cases."""
    folder = settings.reports / outcome.folder
    if not starts:
        return "not made smaller: that needs a load and a guarantee"
    if all(each.concern in ("service", "step") for each in read_violations(folder)):
        return "not made smaller: no guarantee was broken"
    for start in starts:
        if (case := recorded(start, folder, outcome.seed, settings.plant)) is None:
            return "not made smaller: its faults struck before there was a load"
        try:
            broken = confirmer.run(case).broken
        except Unusable as trouble:
            return f"not made smaller: {trouble}"
        for each in broken[:1]:
            if path := confirmer.found_before(case, each):
                return f"found before: {path}"
            if found := confirmer.confirmed(case, each):
                return f"made smaller: {found.path}"
    return "not made smaller: with its faults at fixed times its guarantees hold"
