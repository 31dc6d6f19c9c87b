"""Verdict on the state in which a scenario leaves clusters that planc did not start."""

from __future__ import annotations

from planc_runtime.engine.verdicts.scenario_verdict import locate_scenario
from planc_runtime.history.verdict import Concern, Result
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.external_nodes import HandsBack
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary
from planc_vocabulary.result_kinds import ResultKind

HEALTHY_AFTERWARDS = "the release is healthy afterwards"
UNDISTURBED = "only the scenario changes the release"


async def check_hand_back(
    world: World, declaration: ScenarioDeclaration, summary: ScenarioSummary
) -> None:
    """Hand the clusters back, and record an expectation for each kind of problem."""
    if not isinstance(world, HandsBack):
        return
    state, line = await world.hand_back(), str(locate_scenario(declaration))
    for text, result, problems, wanted in (
        (HEALTHY_AFTERWARDS, Result.FAILED, state.unhealthy, "every pod is ready again"),
        (UNDISTURBED, Result.INCONCLUSIVE, state.disturbances, "no one else replaces a pod"),
    ):
        if problems:
            measured = "; ".join(problems)
            summary.expectations.append(
                ExpectationSummary(
                    line=line,
                    text=text,
                    result=result,
                    concern=Concern.LIVENESS,
                    kind=ResultKind.HAND_BACK,
                    measured=measured,
                    wanted=wanted,
                )
            )
    if state.unhealthy:
        # The reason of the verdict names only the first failure, and this one needs attention.
        summary.remarks.append(f"the release is not healthy: {'; '.join(state.unhealthy)}")
