"""The kinds of history entry besides plain operations: flows, their requests, and stream events.

An entry's kind is stored in `extra`, so a history without flows and streams has none.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from planc_runtime.history.operation import Operation
from planc_vocabulary.operation_verbs import VERBS, canonical_verb

KIND = "kind"
FLOW, REQUEST = "flow", "request"
FLOW_PROCESS = "flow_process"
"""The process of a request's flow. The flow is the latest one that this process has begun."""
INTERNAL = "internal"
"""True for a request of a flow that the checkers see as one operation, such as `as write`."""
EXPECT, WITNESS = "expect", "witness"
"""The condition of the `expect` that stopped a flow, and the values that made it false. A step
that could not compute its value has only a witness.
"""
MISSED_BLOCK = "missed_block"
"""The position of the `within` block whose deadline a flow has missed."""
STOPPED_AT = "stopped_at"
"""The position of the step at which a flow stopped, counted from 0."""
PASSED = "passed"
"""The positions of the steps that a flow has completed, if it has blocks or computes names."""
VACUOUS = "vacuous"
"""The position and the `all` or `any` of each `expect` that has held only for empty lists."""
CHECKPOINTS = "checkpoints"
"""Beside `PASSED`, a `Checkpoint` for each position at which a flow can be resumed. Only the
running scenario needs them, so no file has them.
"""
PROBE_OF = "probe_of"
"""For a probe by which planc finds out whether a service works, the workload that it stands for."""
PROBE_KEY = "planc-probe"
"""The key of the probes that precede the final reads."""
REPEATED = "repeated"
"""True for a probe that sends an earlier change again, with the same arguments."""
OFF_ROUTE = "off_route"
"""True for a probe or a final read at a node to which the plan's client would not have sent it."""
AT_FOLLOWER = "at_follower"
"""True for such a final read at a node of the load. That node may lag, but must keep the data."""
REJECTED_SESSION = "rejected_session"
"""True for a request that was sent again after a new login, unless the client accepts that."""
ATTEMPTS = "attempts"
"""The refusals that a request got before its last attempt, by node and reply class."""
REFERRED = "referred"
"""True for such a refusal if it only said that another node is responsible."""
FAILED_EARLIER = "failed_earlier"
"""True if the cause of a request's failure is among its attempts, and not at its last node."""
REFUSED_BY_ALL = "refused_by_all"
"""True for a request that planc tried again after every node had refused it."""
RETRY_MARKS = (REJECTED_SESSION, REFUSED_BY_ALL)
"""The marks of a request that was not served, whatever planc's own retry got. Its flow has them."""
FORGOTTEN = "forgotten"
"""True for a read that found no key, although a write of that key had been acknowledged."""
CONNECT, DELIVERY, END = "connect", "delivery", "end"
STREAM_KINDS = frozenset({CONNECT, DELIVERY, END})
SUBSCRIBERS = "/subscribers"
"""The suffix that turns a workload's name into the name under which its subscribers record."""


def kind_of(operation: Operation) -> str | None:
    return operation.extra.get(KIND) if operation.extra else None


def verb_of(operation: Operation) -> str:
    return canonical_verb(operation.f) if operation.means is None else operation.means.verb


def is_stream_event(operation: Operation) -> bool:
    return kind_of(operation) in STREAM_KINDS


def is_probe(operation: Operation) -> bool:
    return PROBE_OF in operation.extra


def needed_retry(operation: Operation) -> bool:
    """Return whether a request would have failed without a new login or a new round of nodes."""
    return bool(operation.extra) and any(mark in operation.extra for mark in RETRY_MARKS)


def checked_operations(operations: list[Operation]) -> list[Operation]:
    """Return the operations that checkers examine, or the same list if those are all of them.

    They are either a flow or its requests, so that no effect is counted twice. Probes are left to
    `checkers.probe_evidence`.
    """
    if not [o for o in operations if o.extra]:
        return operations
    checked = [o for o in operations if not o.extra or _is_checked(o)]
    return operations if len(checked) == len(operations) else checked


def with_flows(operations: Iterable[Operation]) -> Iterator[tuple[Operation, Operation]]:
    """Yield each request of a flow with that flow."""
    latest_flows = dict[int, Operation]()
    for each in operations:
        if kind_of(each) == FLOW:
            latest_flows[each.process] = each
        elif flow := latest_flows.get(each.extra.get(FLOW_PROCESS, -1)):
            yield each, flow


def whole_flows(operations: list[Operation]) -> list[Operation]:
    """Return the operations with each flow as a plain operation in place of its requests."""
    return [
        replace(o, extra={}) if kind_of(o) == FLOW else o
        for o in operations
        if kind_of(o) != REQUEST and not is_probe(o)
    ]


def _is_checked(operation: Operation) -> bool:
    kind = kind_of(operation)
    if is_probe(operation):
        return False
    if kind == FLOW:
        return verb_of(operation) in VERBS
    return kind not in STREAM_KINDS and not operation.extra.get(INTERNAL)


def count_requests(operations: Iterable[Operation]) -> int:
    """Count operations, and in place of a flow its requests."""
    return sum(kind_of(each) != FLOW for each in operations)
