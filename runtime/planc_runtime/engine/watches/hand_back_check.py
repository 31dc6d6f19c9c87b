"""Verdict on the state in which a scenario leaves clusters that planc did not start."""

from __future__ import annotations

from planc_runtime.engine.monitor.unexpected_exits import PROBE_GRACE_PERIOD
from planc_runtime.engine.scenario_config import locate_scenario
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.verdict import Concern, Result
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.external_nodes import HandsBack, SidecarExits
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary
from planc_vocabulary.implied_checks import HEALTHY_AFTERWARDS, NO_SIDECAR_LOOP, UNDISTURBED
from planc_vocabulary.result_kinds import ResultKind


async def check_hand_back(
    world: World, declaration: ScenarioDeclaration, summary: ScenarioSummary, faults: ActiveFaults
) -> None:
    """Hand the clusters back, and record an expectation for each kind of problem."""
    if not isinstance(world, HandsBack):
        return
    state, line = await world.hand_back(), str(locate_scenario(declaration))
    for each in state.sidecars:
        summary.remarks.append(f"{each.sidecar} {each.description}")
        if not declaration.mortal and _keeps_exiting(each, faults):
            summary.expectations.insert(
                0,
                ExpectationSummary(
                    line=line,
                    text=NO_SIDECAR_LOOP.name,
                    result=Result.FAILED,
                    kind=ResultKind.CRASH_LOOP,
                    measured=f"{each.sidecar} {each.description}",
                    wanted="it stays up outside of faults, unless the scenario is `mortal`",
                    evidence=["the last lines of its log:", *each.last_lines],
                ),
            )
    for check, problems, wanted in (
        (HEALTHY_AFTERWARDS, state.unhealthy, "every pod is ready again"),
        (UNDISTURBED, state.disturbances, "no one else replaces a pod"),
    ):
        if problems:
            measured = "; ".join(problems)
            summary.expectations.append(
                ExpectationSummary(
                    line=line,
                    text=check.name,
                    result=Result.FAILED if check.can_fail else Result.INCONCLUSIVE,
                    concern=Concern.LIVENESS,
                    kind=ResultKind.HAND_BACK,
                    measured=measured,
                    wanted=wanted,
                )
            )
    if state.unhealthy:
        # The reason of the verdict names only the first failure, and this one needs attention.
        summary.remarks.append(f"the release is not healthy: {'; '.join(state.unhealthy)}")


def _keeps_exiting(sidecar: SidecarExits, faults: ActiveFaults) -> bool:
    """Return whether a sidecar does not recover, or exits repeatedly when no fault explains it."""
    records = [
        each.record for each in faults.all if each.record.hold is not InjectionStatus.SKIPPED
    ]
    unexplained = [
        at
        for at in sidecar.times
        if not any(r.start <= at <= (r.end or at) + PROBE_GRACE_PERIOD for r in records)
    ]
    return sidecar.goes_on or len(unexplained) > 1
