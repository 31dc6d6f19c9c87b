"""Injection of process faults on nodes: crash, stop, start, pause, signal and power loss."""

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial

from planc_runtime.backend_support.fault_handles import CallbackHandle
from planc_runtime.errors import NotSupported
from planc_runtime.faults.fault_target import FaultTarget, PausesItself
from planc_runtime.faults.interfaces import FaultTopology
from planc_runtime.interfaces.backend import (
    CanPause,
    ControlsWriteBack,
    CrashesChildren,
    FaultHandle,
    HasDisks,
    HasPartialOutcomes,
    SendsSignals,
)
from planc_runtime.interfaces.fault_evidence import Evidence, InjectionStatus, skipped
from planc_runtime.interfaces.node import NodeState
from planc_vocabulary.disk_outcomes import ChosenOutcome

UP = frozenset({NodeState.RUNNING, NodeState.PAUSED})
_EXIT_POLL, _EXIT_POLLS = 0.02, 25


async def on_each(
    nodes: tuple[FaultTarget, ...], apply: Callable[[FaultTarget], Awaitable[FaultHandle]]
) -> list[FaultHandle]:
    """Apply a fault to several nodes concurrently."""
    return list(await asyncio.gather(*(apply(node) for node in nodes)))


async def crash(node: FaultTarget) -> FaultHandle:
    """Kill a node with SIGKILL. Healing restarts it."""
    return while_down(node, await _end(node, node.kill))


async def crash_child(node: FaultTarget, topology: FaultTopology) -> FaultHandle:
    """Kill one child process of a node's server. There is nothing to heal."""
    world = topology.world
    if not isinstance(world, CrashesChildren):
        raise NotSupported(world.name, "crash child processes")
    if node.state not in UP:
        return CallbackHandle(skipped(f"{node.display_name} was already {node.state.value}"))
    evidence = await world.crash_child(node.machine)
    # If the node exits in response, the next statement should find it down.
    for _ in range(_EXIT_POLLS):
        if evidence.hold is InjectionStatus.SKIPPED or node.state not in UP:
            break
        await asyncio.sleep(_EXIT_POLL)
    return CallbackHandle(evidence)


async def stop(node: FaultTarget) -> FaultHandle:
    """Stop a node as its service declares. Healing restarts it."""
    return while_down(node, await _end(node, node.stop))


async def start(node: FaultTarget) -> FaultHandle:
    """Start a node that is down. There is nothing to heal."""
    if node.state in UP:
        return CallbackHandle(skipped(f"{node.display_name} is already running"))
    return CallbackHandle(await node.start())


async def lose_unsynced(
    node: FaultTarget,
    topology: FaultTopology,
    pattern: str | None = None,
    chosen: ChosenOutcome | None = None,
) -> FaultHandle:
    """Cut a node's power, which discards its unsynced writes, or those in some files.

    If the node is already down, only its disk is affected, and the earlier fault restarts it.
    """
    world = topology.world
    if not isinstance(world, HasDisks):
        raise NotSupported(world.name, "lose unsynced writes")
    if chosen is not None:
        assert isinstance(world, HasPartialOutcomes)
        lose = partial(world.lose_unsynced_partly, node.machine, pattern and str(pattern), chosen)
    elif pattern is None:
        lose = partial(world.lose_unsynced, node.machine)
    elif isinstance(world, ControlsWriteBack):
        lose = partial(world.lose_unsynced_in, node.machine, str(pattern))
    else:
        raise NotSupported(world.name, "limit a power cut to some files")
    if node.state not in UP and not node.restarting:
        return CallbackHandle(await lose())
    ended = await _end(node, node.kill)
    if ended.hold is not InjectionStatus.INSTALLED:
        return CallbackHandle(ended)
    return while_down(node, await lose())


async def pause(node: FaultTarget, topology: FaultTopology) -> FaultHandle:
    """Pause a node. Healing resumes it."""
    if node.state is not NodeState.RUNNING:
        return CallbackHandle(skipped(f"{node.display_name} was already {node.state.value}"))
    if node.is_mock and isinstance(node, PausesItself):
        return node.pause()
    world = topology.world
    if not isinstance(world, CanPause):
        raise NotSupported(world.name, "pause nodes")
    handle = await world.pause(node.machine)
    node.forget()
    return handle


async def signal(node: FaultTarget, topology: FaultTopology, name: str) -> FaultHandle:
    """Send a signal to a node. There is nothing to heal."""
    world = topology.world
    if not isinstance(world, SendsSignals):
        raise NotSupported(world.name, "send signals")
    if node.state not in UP:
        return CallbackHandle(skipped(f"{node.display_name} was already {node.state.value}"))
    return CallbackHandle(await world.send_signal(node.machine, name))


async def _end(node: FaultTarget, end: Callable[[], Awaitable[Evidence]]) -> Evidence:
    if node.state not in UP and not node.restarting:
        return skipped(f"{node.display_name} was already {node.state.value}")
    evidence = await end()
    node.forget()
    return evidence


def while_down(node: FaultTarget, evidence: Evidence) -> FaultHandle:
    """Return the handle of a node that is down. Healing starts it."""

    async def heal() -> Evidence:
        if node.state in UP:
            return skipped(f"{node.display_name} is already running")
        return await node.start()

    return CallbackHandle(evidence, heal if evidence.hold is not InjectionStatus.SKIPPED else None)
