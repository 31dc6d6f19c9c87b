"""Division of a fault between its nodes, so that some of them can be healed before the others."""

import asyncio
from collections.abc import Callable, Sequence
from random import Random

from planc_runtime.backend_support.fault_handles import PendingHandle
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.faults.interfaces import FaultTopology
from planc_runtime.faults.link_faults import impair
from planc_runtime.faults.target_resolver import Targets
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.plan.statements.actions import Fault
from planc_vocabulary.faults import FAULTS
lazy from planc_runtime.faults.link_faults_for_new_clients import ExtendableHandle

Nodes = Sequence[FaultTarget]
Handles = Sequence[FaultHandle]
Divide = Callable[[Nodes, Handles, Nodes], tuple[Handles, Handles]]
"""Takes a fault's nodes, its handles and the nodes on which it stays. Returns the handles to heal
and those to keep.
"""

_OF_GROUPS = frozenset({"bridge", "drain"})
"""Faults that also act on the neighbours of their targets."""


def by_node(nodes: Nodes, handles: Handles, staying: Nodes) -> tuple[Handles, Handles]:
    """Divide a fault that has one handle for each node, in the same order."""
    owned = list(zip(nodes, handles, strict=True))
    ending = [handle for node, handle in owned if node not in staying]
    return ending, [handle for node, handle in owned if node in staying]


def division_of(
    fault: Fault, targets: Targets, topology: FaultTopology, rng: Random
) -> Divide | None:
    """Return how a fault is divided, or None if it lies between groups, as a partition does."""
    if len(targets.sides) > 1 or fault.kind in _OF_GROUPS or not FAULTS[fault.kind].lasts:
        return None

    def divide(nodes: Nodes, handles: Handles, staying: Nodes) -> tuple[Handles, Handles]:
        if not isinstance(handles[0], ExtendableHandle):
            return by_node(nodes, handles, staying)
        # A backend heals all links of a handle at once, so a narrower fault replaces it.
        narrower = impair(fault, Targets((tuple(staying),), targets.amounts), topology, rng)
        return handles, [PendingHandle(asyncio.ensure_future(narrower))]

    return divide
