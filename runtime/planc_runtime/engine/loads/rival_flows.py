"""The flows whose `expect` a stress run cannot judge, because it gave their key to a rival.

A flow that stores a value of its own under a key may expect to read that value back.
"""

from collections import defaultdict
from collections.abc import Hashable, Sequence
from math import inf

from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import FLOW, REQUEST, is_stream_event, kind_of
from planc_runtime.history.windows import SETTLE
from planc_runtime.interfaces.reply_class import UNANSWERED
from planc_runtime.plan.declarations.entities import Workload
from planc_vocabulary.operation_semantics import UNIQUE_ROLES
from planc_vocabulary.operation_verbs import READING_VERBS


def disturbed_flows(
    workload: Workload, name: str, workloads: Sequence[Workload], operations: Sequence[Operation]
) -> set[int]:
    """Return the indexes of the flows that failed while another operation changed their key."""
    roles = workload.client.operations[name].meaning.roles
    if "key" not in roles or UNIQUE_ROLES.isdisjoint(roles):
        return set()
    disturbed = set()
    for changes in _changes_by_key(workloads, operations).values():
        busy = -inf
        for o, following in zip(changes, (*changes[1:], None), strict=True):
            # The service may still work on a request that its client has given up.
            end = (o.completed or inf) + SETTLE * (o.reply_class in UNANSWERED)
            has_rival = o.invoked <= busy or (following is not None and following.invoked <= end)
            busy = max(busy, end)
            is_flow = (o.workload, o.f, kind_of(o)) == (workload.name, name, FLOW)
            if is_flow and has_rival and not o.succeeded:
                disturbed.add(o.index)
    return disturbed


def _changes_by_key(
    workloads: Sequence[Workload], operations: Sequence[Operation]
) -> dict[Hashable, list[Operation]]:
    meanings = {(w.name, n): e.meaning for w in workloads for n, e in w.client.operations.items()}
    changes = defaultdict(list)
    for o in sorted(operations, key=lambda o: o.invoked):
        meaning = meanings.get((o.workload, o.f))
        if meaning is None or meaning.key is None or meaning.verb in READING_VERBS:
            continue
        if kind_of(o) != REQUEST and not is_stream_event(o):
            changes[o.args[meaning.key]].append(o)
    return changes
