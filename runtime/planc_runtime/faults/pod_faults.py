"""Injection of the faults of pods: deletion, eviction and node drain."""

import asyncio
from collections.abc import Sequence

from planc_runtime.errors import NotSupported
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.faults.interfaces import FaultTopology
from planc_runtime.faults.target_resolver import Targets
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.targets import ManagesPods


def with_colocated(targets: Targets, topology: FaultTopology) -> Targets:
    """Add the nodes that a drain also evicts, so that its record names all of them."""
    world = _world(topology)
    hosts = {host for node in targets.all for host in world.colocated(node.machine)}
    others = (node for node in topology.nodes() if node.machine in hosts)
    return Targets((tuple(dict.fromkeys((*targets.all, *others))),), targets.amounts)


async def apply_pod_fault(
    kind: str, nodes: Sequence[FaultTarget], topology: FaultTopology
) -> list[FaultHandle]:
    """Apply a fault to several pods concurrently."""
    world, hosts = _world(topology), [node.machine for node in nodes]
    if kind == "drain":
        groups = {frozenset((host, *world.colocated(host))): host for host in reversed(hosts)}
        hosts = list(groups.values())
    apply = {"delete_pod": world.delete_pod, "evict": world.evict, "drain": world.drain}[kind]
    results = await asyncio.gather(*map(apply, hosts), return_exceptions=True)
    handles = [each for each in results if not isinstance(each, BaseException)]
    for error in (each for each in results if isinstance(each, BaseException)):
        # The fault will not be recorded, so nothing else would heal its other parts.
        await asyncio.gather(*(each.heal() for each in handles), return_exceptions=True)
        raise error
    for node in nodes:
        node.forget()
    return handles


def _world(topology: FaultTopology) -> ManagesPods:
    if not isinstance(topology.world, ManagesPods):
        raise NotSupported(topology.world.name, "act on pods", help="run it --on kubernetes")
    return topology.world
