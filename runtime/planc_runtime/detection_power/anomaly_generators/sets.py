"""Generators that inject set and list anomalies into a history: reads that miss an added element.

Each checked history concerns a single element. A valid history stays valid when all other elements
are removed from its writes and reads.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.container_models import elements
from planc_runtime.checkers.realtime_order import invocation, precedes
from planc_runtime.detection_power.anomaly_types import InjectedAnomaly, RecordedRun
from planc_runtime.detection_power.history_sampling import group_by, name_of, round_robin, shuffled
from planc_runtime.history import Operation, Outcome
from planc_runtime.history.operation import READS

ADDS = frozenset({"add", "append"})
_CHANGES = ADDS | {"remove"}


def missing_elements(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a read or a contains miss an element that was acknowledged before it."""
    return _missing(recorded, READS | {"contains"})


def missing_at_the_end(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a final read miss an acknowledged element."""
    return _missing(recorded, frozenset({"final_read"}))


def missing_in_last_reads(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a final read miss an element or, without final reads, the last read of each set."""
    if any(o.f == "final_read" for o in recorded.operations):
        return missing_at_the_end(recorded)
    return _missing(recorded, frozenset({"read"}), only_last=True)


def _missing(
    recorded: RecordedRun, names: frozenset[str], *, only_last: bool = False
) -> Iterator[InjectedAnomaly]:
    relevant = [o for o in recorded.operations if o.f in _CHANGES or o.f in names]
    if not any(o.f in ADDS for o in relevant):
        return iter(())

    def of(operations: Sequence[Operation]) -> Iterator[InjectedAnomaly]:
        changes = group_by((o for o in operations if o.f in _CHANGES and o.args), _element)
        reads = [o for o in operations if o.f in names and o.outcome is Outcome.OK]
        if only_last:
            reads = sorted(reads, key=invocation)[-1:]
        for read in shuffled(reads, recorded.rng):
            held = {_element(read)} if read.f == "contains" else elements(canonical(read.value))
            held = {e for e in held if any(map(recorded.was_exposed, changes.get(e, ())))}
            for element in recorded.rng.sample(
                sorted(held, key=repr), min(len(held), _MAX_PER_READ)
            ):
                if _must_be_present(changes.get(element, ()), read):
                    yield InjectedAnomaly("missing elements", [*changes[element], _without(read)])

    return round_robin(map(of, shuffled(list(group_by(relevant, name_of).values()), recorded.rng)))


_MAX_PER_READ = 3
"""The maximum number of anomalies per read."""


def _element(operation: Operation) -> Any:
    return canonical(operation.args[-1])


def _must_be_present(changes: Sequence[Operation], read: Operation) -> bool:
    """Return whether an add was acknowledged before a read and no remove can have followed it."""
    removes = [o for o in changes if o.f == "remove" and o.outcome is not Outcome.FAIL]
    return any(
        add.f in ADDS and precedes(add, read) and all(precedes(remove, add) for remove in removes)
        for add in changes
    )


def _without(read: Operation) -> Operation:
    return replace(read, value=False if read.f == "contains" else [])
