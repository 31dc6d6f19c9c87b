"""Deliberate node-level defects: data lost on restart, nodes that never recover or crash briefly,
and isolated replicas.
"""

import asyncio
import math
from collections.abc import Collection, Hashable, Sequence
from itertools import permutations

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.control_hooks import ControlledNode, Invariant
from planc_runtime.errors import PlancError
from planc_runtime.faults.active_fault_registry import ActiveFault
from planc_runtime.faults.capability_checks import fault_kinds_in
from planc_runtime.faults.link_faults import CUT
from planc_runtime.faults.process_faults import UP
from planc_runtime.interfaces.backend import FaultHandle, HasLinks
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.mutate.defects.base import Defect, Effect, elements, succeeded
from planc_runtime.mutate.defects.data_directory_backup import Snapshots
from planc_runtime.mutate.interception import InterceptedRequest
from planc_runtime.mutate.key_matching import body_values, same_key
from planc_runtime.mutate.run_interface import Run, injected_faults
from planc_vocabulary.controls.argument_parser import ControlSettings
from planc_vocabulary.controls.catalog import DELIVERIES, READS
from planc_vocabulary.faults import HEALED_BY_START


def _changes_state(request: InterceptedRequest, reply: Reply) -> bool:
    return request.origin.from_plan and request.verb not in READS and succeeded(reply)


def _returned(
    request: InterceptedRequest, reply: Reply, written: Collection[tuple[str, Hashable]]
) -> list[tuple[str, Hashable]]:
    """Return the written values that a response contains, each with its key."""
    if reply.outcome is not Outcome.OK or request.verb not in READS | DELIVERIES:
        return []
    if not request.is_http_step:
        found = ((request.key, value) for value in elements(reply.value))
        return [entry for entry in found if entry in written]
    values = body_values(reply.value or "")
    return [(k, v) for k, v in written if v in values and (not k or same_key(k, request.key))]


async def _kill_all(run: Run) -> list[ControlledNode]:
    """Kill the nodes that are up, and return them."""
    nodes = [node for node in run.nodes() if node.state in UP]
    await asyncio.gather(*(node.kill() for node in nodes))
    for node in nodes:
        node.forget()
    return nodes


class LostData(Defect):
    """Restarts all nodes with the files that they had when their cluster became ready."""

    idle = "no write was acknowledged before a fault"

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        super().__init__(settings, run)
        self._snapshots = Snapshots(run)
        self._triggers = HEALED_BY_START.intersection(fault_kinds_in(run.declaration))
        self._unsaved = False
        self._written: set[tuple[str, Hashable]] = set()
        self._erased: set[tuple[str, Hashable]] = set()
        self._failure = ""

    async def nodes_ready(self, nodes: Sequence[ControlledNode]) -> None:
        try:
            self._snapshots.take(nodes)
        except OSError as error:
            self.idle = self._failure = f"the nodes' data could not be copied: {error}"

    async def fault_injected(self, fault: ActiveFault) -> None:
        # If the scenario stops nodes, only those faults trigger the defect. Otherwise every fault
        # does.
        if (
            self._failure
            or not self._unsaved
            or (self._triggers and fault.kind not in self._triggers)
        ):
            return
        start = self.now()
        stopped = await _kill_all(self.run)
        self._unsaved = False
        # A new set tells `handle` that an erasure has happened during a request.
        self._erased = self._erased | self._written
        self._written.clear()
        try:
            await self._snapshots.restore()
        except (OSError, PlancError) as error:
            self.idle = self._failure = f"the nodes' data could not be erased: {error}"
        else:
            self.effects.append(Effect(start, math.inf))
            self.run.note("the control lost-data has erased the data of all nodes")
        await asyncio.gather(*(node.start() for node in stopped))

    def observe(self, request: InterceptedRequest, reply: Reply) -> None:
        if _changes_state(request, reply):
            self._unsaved = True
        if request.payload is not None and request.verb not in READS:
            entry = (request.key, canonical(request.payload))
            self._erased.discard(entry)
            if succeeded(reply):
                self._written.add(entry)

    async def handle(self, request: InterceptedRequest) -> Reply:
        erased = self._erased
        reply = await super().handle(request)
        # A read that was sent before an erasure may also have been answered before it.
        if self.effects and erased is self._erased and _returned(request, reply, erased):
            self._failure = (
                "a value was still there after the nodes' data directories had been erased, so "
                "the system keeps its data elsewhere"
            )
        return reply

    def neutralized(self) -> str:
        return self._failure

    async def finish(self) -> None:
        self._snapshots.discard()


class NoRecovery(Defect):
    idle = "the fault at which it starts was not injected"

    async def fault_injected(self, fault: ActiveFault) -> None:
        if self.effects or len(injected_faults(self.run)) < self.settings.fault:
            return
        self.effects.append(Effect(self.now(), math.inf))
        for node in self.run.nodes():
            node.held_down = True
        await _kill_all(self.run)
        self.run.note("the control no-recovery has stopped all nodes permanently")


class BriefCrash(Defect):
    """Acts when an invariant ends, so that the statements before that run undisturbed."""

    idle = "no node was running when the invariant ended"

    async def invariant_observed(self, invariant: Invariant, *, last: bool) -> None:
        if last and (stopped := await _kill_all(self.run)):
            self.effects.append(Effect(self.now(), self.now()))
            self.run.note("the control brief-crash restarts all nodes")
            await asyncio.gather(*(node.start() for node in stopped))


class IsolatedReplicas(Defect):
    idle = "no write was acknowledged while the nodes were isolated, so they could not diverge"

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        super().__init__(settings, run)
        self._cuts: list[FaultHandle] = []
        self._writers: dict[tuple[str, Hashable], set[str | None]] = {}
        self._neutralized = ""

    async def nodes_ready(self, nodes: Sequence[ControlledNode]) -> None:
        world = self.run.world
        pairs = frozenset(
            (a.machine, b.machine) for a, b in permutations(nodes, 2) if a.cluster == b.cluster
        )
        if not isinstance(world, HasLinks) or "partition" not in world.capabilities:
            self.idle = f"the backend {world.name} cannot partition nodes on this host"
        elif pairs:
            self._cuts.append(await world.impair(pairs, CUT))
            self.run.note("the control isolated-replicas has cut the links between the nodes")

    def observe(self, request: InterceptedRequest, reply: Reply) -> None:
        if self._cuts and _changes_state(request, reply):
            self.effects.append(Effect(self.now(), math.inf))
        if request.payload is not None and request.verb not in READS:
            entry = (request.key, canonical(request.payload))
            self._writers.setdefault(entry, set()).add(
                reply.display_node if succeeded(reply) else None
            )
        for entry in _returned(request, reply, self._writers):
            writers = self._writers[entry]
            if None not in writers and reply.display_node not in writers:
                self._neutralized = (
                    "a write reached another node although the links were cut, so the nodes "
                    "share their data in another way"
                )

    async def finish(self) -> None:
        effects = [(await cut.heal()).effect for cut in self._cuts]
        if any(cut.evidence.hold is InjectionStatus.SKIPPED for cut in self._cuts):
            self._neutralized = "the links between the nodes could not be cut"
        elif effects and all(effect is not None and not effect.count for effect in effects):
            self._neutralized = "the nodes sent nothing to each other"

    def neutralized(self) -> str:
        return self._neutralized
