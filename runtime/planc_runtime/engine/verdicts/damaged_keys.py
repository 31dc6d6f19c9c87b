"""Search for keys that a fault may have made unreadable, in a store that still serves others."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Sequence
from dataclasses import replace

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.loads.key_reservation_policy import operation_of
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import REQUEST, kind_of, verb_of
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import KEY_MISSING, ReplyClass
from planc_runtime.plan.entities import Workload


def reads_of_damaged_keys(
    history: History, workload: Workload, first_fault: float, healed: float
) -> list[list[Operation]]:
    """Return the reads of each key whose last read got a server error, the latest key first."""
    read = operation_of(workload.client, "read")
    if read is None or len(read.parameters) != 1:
        return []
    names = (read.name, "final_read")
    if not any(o.f in names and o.invoked >= healed and _is_error(o) for o in history):
        return []
    by_key: dict[Hashable, list[Operation]] = defaultdict(list)
    reports_absence = False
    for each in history.of_workload(workload.name):
        if each.args and kind_of(each) != REQUEST:
            by_key[canonical(each.key)].append(each)
            reports_absence |= each.f in names and _found_nothing(each)
    damaged = []
    for operations in by_key.values():
        reads = [o for o in operations if o.f in names]
        is_unreadable = bool(reads) and reads[-1].invoked >= healed and _is_error(reads[-1])
        # Some services answer an absent key with a server error, with or without faults.
        must_answer = reports_absence or _exists(operations)
        if is_unreadable and must_answer and _was_usable(operations, first_fault, healed):
            damaged.append([replace(o, f=read.name) for o in reads])
    return sorted(damaged, key=lambda reads: -reads[-1].invoked)


def _is_error(operation: Operation) -> bool:
    return operation.reply_class in (ReplyClass.ERROR, ReplyClass.CONNECTION_LOST)


def _found_nothing(read: Operation) -> bool:
    return read.reply_class in KEY_MISSING or (read.outcome is Outcome.OK and read.value is None)


def _exists(operations: Sequence[Operation]) -> bool:
    is_known = any(o.outcome is Outcome.OK for o in operations)
    return is_known and all(verb_of(o) != "delete" for o in operations)


def _was_usable(operations: Sequence[Operation], first_fault: float, healed: float) -> bool:
    """Return whether a key was in use before the heal, and had no error just before the faults."""
    before = [o for o in operations if o.completed is not None and o.completed < first_fault]
    last_of_each = {o.f: o for o in before}.values()
    in_use = any(o.invoked < healed and o.outcome is not Outcome.FAIL for o in operations)
    return in_use and not any(map(_is_error, last_of_each))
