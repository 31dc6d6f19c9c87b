"""Faults of a node's process: crash, stop, start, pause, signal and power loss."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from planc_runtime.errors import NotSupported
from planc_runtime.faults.handle import CallbackHandle
from planc_runtime.faults.interfaces import FaultTarget, FaultTopology
from planc_runtime.interfaces.backend import CanPause, FaultHandle, HasDisks, SendsSignals
from planc_runtime.interfaces.fault_evidence import Evidence, InjectionStatus, skipped
from planc_runtime.interfaces.node import NodeState

UP = frozenset({NodeState.RUNNING, NodeState.PAUSED})


async def on_each(
    victims: tuple[FaultTarget, ...], trouble: Callable[[FaultTarget], Awaitable[FaultHandle]]
) -> list[FaultHandle]:
    """Apply a fault to several nodes concurrently."""
    return list(await asyncio.gather(*(trouble(victim) for victim in victims)))


async def crash(victim: FaultTarget) -> FaultHandle:
    """Kill a node with SIGKILL. Healing restarts it."""
    return _down(victim, await _end(victim, victim.kill))


async def stop(victim: FaultTarget) -> FaultHandle:
    """Stop a node as its service declares. Healing restarts it."""
    return _down(victim, await _end(victim, victim.stop))


async def start(victim: FaultTarget) -> FaultHandle:
    """Start a node that is down. There is nothing to heal."""
    if victim.state in UP:
        return CallbackHandle(skipped(f"{victim.name} is already running"))
    return CallbackHandle(await victim.start())


async def lose_unsynced(victim: FaultTarget, topology: FaultTopology) -> FaultHandle:
    """Cut a node's power, which discards its unsynced writes.

    If the node is already down, only its disk is affected, and the earlier fault restarts it.
    """
    world = topology.world
    if not isinstance(world, HasDisks):
        raise NotSupported(world.name, "lose unsynced writes")
    if victim.state not in UP:
        return CallbackHandle(await world.lose_unsynced(victim.machine))
    ended = await _end(victim, victim.kill)
    if ended.hold is not InjectionStatus.INSTALLED:
        return CallbackHandle(ended)
    return _down(victim, await world.lose_unsynced(victim.machine))


async def pause(victim: FaultTarget, topology: FaultTopology) -> FaultHandle:
    """Pause a node. Healing resumes it."""
    world = topology.world
    if not isinstance(world, CanPause):
        raise NotSupported(world.name, "pause nodes")
    if victim.state is not NodeState.RUNNING:
        return CallbackHandle(skipped(f"{victim.name} was already {victim.state.value}"))
    lease = await world.pause(victim.machine)
    victim.forget()
    return lease


async def signal(victim: FaultTarget, topology: FaultTopology, name: str) -> FaultHandle:
    """Send a signal to a node. There is nothing to heal."""
    world = topology.world
    if not isinstance(world, SendsSignals):
        raise NotSupported(world.name, "send signals")
    if victim.state not in UP:
        return CallbackHandle(skipped(f"{victim.name} was already {victim.state.value}"))
    return CallbackHandle(await world.send_signal(victim.machine, name))


async def _end(victim: FaultTarget, end: Callable[[], Awaitable[Evidence]]) -> Evidence:
    if victim.state not in UP:
        return skipped(f"{victim.name} was already {victim.state.value}")
    evidence = await end()
    victim.forget()
    return evidence


def _down(victim: FaultTarget, evidence: Evidence) -> FaultHandle:
    async def mend() -> Evidence:
        if victim.state in UP:
            return skipped(f"{victim.name} is already running")
        return await victim.start()

    return CallbackHandle(evidence, mend if evidence.hold is not InjectionStatus.SKIPPED else None)
