"""Registry of injected faults. Each block heals its own faults, and the scenario heals the rest."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Coroutine, Sequence
from dataclasses import dataclass, field
from typing import Any, TypeVar

from planc_runtime.errors import CannotRun, PlancError
from planc_runtime.faults.interfaces import FaultTarget, FaultTopology
from planc_runtime.faults.late_hosts import ExtendableHandle
from planc_runtime.history.verdict import FaultWindow
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.fault_evidence import InjectionStatus, sum_effects
from planc_runtime.interfaces.timed_fault_handle import TimedFaultHandle
from planc_runtime.plan.actions import Fault
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.results.summary import FaultSummary
from planc_vocabulary.faults import FAULTS

T = TypeVar("T")

HEALED_BY_START = frozenset({"crash", "stop", "restart", "lose_unsynced"})
"""The faults that end when the node runs again."""

INSTANT_FAULTS = frozenset(
    kind for kind, word in FAULTS.items() if not word.lasts and word.category != "link"
)
"""Actions that are over at once and leave no window of time behind."""


@dataclass(eq=False, slots=True)
class ActiveFault:
    """An injected fault with its record. It is active while `record.end` is None."""

    number: int
    kind: str
    record: FaultSummary
    patients: Sequence[FaultTarget] = ()
    leases: Sequence[FaultHandle] = ()
    statement: object = None
    """The statement that injected it. One statement may inject several faults."""
    since: float = 0.0
    """The time on the world's clock at which it was applied, from which its duration counts."""


