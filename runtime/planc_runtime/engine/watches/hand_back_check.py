"""Verdict on the state in which a scenario leaves clusters that planc did not start."""

from __future__ import annotations

from planc_runtime.engine.monitor.unexpected_exits import PROBE_GRACE_PERIOD
from planc_runtime.engine.record.claims import Heading
from planc_runtime.engine.scenario_config import locate_scenario
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.interfaces.external_nodes import HandsBack, SidecarExits
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_vocabulary.implied_checks import HEALTHY_AFTERWARDS, NO_SIDECAR_LOOP, UNDISTURBED
from planc_vocabulary.result_kinds import ResultKind


async def check_hand_back(
    world: HandsBack, declaration: ScenarioDeclaration, recorder: Recorder, faults: ActiveFaults
) -> None:
    """Hand the clusters back, and record an expectation for each kind of problem."""
    state, line = await world.hand_back(), str(locate_scenario(declaration))
    for each in state.sidecars:
        recorder.remark(f"{each.sidecar} {each.description}")
        if not declaration.mortal and _keeps_exiting(each, faults):
            verdict = Verdict(
                Result.FAILED,
                f"{each.sidecar} {each.description}",
                "it stays up outside of faults, unless the scenario is `mortal`",
                ["the last lines of its log:", *each.last_lines],
                kind=ResultKind.CRASH_LOOP,
            )
            recorder.docket.observe(Heading(line, NO_SIDECAR_LOOP.name, leads=True), verdict)
    for check, problems, wanted in (
        (HEALTHY_AFTERWARDS, state.unhealthy, "every pod is ready again"),
        (UNDISTURBED, state.disturbances, "no one else replaces a pod"),
    ):
        if problems:
            result = Result.FAILED if check.can_fail else Result.INCONCLUSIVE
            verdict = Verdict(result, "; ".join(problems), wanted, kind=ResultKind.HAND_BACK)
            recorder.docket.observe(Heading(line, check.name, Concern.LIVENESS), verdict)
    if state.unhealthy:
        # The reason of the verdict names only the first failure, and this one needs attention.
        recorder.remark(f"the release is not healthy: {'; '.join(state.unhealthy)}")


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
