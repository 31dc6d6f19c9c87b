"""Search for keys that a fault may have made unreadable, in a store that still serves others."""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import replace
from math import inf

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.clients.answers import Answer, answer_of
from planc_runtime.engine.loads.key_reservation_policy import keyed_read
from planc_runtime.engine.recovery.suspects import LoadEnding, Suspect, is_served
from planc_runtime.engine.recovery.tolerance import FEWEST, MOST, Tolerance
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import REQUEST, kind_of, verb_of
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import KEY_MISSING, ReplyClass
from planc_runtime.plan.declarations.entities import Workload

_FINAL = "final_read"
_Reads = Sequence[Operation]
"""Those of one key."""


def damaged_keys(history: History, ending: LoadEnding) -> list[Suspect]:
    """Return the reads of each key whose last reads have failed, the latest key first.

    Each node that must serve reads by itself must serve those of every key.
    """
    workload = ending.workload
    if (read := keyed_read(workload.client)) is None:
        return []
    history, names = history.without_probes(), (read.name, _FINAL)
    late = (o for o in history if o.f in names and o.invoked >= ending.recent)
    if not any(_is_error(workload, o, read.name) or _has_timed_out(o) for o in late):
        return []
    by_key: dict[Hashable, list[Operation]] = defaultdict(list)
    for each in history.of_workload(workload.name):
        if each.args and kind_of(each) != REQUEST and each.cluster == workload.on.name:
            by_key[canonical(each.key)].append(
                replace(each, f=read.name) if each.f == _FINAL else each
            )
    reports_absence = any(
        o.f == read.name and _found_nothing(o) for e in by_key.values() for o in e
    )
    # Some services answer an absent key with an error, with or without faults.
    usable = [
        [o for o in each if o.f == read.name]
        for each in by_key.values()
        if (reports_absence or _exists(each)) and _was_usable(each, ending)
    ]
    all_reads = [o for each in by_key.values() for o in each if o.f == read.name]
    all_reads.sort(key=lambda o: o.invoked)
    whole = Suspect(workload, read.name, ending.nodes, all_reads, ending.tolerance_of(all_reads))
    damaged = [*_damaged(whole, usable, ending.recent)]
    for node in ending.by_node(whole):
        damaged += _damaged_on_node(node, usable, ending)
    return _latest_first(damaged)


def _damaged_on_node(node: Suspect, keys: Sequence[_Reads], ending: LoadEnding) -> list[Suspect]:
    """Return the keys that one node cannot read, although it has served others since the heal."""
    if _first_service(node, ending.recent) == inf:
        return []
    own = [[o for o in each if node.nodes[0].received(o)] for each in keys]
    if node.tolerance.errors:
        # A node may hold only some of the keys.
        first = ending.healing.first_fault
        own = [each for each in own if any(o.served and o.invoked < first for o in each)]
    # A node that was slow to start may have failed a read of thousands of keys.
    return _latest_first(_damaged(node, own, ending.recent))[:MOST]


def _latest_first(keys: Iterable[Suspect]) -> list[Suspect]:
    return sorted(keys, key=lambda each: -each.requests[-1].invoked)


def _damaged(reads: Suspect, keys: Sequence[_Reads], since: float) -> Iterator[Suspect]:
    """Yield the part of some reads for each key whose last reads since a time have failed."""
    usual = reads.tolerance
    tolerance = usual if usual.errors else Tolerance(FEWEST)
    serves_at = inf if usual.errors else _first_service(reads, since)
    for of_key in keys:
        late = [o for o in of_key if o.invoked >= since]
        # An earlier error counts if it is unusual, and came when the store served other keys.
        decisive = [*late[-1:], *(o for o in late[-FEWEST:] if o.invoked > serves_at)]
        # Until the store serves other keys, a timeout says nothing about this one.
        hangs = any(_has_timed_out(o) and o.invoked > serves_at for o in decisive)
        if hangs or any(_is_error(reads.workload, o) for o in decisive):
            yield replace(reads, requests=late, tolerance=tolerance, is_of_key=True)


def _first_service(reads: Suspect, since: float) -> float:
    served = (o for o in reads.requests if o.invoked >= since and is_served(reads.workload, o))
    return min((o.invoked for o in served), default=inf)


def _has_timed_out(request: Operation) -> bool:
    return request.reply_class is ReplyClass.TIMEOUT


def _is_error(workload: Workload, request: Operation, name: str = "") -> bool:
    return answer_of(workload.client, name or request.f, request.reply_class) is Answer.ERROR


def _found_nothing(read: Operation) -> bool:
    return read.reply_class in KEY_MISSING or (read.outcome is Outcome.OK and read.value is None)


def _exists(operations: Sequence[Operation]) -> bool:
    is_known = any(o.outcome is Outcome.OK for o in operations)
    return is_known and all(verb_of(o) != "delete" for o in operations)


def _was_usable(operations: Sequence[Operation], ending: LoadEnding) -> bool:
    """Return whether a key was in use before the heal, and worked just before the faults."""
    first, healed = ending.healing.first_fault, ending.healing.healed_at
    before = [o for o in operations if o.completed is not None and o.completed < first]
    last_of_each = {o.f: o for o in before}.values()
    in_use = any(o.invoked < healed and o.outcome is not Outcome.FAIL for o in operations)
    return in_use and not any(_is_error(ending.workload, o) for o in last_of_each)
