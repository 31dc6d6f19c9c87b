"""Registry that tracks the injected faults and heals them when their block or scenario ends."""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Sequence
from contextlib import AbstractContextManager, nullcontext
from contextvars import ContextVar
from dataclasses import dataclass, field, replace

from planc_runtime.backend_support.fault_handles import PendingHandle
from planc_runtime.errors import CannotRun, PlancError
from planc_runtime.faults.armed_faults import ArmedFaults
from planc_runtime.faults.fault_division import Divide
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.faults.interfaces import Deadline, FaultTopology
from planc_runtime.faults.uninterruptible import uninterruptible as uninterruptible
from planc_runtime.history.verdict import FaultWindow
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.fault_evidence import (
    BYPASSED,
    InjectionStatus,
    sum_effects,
)
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.plan.statements.fault_formatting import applied_text
from planc_runtime.results.fault_summary import FaultSummary
from planc_vocabulary.faults import (
    FAULTS,
    HEALED_BY_START,
    HEALING_FAULTS,
    INTERRUPTING,
    KILLING_FAULTS,
    RANDOM_FAULTS,
    STARTING_FAULTS,
    VERSION_CHANGES,
)
lazy from planc_runtime.faults.link_faults_for_new_clients import ExtendableHandle
lazy from planc_runtime.interfaces.timed_fault_handle import TimedFaultHandle

_KIND_KEY = "trouble"
"""The stored key for the kind of a fault in its events."""
_HEAD_START = 0.03
"""Seconds in which requests reach a paused node, so that it finds them together with the news."""

INSTANT_FAULTS = frozenset(
    kind
    for kind, definition in FAULTS.items()
    if not definition.lasts and definition.category != "link" and kind not in INTERRUPTING
)
"""Faults that end immediately and therefore have no time window."""
_RESTARTING = HEALED_BY_START | KILLING_FAULTS
DECLARED_FAULT: ContextVar[tuple[str, int] | None] = ContextVar("planc_fault", default=None)
"""The innermost `fault` block that is running, and the number of faults before it."""
DEADLINES: ContextVar[tuple[Deadline, ...]] = ContextVar("planc_deadlines", default=())
"""The `within` blocks around the statement that is running."""


@dataclass(eq=False, slots=True)
class ActiveFault:
    """An injected fault with its record. It is active while `record.end` is None."""

    number: int
    kind: str
    record: FaultSummary
    nodes: Sequence[FaultTarget] = ()
    handles: Sequence[FaultHandle] = ()
    statement: object = None
    """The statement that injected it. One statement may inject several faults."""
    since: float = 0.0
    """The time on the world's clock at which it was applied, from which its duration counts."""
    is_at_step: bool = False
    """Whether it was injected while a node was held at an I/O step."""
    divide: Divide | None = None
    """Divides its handles between its nodes. Without it, the fault ends only as a whole."""
    cause: ActiveFault | None = None
    """For a crash that no statement has injected, the fault to which the node responded so."""
    is_permanent: bool = False
    """Whether it was injected `for good`."""
    sides: Sequence[Sequence[FaultTarget]] = ()
    """All nodes that its statement has named, such as both sides of a partition."""
    part_of: tuple[str, int] | None = field(default_factory=DECLARED_FAULT.get)

    @property
    def is_disturbance(self) -> bool:
        """Whether it was applied, and is not a statement that ends another fault."""
        is_applied = self.record.hold is not InjectionStatus.SKIPPED
        return is_applied and self.kind not in HEALING_FAULTS

    @property
    def started_nodes(self) -> Sequence[FaultTarget]:
        """The nodes that it has started, which all faults but `start` do when they are healed."""
        has_ended = self.record.end is not None and self.record.hold is not InjectionStatus.SKIPPED
        return self.nodes if has_ended and self.kind in STARTING_FAULTS else ()

    @property
    def window(self) -> FaultWindow | None:
        """Its time window, unless it was skipped or takes no time."""
        record = self.record
        if record.hold is InjectionStatus.SKIPPED or self.kind in INSTANT_FAULTS:
            return None
        return FaultWindow(
            record.name,
            record.start,
            record.end,
            tuple(record.targets),
            record.line,
            tuple(dict.fromkeys(node.cluster for node in self.nodes if node.cluster)),
            self.kind in _RESTARTING and self.cause is None,
            not (self.kind in RANDOM_FAULTS or all(node.is_mock for node in self.nodes)),
        )


