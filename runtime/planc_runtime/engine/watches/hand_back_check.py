"""Verdict on the state in which a scenario leaves clusters that planc did not start."""

from planc_runtime.engine.record.claims import Heading
from planc_runtime.engine.record.entries import SidecarRestarts
from planc_runtime.engine.scenario_config import locate_scenario
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.interfaces.external_nodes import HandsBack
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_vocabulary.implied_checks import HEALTHY_AFTERWARDS, NO_SIDECAR_LOOP, UNDISTURBED
from planc_vocabulary.result_kinds import ResultKind


async def check_hand_back(
    world: HandsBack, declaration: ScenarioDeclaration, recorder: Recorder, faults: ActiveFaults
) -> None:
    """Hand the clusters back, and record an expectation for each kind of problem."""
    state, line = await world.hand_back(), str(locate_scenario(declaration))
    records = (each.record for each in faults.all)
    periods = tuple((e.start, e.end) for e in records if e.hold is not InjectionStatus.SKIPPED)
    for each in state.sidecars:
        recorder.remark(account := f"{each.sidecar} {each.description}")
        restarts = SidecarRestarts(
            account, (*each.times,), each.goes_on, (*each.last_lines,), declaration.mortal, periods
        )
        recorder.run_results.sight(Heading(line, NO_SIDECAR_LOOP.name, leads=True), restarts)
    for check, problems, wanted in (
        (HEALTHY_AFTERWARDS, state.unhealthy, "every pod is ready again"),
        (UNDISTURBED, state.disturbances, "no one else replaces a pod"),
    ):
        if problems:
            result = Result.FAILED if check.can_fail else Result.INCONCLUSIVE
            verdict = Verdict(result, "; ".join(problems), wanted, kind=ResultKind.HAND_BACK)
            recorder.run_results.observe(Heading(line, check.name, Concern.LIVENESS), verdict)
    if state.unhealthy:
        # The reason of the verdict names only the first failure, and this one needs attention.
        recorder.remark(f"the release is not healthy: {'; '.join(state.unhealthy)}")
