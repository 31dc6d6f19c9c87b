"""Search for keys that a fault may have made unreadable, in a store that still serves others."""

from collections import defaultdict
from collections.abc import Hashable, Sequence
from dataclasses import replace
from math import inf

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.clients.answers import Answer, answer_of
from planc_runtime.engine.evidence.key_reader import keyed_read
from planc_runtime.engine.recovery.suspects import LoadEnding, Suspect, is_served
from planc_runtime.engine.recovery.tolerance import FEWEST, Tolerance
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import REQUEST, kind_of, verb_of
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import KEY_MISSING
from planc_runtime.plan.declarations.entities import Workload

_FINAL = "final_read"


def damaged_keys(history: History, ending: LoadEnding) -> list[Suspect]:
    """Return the reads of each key whose last reads got an error, the latest key first."""
    workload = ending.workload
    if (read := keyed_read(workload.client)) is None:
        return []
    history, names = history.without_probes(), (read.name, _FINAL)
    late = (o for o in history if o.f in names and o.invoked >= ending.recent)
    if not any(_is_error(workload, o, read.name) for o in late):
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
    all_reads = [o for each in by_key.values() for o in each if o.f == read.name]
    usual = ending.tolerance_of(sorted(all_reads, key=lambda o: o.invoked))
    tolerance = usual if usual.errors else Tolerance(FEWEST)
    since_heal = (o for o in all_reads if o.invoked >= ending.recent and is_served(workload, o))
    serves_at = inf if usual.errors else min((o.invoked for o in since_heal), default=inf)
    damaged = []
    for operations in by_key.values():
        reads = [o for o in operations if o.f == read.name and o.invoked >= ending.recent]
        # An earlier error counts if it is unusual, and came when the store served other keys.
        decisive = [*reads[-1:], *(o for o in reads[-FEWEST:] if o.invoked > serves_at)]
        if not any(_is_error(workload, o) for o in decisive):
            continue
        # Some services answer an absent key with an error, with or without faults.
        if (reports_absence or _exists(operations)) and _was_usable(operations, ending):
            damaged.append(Suspect(workload, read.name, ending.nodes, reads, tolerance, True))
    return sorted(damaged, key=lambda each: -each.requests[-1].invoked)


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
