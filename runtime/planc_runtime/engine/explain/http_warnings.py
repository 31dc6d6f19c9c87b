"""Warnings about HTTP responses in a load that limit what the checkers can conclude."""

from collections import Counter
from collections.abc import Iterator, Sequence

from planc_runtime.history.http_not_found import absence_declaration
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.plan.declarations.flows import Flow
from planc_runtime.plan.expressions.undecodable_body import CUT_BY_FAULT


def status_remarks(workload: Workload, operations: Sequence[Operation]) -> Iterator[str]:
    """Yield a remark for each status whose meaning the client could declare, and for cut bodies."""
    if workload.client.over != "http":
        return
    errors = Counter(
        (o.f, o.error, o.error_class) for o in operations if o.error and o.workload == workload.name
    )
    for (name, error, found), count in errors.items():
        operation = workload.client.operations[name]
        # The request within a flow has a remark of its own.
        is_read = operation.meaning.verb == "read" and not isinstance(operation.action, Flow)
        got = f"{count:,} `{name}` of {workload.name} got {error}"
        if found is ReplyClass.ACCEPTED and "202" not in workload.client.unknown_on:
            yield f"{got} and count as unknown; add `ok on 202` if that acknowledges them"
        elif found is ReplyClass.CONNECTION_LOST and error.endswith(CUT_BY_FAULT.reason):
            yield (
                f"{count:,} `{name}` of {workload.name} count as unknown, because a fault may have "
                "cut their bodies short, which have no Content-Length"
            )
        elif found is ReplyClass.NOT_FOUND and is_read and not _ever_ok(name, operations):
            line = absence_declaration(error)
            yield f"{got} and none found a key; add `{line}` if the URL is right"


def _ever_ok(name: str, operations: Sequence[Operation]) -> bool:
    return any(o.f == name and o.outcome is Outcome.OK for o in operations)