@dataclass(slots=True)
class ActiveFaults:
    _topology: FaultTopology
    _line: Callable[[SourceLocation | None], PlanLine]
    _emit: Callable[..., None]
    all: list[ActiveFault] = field(default_factory=list)
    """Every fault of the scenario so far, including those that have been healed."""
    armed: ArmedFaults = field(init=False)
    """The faults that wait for a step."""
    admitting: Callable[[Fault], AbstractContextManager[object]] = nullcontext
    """Encloses each injection, and may refuse it."""
    before_disturbance: Callable[[], None] = lambda: None
    """Notes the state of the nodes that a fault is about to change."""
    before_healing: Callable[[], None] = lambda: None
    """Enters the crashes that faults have caused, if no poll has seen them yet."""
    before_ending_statement: list[Callable[[], Awaitable[None]]] = field(default_factory=list)
    """These may delay a `heal`, `start` or `resume` until the active faults have been judged."""
    listeners: list[Callable[[ActiveFault], bool]] = field(default_factory=list)
    """These hear of each fault that begins or ends, and return whether they now ask its nodes."""
    deadlines: list[Deadline] = field(default_factory=list)
    """All running `within` blocks. The lines of any of them may cause an I/O step."""

    def __post_init__(self) -> None:
        self.armed = ArmedFaults(self._topology, self.miss)

    def enter(
        self,
        fault: Fault,
        nodes: Sequence[FaultTarget],
        handles: Sequence[FaultHandle],
        since: float,
        divide: Divide | None = None,
    ) -> ActiveFault:
        """Record a fault that has been applied to some nodes, with its evidence.

        Its start is the earliest time that a handle reports, or else `since`, when injection began.
        """
        starts = [
            self._to_world_time(handle.since)
            for handle in handles
            if isinstance(handle, TimedFaultHandle) and handle.since is not None
        ]
        record = FaultSummary(
            name=fault.describe(),
            kind=fault.kind,
            line=str(self._line(fault.location)),
            targets=[node.display_name for node in nodes],
            start=min(starts, default=since),
            hold=InjectionStatus.SKIPPED,
            incident=DECLARED_FAULT.get(),
        )
        if fault.kind in VERSION_CHANGES:
            record.applied = applied_text(fault, [record.targets], fault.params)
        injected = ActiveFault(self._next_number(), fault.kind, record, nodes, handles, fault)
        injected.since = min(starts, default=self._topology.world.now())
        injected.divide = divide
        injected.is_at_step = fault.trigger is not None
        _update_evidence(injected)
        return self._register(injected)

    async def enter_while_applying(
        self,
        fault: Fault,
        nodes: Sequence[FaultTarget],
        applying: Awaitable[Sequence[FaultHandle]],
        since: float,
        divide: Divide | None = None,
    ) -> ActiveFault:
        """Record a fault that takes effect long before it is verified, and wait for its evidence.

        Healing it in the meantime also waits until it has been applied.
        """
        pending = PendingHandle(asyncio.ensure_future(applying))
        injected = self.enter(fault, nodes, [pending], since, divide)
        try:
            await _await_handles(injected)
        except Exception:
            await self.heal(injected)
            raise
        injected.since = self._topology.world.now()
        _update_evidence(injected)
        return injected

    def enter_crash(self, cause: ActiveFault, node: FaultTarget, handle: FaultHandle) -> None:
        """Record a node's exit in response to a fault as a crash, which heals like any other."""
        now = self._topology.world.now()
        record = FaultSummary(
            name=cause.record.name,
            kind="crash",
            line=cause.record.line,
            targets=[node.display_name],
            start=cause.record.start,
            hold=handle.evidence.hold,
            proof=handle.evidence.proof,
            applied=f"the resulting exit of {node.display_name}",
            incident=cause.part_of,
        )
        number, statement = self._next_number(), cause.statement
        self._register(
            ActiveFault(number, record.kind, record, [node], [handle], statement, now, cause=cause)
        )

    def last_incident(self) -> str:
        """Name the `fault` block of the last fault and its first target, if it has such a block."""
        faults = [each for each in self.all if each.is_disturbance]
        if not faults or (block := faults[-1].part_of) is None:
            return ""
        first = next(each for each in faults if each.part_of == block)
        return f"`{block[0]}` of {', '.join(first.record.targets)}"

    def at_steps(self) -> list[float]:
        """Return the times of the faults that were injected at I/O steps."""
        return [each.record.start for each in self.all if each.is_at_step]

    def miss(self, fault: Fault, why: str, since: float | None = None) -> ActiveFault:
        """Record a fault that found no target, or that has waited in vain since some time."""
        now = self._topology.world.now()
        record = FaultSummary(
            name=fault.describe(),
            kind=fault.kind,
            line=str(self._line(fault.location)),
            start=now if since is None else since,
            end=now,
            hold=InjectionStatus.SKIPPED,
            proof=why,
        )
        return self._register(ActiveFault(self._next_number(), fault.kind, record, statement=fault))

    async def heal(self, injected: ActiveFault) -> None:
        """Heal all handles of a fault, even if one fails. A second call does nothing.

        Healing completes even if the caller is cancelled.
        """
        if injected.record.end is None:
            injected.record.end = self._topology.world.now()
            await uninterruptible(self._heal_handles(injected))

    async def _heal_handles(self, injected: ActiveFault) -> None:
        proofs, statuses, effects, ends = [], [], [], []
        failure, is_bypassed = None, False
        if injected.kind == "pause" and self._announce(injected):
            await asyncio.sleep(_HEAD_START)
        for handle in injected.handles:
            try:
                evidence = await handle.heal()
                proofs.append(evidence.proof)
                statuses.append(evidence.hold)
                is_bypassed = is_bypassed or BYPASSED in evidence.data
                effects.append(evidence.effect or handle.evidence.effect)
            except PlancError as error:
                failure = failure or error
                proofs.append(error.message)
            ends.append(self._end_of(handle))
        self._announce(injected)
        for node in injected.nodes:
            node.forget()
        injected.record.end = max(ends, default=self._topology.world.now())
        injected.record.healed = "; ".join(dict.fromkeys(proofs))
        _update_evidence(injected)
        if (effect := sum_effects(effects)) is not None:
            injected.record.met, injected.record.effect = effect.count, effect.summary
            injected.record.shortfall = effect.shortfall
        is_unconfirmed = is_bypassed or set(statuses) == {InjectionStatus.INDETERMINATE}
        if injected.record.hold is InjectionStatus.INSTALLED and is_unconfirmed:
            # Some faults can be verified only after they have ended.
            injected.record.hold = InjectionStatus.INDETERMINATE
            injected.record.proof = injected.record.healed
        self._emit_phase(injected, "end", injected.record.healed)
        for deadline in self.deadlines if injected.is_at_step else DEADLINES.get():
            deadline.note_start(injected.started_nodes)
        if failure is not None:
            raise CannotRun(f"could not heal `{injected.record.name}`: {failure.message}")

    async def heal_where(self, wanted: Callable[[ActiveFault], bool]) -> None:
        """Heal the active faults that match a predicate, newest first."""
        self.before_healing()
        failures = []
        for injected in reversed([t for t in self.all if t.record.end is None]):
            if wanted(injected):
                try:
                    await self.heal(injected)
                except PlancError as failure:
                    failures.append(failure)
        if failures:
            raise failures[0]

    async def extend_to_new_hosts(self) -> None:
        """Extend the active link faults to client hosts that have appeared since their
        injection.
        """
        hosts = self._topology.client_hosts()
        for injected in [t for t in self.all if t.record.end is None]:
            for handle in injected.handles:
                if isinstance(handle, ExtendableHandle) and handle.misses(hosts):
                    await uninterruptible(self._extend(injected, handle, hosts))

    async def _extend(
        self, injected: ActiveFault, handle: ExtendableHandle, hosts: Sequence[str]
    ) -> None:
        if (found := await handle.extend(hosts)) is not None:
            _update_evidence(injected)
            self._emit_phase(injected, "reach", found.proof)

    async def heal_all(self) -> None:
        try:
            await self.armed.disarm(self.armed.all)
        finally:
            await self.heal_where(lambda _: True)

    async def heal_at_once(self) -> None:
        """Heal all faults concurrently. Only those that restart the same nodes take turns."""
        await self.armed.disarm(self.armed.all)
        self.before_healing()
        groups: dict[object, list[ActiveFault]] = {}
        for each in self.all:
            key = frozenset(each.nodes) if each.kind in HEALED_BY_START else each
            groups.setdefault(key, []).append(each)
        work = (self.heal_where(group.__contains__) for group in groups.values())
        for result in await asyncio.gather(*work, return_exceptions=True):
            if isinstance(result, BaseException):
                raise result

    async def heal_of(self, nodes: Collection[FaultTarget], kinds: Collection[str] = ()) -> None:
        """Heal the active faults of some nodes, optionally only those of some kinds.

        A fault that can be divided stays active on its other nodes.
        """
        self.before_healing()
        wanted = [
            each
            for each in self.all
            if each.record.end is None and (not kinds or each.kind in kinds)
            if any(node in nodes for node in each.nodes)
        ]
        if any(each.divide and {*each.nodes} - {*nodes} for each in wanted):
            # No block owns a part that has been split off, so nothing else would heal it.
            await uninterruptible(self._heal_parts(wanted, nodes))
        else:
            await self.heal_where(wanted.__contains__)

    async def _heal_parts(
        self, faults: Sequence[ActiveFault], nodes: Collection[FaultTarget]
    ) -> None:
        parts = []
        try:
            for each in faults:
                await _await_handles(each)
                parts.append(self._split_off(each, nodes))
                # The other nodes must not be free of the fault for a moment.
                await _await_handles(each)
        finally:
            await self.heal_where(parts.__contains__)

    def _split_off(self, whole: ActiveFault, nodes: Collection[FaultTarget]) -> ActiveFault | None:
        """Return the part of a fault that ends with some nodes, if there is one.

        A part gets its own record, so that each node's window is true. `whole` keeps the other
        nodes, because its block and its duration refer to it.
        """
        leaving = [node for node in whole.nodes if node in nodes]
        staying = [node for node in whole.nodes if node not in nodes]
        if not leaving or whole.record.end is not None:
            return None
        if not staying or whole.divide is None or _are_skipped(whole.handles):
            return whole
        ending, remaining = whole.divide(whole.nodes, whole.handles, staying)
        # A record of only those nodes that the fault has missed would count as a missed fault.
        if _are_skipped(remaining):
            return whole
        if _are_skipped(ending):
            return None
        part = replace(whole, record=whole.record.model_copy(), nodes=leaving, handles=ending)
        whole.nodes, whole.handles = staying, remaining
        for each in (part, whole):
            each.record.targets = [node.display_name for node in each.nodes]
            _update_evidence(each)
        self.all.insert(self.all.index(whole), part)
        return part

    def _register(self, injected: ActiveFault) -> ActiveFault:
        self.all.append(injected)
        self._emit_phase(injected, "start", injected.record.proof)
        self._announce(injected)
        return injected

    def _announce(self, injected: ActiveFault) -> bool:
        answers = [listener(injected) for listener in self.listeners]
        return any(answers)

    def _emit_phase(self, injected: ActiveFault, phase: str, proof: str) -> None:
        self._emit(
            "fault",
            id=f"f{injected.number}",
            name=injected.record.name,
            **{_KIND_KEY: injected.kind},
            line=injected.record.line,
            phase=phase,
            targets=injected.record.targets,
            hold=injected.record.hold.value,
            proof=proof,
        )

    def _next_number(self) -> int:
        return len(self.all) + 1

    def _end_of(self, handle: FaultHandle) -> float:
        """Return the time at which a handle was healed, preferring the time that it reports
        itself.
        """
        if isinstance(handle, TimedFaultHandle) and handle.until is not None:
            return self._to_world_time(handle.until)
        return self._topology.world.now()

    def _to_world_time(self, at: float) -> float:
        """Convert a time from the event loop's clock to the world's."""
        return self._topology.world.now() - (asyncio.get_running_loop().time() - at)

    def windows(self) -> list[FaultWindow]:
        """Return the time windows of the faults that were applied."""
        return [window for each in self.all if (window := each.window)]


