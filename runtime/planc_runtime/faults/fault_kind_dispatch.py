"""Dispatch from each kind of fault to the function that applies it."""

from collections.abc import Sequence
from functools import partial
from random import Random

from planc_runtime.backend_support.fault_handles import CallbackHandle
from planc_runtime.errors import CannotRun
from planc_runtime.faults import hook_faults, link_faults, process_faults
from planc_runtime.faults.capability_checks import needed_by, require
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.faults.interfaces import FaultTopology
from planc_runtime.faults.link_faults import begin_cuts
from planc_runtime.faults.target_resolver import Targets
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.fault_evidence import Evidence, skipped
from planc_runtime.interfaces.targets import InjectsThroughHooks
from planc_runtime.plan.declarations.entities import Hook
from planc_runtime.plan.statements.actions import Fault
from planc_vocabulary.faults import FAULTS, HOOKED_FAULTS, KILLING_FAULTS, POD_FAULTS
lazy from planc_runtime.faults.hang_ups import hang_up
lazy from planc_runtime.faults.host_faults import apply_host_fault, choose_outcome
lazy from planc_runtime.faults.moving_names import move_name
lazy from planc_runtime.faults.pod_faults import apply_pod_fault


async def apply_fault(
    fault: Fault, targets: Targets, topology: FaultTopology, rng: Random
) -> list[FaultHandle]:
    """Apply a fault to its targets. Each returned handle carries its evidence."""
    with needed_by(fault.kind):
        require(fault.kind, topology.world)
        # The kernel closes the sockets of a killed process as if it had finished its replies.
        end_cuts = begin_cuts(topology, targets.all if fault.kind in KILLING_FAULTS else ())
        try:
            return await _apply(fault, targets, topology, rng)
        finally:
            end_cuts()


async def _apply(
    fault: Fault, targets: Targets, topology: FaultTopology, rng: Random
) -> list[FaultHandle]:
    nodes = targets.sides[0]
    match fault.kind:
        case kind if kind in HOOKED_FAULTS and isinstance(topology.world, InjectsThroughHooks):
            return await hook_faults.replace_builtin(kind, nodes, topology.world)
        case "inject_hook":
            return await hook_faults.inject(str(targets.amounts["hook"]), nodes)
        case kind if kind in POD_FAULTS:
            return await apply_pod_fault(kind, nodes, topology)
        case "crash":
            return await process_faults.on_each(nodes, process_faults.crash)
        case "crash_child":
            return await process_faults.on_each(
                nodes, partial(process_faults.crash_child, topology=topology)
            )
        case "stop" | "restart":
            return await process_faults.on_each(nodes, process_faults.stop)
        case "pause":
            return await process_faults.on_each(
                nodes, partial(process_faults.pause, topology=topology)
            )
        case "signal":
            name = str(targets.amounts["signal"])
            return await process_faults.on_each(
                nodes, partial(process_faults.signal, topology=topology, name=name)
            )
        case "lose_unsynced":
            pattern = targets.amounts.get("pattern")
            chosen = choose_outcome(fault.kind, targets.amounts, topology, rng)
            return await process_faults.on_each(
                nodes, lambda node: process_faults.lose_unsynced(node, topology, pattern, chosen)
            )
        case "move_name":
            return [move_name(str(targets.amounts["pattern"]), nodes, topology.moving_names)]
        case "hang_up":
            return hang_up(targets, fault.port, topology)
        case "cut_silently":
            # Each node has its own handle, so that healing one cuts no new connection of another.
            alone = [Targets(((node,),), targets.amounts) for node in nodes]
            return [(await link_faults.impair(fault, each, topology, rng))[0] for each in alone]
        case kind if FAULTS[kind].category == "link":
            return await link_faults.impair(fault, targets, topology, rng)
        case kind if FAULTS[kind].category == "byzantine":
            return await _apply_byzantine_fault(fault.kind, nodes)
    return [
        await apply_host_fault(fault.kind, node, targets.amounts, topology, rng) for node in nodes
    ]


async def _apply_byzantine_fault(kind: str, nodes: Sequence[FaultTarget]) -> list[FaultHandle]:
    for node in nodes:
        if kind not in node.hooks:
            raise CannotRun(
                f"the service of {node.display_name} has no hook `{kind}`",
                help=f'declare it in the service: hook {kind} POST "/path"',
            )
    return [await _enable_hook(node, kind) for node in nodes]


async def _enable_hook(node: FaultTarget, kind: str) -> FaultHandle:
    if isinstance(node.hooks[kind], Hook):
        return (await hook_faults.inject(kind, [node]))[0]
    evidence = await node.call_hook(kind, True)

    async def heal() -> Evidence:
        if not node.running:
            return skipped(f"{node.display_name} is not running any more")
        return await node.call_hook(kind, False)

    return CallbackHandle(evidence, heal)
