"""Selection of the scenarios to run, by name, severity and change impact."""

from collections.abc import Callable
from dataclasses import dataclass, replace

from planc.project.project import Compiled, CompiledPlan, CompiledScenario
from planc_vocabulary.severities import SEVERITIES
lazy from planc.execution.impact.affected_scenarios import Impact

MARK = "::"

ScenarioFilter = Callable[[CompiledPlan, CompiledScenario], bool]


@dataclass(frozen=True)
class UnaffectedScenario:
    """A selected scenario that no change can affect."""

    plan: CompiledPlan
    scenario: CompiledScenario
    because: str


@dataclass(frozen=True)
class Selection:
    """The scenarios that a run executes."""

    compiled: Compiled
    """The plans that have at least one selected scenario."""
    only: tuple[str, ...] = ()
    """Single tests, as `PLAN::TEST[CASE]`. A plan that is not named here runs all of its tests."""
    unaffected: tuple[UnaffectedScenario, ...] = ()

    def narrowed(self, wanted: ScenarioFilter) -> Selection:
        """Keep only the selected scenarios that match a filter."""
        plans, only = [], []
        for plan in self.compiled.plans:
            named = [test for test in self.only if test.startswith(plan.source + MARK)]
            chosen = {test.partition(MARK)[2].partition("[")[0] for test in named}
            candidates = [each for each in plan.scenarios if not named or each.test in chosen]
            matching_tests = [each.test for each in candidates if wanted(plan, each)]
            if not matching_tests:
                continue
            plans.append(plan)
            if named:
                only += [
                    e for e in named if e.partition(MARK)[2].partition("[")[0] in matching_tests
                ]
            elif len(matching_tests) < len(candidates):
                only += [f"{plan.source}{MARK}{test}" for test in matching_tests]
        return replace(self, compiled=Compiled(tuple(plans)), only=tuple(only))

    def affected_by(self, impact: Impact) -> Selection:
        """Keep the scenarios that a change can affect, and record the others as unaffected."""
        unaffected = tuple(
            UnaffectedScenario(plan, each, impact.exclusion_reason(plan.source, each.title))
            for plan, each in self.scenarios()
            if not impact.reason(plan.source, each.title)
        )
        affected = self.narrowed(lambda plan, each: bool(impact.reason(plan.source, each.title)))
        return replace(affected, unaffected=unaffected)

    def scenarios(self) -> list[tuple[CompiledPlan, CompiledScenario]]:
        """Return the selected scenarios with their plans."""
        found = []
        for plan in self.compiled.plans:
            named = {test.partition(MARK)[2].partition("[")[0] for test in self.only
                     if test.startswith(plan.source + MARK)}  # fmt: skip
            found += [(plan, each) for each in plan.scenarios if not named or each.test in named]
        return found


def at_least(severity: str) -> ScenarioFilter:
    minimum_rank = SEVERITIES.index(severity)
    return lambda plan, scenario: SEVERITIES.index(scenario.severity) >= minimum_rank
