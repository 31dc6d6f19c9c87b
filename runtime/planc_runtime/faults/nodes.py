"""Troubles of whole nodes: ended, frozen, started again."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from planc_runtime.errors import NotSupported
from planc_runtime.faults.lease import Mendable
from planc_runtime.faults.site import Patient, Site
from planc_runtime.interfaces.backend import CanPause, FaultHandle, HasDisks, SendsSignals
from planc_runtime.interfaces.fault_evidence import Evidence, InjectionStatus, skipped
from planc_runtime.interfaces.node import NodeState

UP = frozenset({NodeState.RUNNING, NodeState.PAUSED})


async def on_each(
    victims: tuple[Patient, ...], trouble: Callable[[Patient], Awaitable[FaultHandle]]
) -> list[FaultHandle]:
    """Lay a trouble on several nodes at the same time."""
    return list(await asyncio.gather(*(trouble(victim) for victim in victims)))


async def crash(victim: Patient) -> FaultHandle:
    """End a node with SIGKILL; mending starts it again."""
    return _down(victim, await _end(victim, victim.kill))


async def stop(victim: Patient) -> FaultHandle:
    """End a node as its service says; mending starts it again."""
    return _down(victim, await _end(victim, victim.stop))


async def start(victim: Patient) -> FaultHandle:
    """Start a node that is down; nothing is left to mend."""
    if victim.state in UP:
        return Mendable(skipped(f"{victim.name} runs already"))
    return Mendable(await victim.start())


async def lose_unsynced(victim: Patient, site: Site) -> FaultHandle:
    """Cut the power of a node: what it had not synced is gone.

    Of a node that is down already only the disk is concerned; whoever ended it starts it again.
    """
    world = site.world
    if not isinstance(world, HasDisks):
        raise NotSupported(world.name, "lose unsynced writes")
    if victim.state not in UP:
        return Mendable(await world.lose_unsynced(victim.machine))
    ended = await _end(victim, victim.kill)
    if ended.hold is not InjectionStatus.INSTALLED:
        return Mendable(ended)
    return _down(victim, await world.lose_unsynced(victim.machine))


async def pause(victim: Patient, site: Site) -> FaultHandle:
    """Freeze a node; mending lets it go on."""
    world = site.world
    if not isinstance(world, CanPause):
        raise NotSupported(world.name, "pause nodes")
    if victim.state is not NodeState.RUNNING:
        return Mendable(skipped(f"{victim.name} was {victim.state.value} already"))
    lease = await world.pause(victim.machine)
    victim.forget()
    return lease


async def signal(victim: Patient, site: Site, name: str) -> FaultHandle:
    """Send a signal to a node; nothing is left to mend."""
    world = site.world
    if not isinstance(world, SendsSignals):
        raise NotSupported(world.name, "send signals")
    if victim.state not in UP:
        return Mendable(skipped(f"{victim.name} was {victim.state.value} already"))
    return Mendable(await world.send_signal(victim.machine, name))


async def _end(victim: Patient, end: Callable[[], Awaitable[Evidence]]) -> Evidence:
    if victim.state not in UP:
        return skipped(f"{victim.name} was {victim.state.value} already")
    evidence = await end()
    victim.forget()
    return evidence


def _down(victim: Patient, evidence: Evidence) -> FaultHandle:
    async def mend() -> Evidence:
        if victim.state in UP:
            return skipped(f"{victim.name} runs already")
        return await victim.start()

    return Mendable(evidence, mend if evidence.hold is not InjectionStatus.SKIPPED else None)
