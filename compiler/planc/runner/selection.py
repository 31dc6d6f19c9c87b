"""Which of the chosen scenarios are run: by how bad a failure would be, and by what has changed."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from planc.project.project import Compiled, CompiledPlan, CompiledScenario, Project
from planc_vocabulary.severities import SEVERITIES

if TYPE_CHECKING:
    from planc.impact.affected_scenarios import PlannedRun

MARK = "::"
_LISTED = 20

ScenarioFilter = Callable[[CompiledPlan, CompiledScenario], bool]


@dataclass(frozen=True)
class UnaffectedScenario:
    """A scenario that was chosen, and that no change can affect."""

    plan: CompiledPlan
    scenario: CompiledScenario
    because: str


@dataclass(frozen=True)
class Selection:
    """What a run is told to run."""

    compiled: Compiled
    """The plans of which something is run."""
    only: tuple[str, ...] = ()
    """Single tests, as `PLAN::TEST[CASE]`; of a plan without one all are run."""
    left_out: tuple[UnaffectedScenario, ...] = ()

    def narrowed(self, wanted: ScenarioFilter) -> Selection:
        """Keep the scenarios that are wanted, of those that are chosen."""
        plans, only = [], []
        for plan in self.compiled.plans:
            named = [test for test in self.only if test.startswith(plan.source + MARK)]
            chosen = {test.partition(MARK)[2].partition("[")[0] for test in named}
            there = [each for each in plan.scenarios if not named or each.test in chosen]
            left = [each.test for each in there if wanted(plan, each)]
            if not left:
                continue
            plans.append(plan)
            if named:
                only += [e for e in named if e.partition(MARK)[2].partition("[")[0] in left]
            elif len(left) < len(there):
                only += [f"{plan.source}{MARK}{test}" for test in left]
        return replace(self, compiled=Compiled(tuple(plans)), only=tuple(only))

    def scenarios(self) -> list[tuple[CompiledPlan, CompiledScenario]]:
        """Return the scenarios that are run."""
        found = []
        for plan in self.compiled.plans:
            named = {test.partition(MARK)[2].partition("[")[0] for test in self.only
                     if test.startswith(plan.source + MARK)}  # fmt: skip
            found += [(plan, each) for each in plan.scenarios if not named or each.test in named]
        return found


def at_least(severity: str) -> ScenarioFilter:
    least = SEVERITIES.index(severity)
    return lambda plan, scenario: SEVERITIES.index(scenario.severity) >= least


def since(
    project: Project, ref: str, selection: Selection, run: PlannedRun | None = None
) -> Selection:
    """Keep what a change since a commit can affect, and say why, and what is left out."""
    from planc.impact.affected_scenarios import analyze_impact

    found = analyze_impact(project, ref, selection.compiled.plans, run)
    chosen = selection.scenarios()
    left_out = tuple(
        UnaffectedScenario(plan, each, found.why_not(plan.source, each.title))
        for plan, each in chosen
        if not found.why(plan.source, each.title)
    )
    rest = f"; left out: {len(left_out)}" if left_out else ""
    some = len(chosen) - len(left_out)
    print(f"changed since {ref}: {some} of {len(chosen)} scenarios can be affected{rest}")
    reasons = Counter(found.why(plan.source, each.title) for plan, each in chosen)
    _list([f"{reason}: {count} scenario{'s' if count > 1 else ''}"
           for reason, count in reasons.items() if reason])  # fmt: skip
    for because in dict.fromkeys(each.because for each in left_out):
        print(f"left out, because {because}:")
        _list([f"{each.plan.source}:{each.scenario.line}  {each.scenario.title}"
               for each in left_out if each.because == because])  # fmt: skip
    if found.idle and left_out:
        print("changed, and out of the reach of these plans:")
        _list(found.idle)
    if found.unmeasured and not found.all:
        print(f"note: which lines {len(found.unmeasured)} of them run is not known, so whole files "
              f"count; the same run of everything with --coverage, at {ref}, tells")  # fmt: skip
    if found.note:
        print(f"note: {found.note}")
    left = selection.narrowed(lambda plan, each: bool(found.why(plan.source, each.title)))
    return replace(left, left_out=left_out)


def _list(rows: Sequence[str]) -> None:
    for row in rows[:_LISTED]:
        print(f"  {row}")
    if len(rows) > _LISTED:
        print(f"  and {len(rows) - _LISTED} more")