async def _await_handles(injected: ActiveFault) -> None:
    """Wait until a fault that is being applied has its handles."""
    while injected.handles and isinstance(pending := injected.handles[0], PendingHandle):
        handles = await pending.applying
        if injected.handles[0] is pending:
            injected.handles = handles
            _update_evidence(injected)


def _are_skipped(handles: Sequence[FaultHandle]) -> bool:
    return all(handle.evidence.hold is InjectionStatus.SKIPPED for handle in handles)


def _update_evidence(injected: ActiveFault) -> None:
    """Update a fault's record from its handles, whose evidence may arrive late."""
    found = [handle.evidence for handle in injected.handles]
    injected.record.hold = weakest([evidence.hold for evidence in found])
    injected.record.proof = "; ".join(dict.fromkeys(evidence.proof for evidence in found))
    # A backend knows a node only by its host.
    names = {node.machine: node.display_name for node in injected.nodes}
    injected.record.rolled_back = [
        replace(each, node=names.get(each.node, each.node))
        for evidence in found
        for each in evidence.rolled_back
    ]
    hit = {each.node for each in injected.record.rolled_back}
    unflushed = (e.cluster for e in injected.nodes if e.display_name in hit and not e.was_flushed)
    injected.record.unflushed_clusters = list(dict.fromkeys(unflushed))
    injected.record.spared = list(dict.fromkeys(e for evidence in found for e in evidence.spared))


def weakest(statuses: Collection[InjectionStatus]) -> InjectionStatus:
    """Return the status of a fault as a whole: installed if any of its handles is."""
    if InjectionStatus.INSTALLED in statuses:
        return InjectionStatus.INSTALLED
    return (
        InjectionStatus.INDETERMINATE
        if InjectionStatus.INDETERMINATE in statuses
        else InjectionStatus.SKIPPED
    )