@dataclass(slots=True)
class ActiveFaults:
    _topology: FaultTopology
    _line: Callable[[SourceLocation | None], PlanLine]
    _emit: Callable[..., None]
    all: list[ActiveFault] = field(default_factory=list)
    """Every fault of the scenario so far, including those that have been healed."""

    def enter(
        self,
        fault: Fault,
        patients: Sequence[FaultTarget],
        leases: Sequence[FaultHandle],
        since: float,
    ) -> ActiveFault:
        """Record a fault that has been applied to some nodes, with its evidence.

        Its start is the earliest time that a handle reports, or else `since`, when injection began.
        """
        held = [
            self._moment(lease.since)
            for lease in leases
            if isinstance(lease, TimedFaultHandle) and lease.since is not None
        ]
        record = FaultSummary(
            name=fault.describe(),
            kind=fault.kind,
            line=str(self._line(fault.location)),
            targets=[patient.name for patient in patients],
            start=min(held, default=since),
            hold=InjectionStatus.SKIPPED,
        )
        trouble = ActiveFault(self._next(), fault.kind, record, patients, leases, fault)
        trouble.since = min(held, default=self._topology.world.now())
        _update_evidence(trouble)
        return self._entered(trouble)

    def miss(self, fault: Fault, why: str) -> ActiveFault:
        """Record a fault that found no target."""
        now = self._topology.world.now()
        record = FaultSummary(
            name=fault.describe(),
            kind=fault.kind,
            line=str(self._line(fault.location)),
            start=now,
            end=now,
            hold=InjectionStatus.SKIPPED,
            proof=why,
        )
        return self._entered(ActiveFault(self._next(), fault.kind, record, statement=fault))

    async def heal(self, trouble: ActiveFault) -> None:
        """Heal all handles of a fault, even if one fails. A second call does nothing.

        Healing completes even if the caller is cancelled.
        """
        if trouble.record.end is None:
            trouble.record.end = self._topology.world.now()
            await uninterruptible(self._mend(trouble))

    async def _mend(self, trouble: ActiveFault) -> None:
        proofs, holds, effects, ends = [], [], [], []
        failure = None
        for lease in trouble.leases:
            try:
                evidence = await lease.heal()
                proofs.append(evidence.proof)
                holds.append(evidence.hold)
                effects.append(evidence.effect or lease.evidence.effect)
            except PlancError as trouble_again:
                failure = failure or trouble_again
                proofs.append(trouble_again.message)
            ends.append(self._end_of(lease))
        for patient in trouble.patients:
            patient.forget()
        trouble.record.end = max(ends, default=self._topology.world.now())
        trouble.record.healed = "; ".join(dict.fromkeys(proofs))
        _update_evidence(trouble)
        if (effect := sum_effects(effects)) is not None:
            trouble.record.met, trouble.record.effect = effect.count, effect.told
        if trouble.record.hold is InjectionStatus.INSTALLED and set(holds) == {
            InjectionStatus.INDETERMINATE
        }:
            # Some faults can be verified only after they have ended.
            trouble.record.hold = InjectionStatus.INDETERMINATE
            trouble.record.proof = trouble.record.healed
        self._tell(trouble, "end", trouble.record.healed)
        if failure is not None:
            raise CannotRun(f"could not heal `{trouble.record.name}`: {failure.message}")

    async def heal_where(self, wanted: Callable[[ActiveFault], bool]) -> None:
        """Heal the active faults that match a predicate, newest first."""
        failures = []
        for trouble in reversed([t for t in self.all if t.record.end is None]):
            if wanted(trouble):
                try:
                    await self.heal(trouble)
                except PlancError as failure:
                    failures.append(failure)
        if failures:
            raise failures[0]

    async def reach(self) -> None:
        """Extend the active link faults to client hosts that have appeared since their
        injection.
        """
        hosts = self._topology.client_hosts()
        for trouble in [t for t in self.all if t.record.end is None]:
            for lease in trouble.leases:
                if isinstance(lease, ExtendableHandle) and lease.misses(hosts):
                    await uninterruptible(self._reach(trouble, lease, hosts))

    async def _reach(
        self, trouble: ActiveFault, lease: ExtendableHandle, hosts: Sequence[str]
    ) -> None:
        if (found := await lease.reach(hosts)) is not None:
            _update_evidence(trouble)
            self._tell(trouble, "reach", found.proof)

    async def heal_all(self) -> None:
        await self.heal_where(lambda _: True)

    async def heal_of(self, patients: Collection[FaultTarget], kinds: Collection[str] = ()) -> None:
        """Heal the active faults of some nodes, optionally only those of some kinds."""
        await self.heal_where(
            lambda trouble: (
                (not kinds or trouble.kind in kinds)
                and any(patient in patients for patient in trouble.patients)
            )
        )

    def _entered(self, trouble: ActiveFault) -> ActiveFault:
        self.all.append(trouble)
        self._tell(trouble, "start", trouble.record.proof)
        return trouble

    def _tell(self, trouble: ActiveFault, phase: str, proof: str) -> None:
        self._emit(
            "fault",
            id=f"f{trouble.number}",
            name=trouble.record.name,
            trouble=trouble.kind,
            line=trouble.record.line,
            phase=phase,
            targets=trouble.record.targets,
            hold=trouble.record.hold.value,
            proof=proof,
        )

    def _next(self) -> int:
        return len(self.all) + 1

    def _end_of(self, lease: FaultHandle) -> float:
        """Return the time at which a handle was healed, preferring the time that it reports
        itself.
        """
        if isinstance(lease, TimedFaultHandle) and lease.until is not None:
            return self._moment(lease.until)
        return self._topology.world.now()

    def _moment(self, at: float) -> float:
        """Convert a time from the event loop's clock to the world's."""
        return self._topology.world.now() - (asyncio.get_running_loop().time() - at)

    def windows(self) -> list[FaultWindow]:
        """Return the troubles that took hold, as spans of time."""
        return [
            FaultWindow(
                trouble.record.name,
                trouble.record.start,
                trouble.record.end,
                tuple(trouble.record.targets),
                trouble.record.line,
            )
            for trouble in self.all
            if trouble.record.hold is not InjectionStatus.SKIPPED
            and trouble.kind not in INSTANT_FAULTS
        ]


def _update_evidence(trouble: ActiveFault) -> None:
    """Update a fault's record from its handles, whose evidence may arrive late."""
    found = [lease.evidence for lease in trouble.leases]
    trouble.record.hold = weakest([evidence.hold for evidence in found])
    trouble.record.proof = "; ".join(dict.fromkeys(evidence.proof for evidence in found))


def weakest(holds: Collection[InjectionStatus]) -> InjectionStatus:
    """Return the status of a fault as a whole: installed if any of its handles is."""
    if InjectionStatus.INSTALLED in holds:
        return InjectionStatus.INSTALLED
    return (
        InjectionStatus.INDETERMINATE
        if InjectionStatus.INDETERMINATE in holds
        else InjectionStatus.SKIPPED
    )


async def uninterruptible(work: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine to completion, and defer any cancellation until it has finished."""
    task = asyncio.ensure_future(work)
    try:
        return await asyncio.shield(task)
    except asyncio.CancelledError:
        await asyncio.wait([task])
        raise
