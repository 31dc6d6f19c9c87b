"""The requests of a history as some of its nodes have seen them."""

from collections.abc import Container, Iterable, Iterator
from dataclasses import replace

from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import ATTEMPTS, FAILED_EARLIER, REFERRED
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass


def at_nodes(operations: Iterable[Operation], nodes: Container[str]) -> Iterator[Operation]:
    """Yield the requests that ended at some nodes, and as errors those that left them after one.

    An error thus counts at each node that gave it. A redirect is no error.
    """
    for each in operations:
        if each.display_node in nodes and FAILED_EARLIER not in each.extra:
            yield each
        elif ATTEMPTS in each.extra:
            errors = (error for error in _errors_before(each) if error.display_node in nodes)
            if (first := next(errors, None)) is not None:
                yield first


def _errors_before(request: Operation) -> Iterator[Operation]:
    for attempt in request.extra[ATTEMPTS]:
        if REFERRED not in attempt:
            found = ReplyClass(attempt["reply_class"])
            yield replace(
                request,
                node=attempt["node"],
                outcome=Outcome.FAIL,
                value=None,
                error=f"{found.replace('_', ' ')}, so the client went on to another node",
                error_class=found,
                own=None,
            )
