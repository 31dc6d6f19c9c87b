"""Count of the conflicting operations that overlapped in time, without which no race can show."""

from collections.abc import Hashable, Iterable, Sequence
from typing import NamedTuple

from planc_runtime.checkers.realtime_order import BEGINNING, Moment, invocation
from planc_runtime.engine.record.facts import WorkloadFacts
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import REQUEST, is_stream_event, kind_of
from planc_runtime.interfaces.reply_class import UNANSWERED
from planc_vocabulary.operation_semantics import Meaning
from planc_vocabulary.operation_verbs import READING_VERBS

ENOUGH = 10_000
"""The count at which the search stops, so that a long history costs no more than a short one."""
_ANY, _ALL = sentinel("_ANY"), sentinel("_ALL")
"""Stand for an operation on some key, and for one without a key, which may touch all of them."""


class Overlaps(NamedTuple):
    on_one_key: int
    without_key: int
    """One of the two operations had no key, so they may or may not have shared data."""


def count_overlaps(history: Iterable[Operation], workloads: Sequence[WorkloadFacts]) -> Overlaps:
    """Count the answered operations that began while a conflicting one was in flight."""
    loads = {each.name: each for each in workloads}
    used: dict[Hashable, Moment] = {}
    changed: dict[Hashable, Moment] = {}
    count = on_one_key = 0
    for o in history:
        load = loads.get(o.workload)
        if load is None or o.completed is None or o.reply_class in UNANSWERED:
            continue
        if (
            kind_of(o) == REQUEST
            or is_stream_event(o)
            or (meaning := load.client.operations.get(o.f)) is None
        ):
            continue
        began, ended = invocation(o), (o.completed, o.ended)
        accesses, prefix = _accesses(o, meaning), load.key_name
        met = {
            other
            for key, writes in accesses
            for other in ((_ANY,) if key is _ALL else (key, _ALL))
            if (used if writes else changed).get((prefix, other), BEGINNING) > began
        }
        count += bool(met)
        on_one_key += not met <= {_ANY, _ALL}
        if count >= ENOUGH:
            break
        for key, writes in accesses:
            for latest in (used, changed) if writes else (used,):
                for place in ((prefix, key), (prefix, _ANY)):
                    latest[place] = max(ended, latest.get(place, BEGINNING))
    return Overlaps(on_one_key, count - on_one_key)


def _accesses(operation: Operation, meaning: Meaning) -> list[tuple[Hashable, bool]]:
    """Return the keys of a generated operation, each with whether it may be changed."""
    if meaning.verb == "txn":
        return [(key, step != "r") for step, key, _ in operation.args[0]]
    writes = meaning.verb not in READING_VERBS
    pairs = zip(meaning.roles, operation.args, strict=False)
    keys = [arg for role, arg in pairs if role in ("key", "part", "target")]
    return [(key, writes) for key in keys or [_ALL]]
