"""The flows that have failed while a rival changed their key.

A flow that stores a value of its own under a key may expect to read that value back. An overlap
alone does not explain its failure, because stuck flows take long, and so overlap with others.
"""

from collections import defaultdict
from collections.abc import Collection, Hashable, Sequence
from math import inf

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import (
    FLOW,
    REQUEST,
    is_stream_event,
    kind_of,
    with_flows,
)
from planc_runtime.history.windows import SETTLE
from planc_runtime.interfaces.reply_class import UNANSWERED
from planc_runtime.plan.declarations.entities import Workload
from planc_vocabulary.operation_semantics import UNIQUE_ROLES, Meaning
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
            end = _end_of(o)
            has_rival = o.invoked <= busy or (following is not None and following.invoked <= end)
            busy = max(busy, end)
            is_flow = (o.workload, o.f, kind_of(o)) == (workload.name, name, FLOW)
            if is_flow and has_rival and not o.succeeded:
                disturbed.add(o.index)
    return disturbed


def overwritten_flows(
    disturbed: Collection[int], workloads: Sequence[Workload], operations: Sequence[Operation]
) -> set[int]:
    """Return those of some flows whose last request has read the value of an overlapping change."""
    if not disturbed:
        return set()
    last_requests = {flow.index: request for request, flow in with_flows(operations)}
    meanings, found = _meanings(workloads), set()
    for changes in _changes_by_key(workloads, operations).values():
        writers = {
            canonical(argument): o
            for o in changes
            for argument, role in zip(o.args, meanings[o.workload, o.f].roles, strict=False)
            if role in UNIQUE_ROLES
        }
        for flow in (o for o in changes if o.index in disturbed and o.index in last_requests):
            writer = writers.get(canonical(last_requests[flow.index].value), flow)
            if writer is not flow and flow.invoked <= _end_of(writer):
                found.add(flow.index)
    return found


def _end_of(change: Operation) -> float:
    """The service may still work on a request that its client has given up."""
    return (change.completed or inf) + SETTLE * (change.reply_class in UNANSWERED)


def _meanings(workloads: Sequence[Workload]) -> dict[tuple[str, str], Meaning]:
    return {(w.name, n): e.meaning for w in workloads for n, e in w.client.operations.items()}


def _changes_by_key(
    workloads: Sequence[Workload], operations: Sequence[Operation]
) -> dict[Hashable, list[Operation]]:
    meanings, changes = _meanings(workloads), defaultdict(list)
    for o in sorted(operations, key=lambda o: o.invoked):
        meaning = meanings.get((o.workload, o.f))
        if meaning is None or meaning.key is None or meaning.verb in READING_VERBS:
            continue
        if kind_of(o) != REQUEST and not is_stream_event(o):
            changes[o.args[meaning.key]].append(o)
    return changes
