"""Analysis of how a flow uses the result of `let r = call`, which decides what an error does.

An error stops a flow, unless the flow tests how the call has ended. `r.code` may also be a field of
the body, so only a comparison with a status or an outcome counts as such a test.
"""

from collections.abc import Iterator

from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc_vocabulary.flow_errors import AcceptedErrors
from planc_vocabulary.grpc_statuses import STATUSES
from planc_vocabulary.protocols import Protocol
from planc_vocabulary.scenario_facts import LATENCY_FIELD, VALUE_FIELD

OUTCOME_FIELDS = ("outcome", "error")
_STATUS_FIELDS = ("code", "status", "exit")
_UNAMBIGUOUS_FIELDS = (VALUE_FIELD, LATENCY_FIELD, "json", "headers")
"""The fields that a flow can read without a test of the status. A body often has the others."""
_SUCCESSES = (*range(200, 400), "ok", STATUSES[0])
_ERRORS = (*range(400, 600), "fail", "unknown", *STATUSES[1:])


def result_use(
    flow: n.Node, name: n.Name, protocol: Protocol, *, has_returns: bool
) -> tuple[tuple[str, ...], AcceptedErrors]:
    """Return the fields of the response that a flow reads through a name, and the errors that it
    therefore accepts.
    """
    read = {
        each.name for each in walk(flow) if isinstance(each, n.Attribute) and each.value == name
    }
    known = (*protocol.answer, *OUTCOME_FIELDS, LATENCY_FIELD, VALUE_FIELD)
    fields = tuple(each for each in known if each in read)
    if not has_returns:
        is_tested = not read.isdisjoint((*_STATUS_FIELDS, *OUTCOME_FIELDS))
        # A name that nothing reads has one purpose: it lets the call fail.
        is_unread = sum(each == name for each in walk(flow)) == 1
        return fields, "response" if is_tested or is_unread else "none"
    tested = set(_tested_endings(flow, name))
    if not tested.isdisjoint(_ERRORS):
        return fields, "response"
    if not tested.isdisjoint(_SUCCESSES):
        # Many bodies repeat the status of a success, and a server's error says nothing about them.
        return fields, "rejection"
    fields = tuple(each for each in fields if each in _UNAMBIGUOUS_FIELDS)
    return fields, "absence" if _expects_none(flow, name) else "none"


def _tested_endings(flow: n.Node, name: n.Name) -> Iterator[object]:
    """Yield the literals with which a flow compares the status or the outcome of a call."""
    for comparison in (each for each in walk(flow) if isinstance(each, n.Binary)):
        sides = comparison.left, comparison.right
        for side, other in (sides, sides[::-1]):
            if isinstance(side, n.Attribute) and side.value == name:
                yield from _endings_in(other, side.name)


def _endings_in(literal: n.Expr, field: str) -> Iterator[object]:
    for part in walk(literal):
        if isinstance(part, n.Number) and field in ("code", "status"):
            yield part.value
        elif isinstance(part, n.Text) and len(part.parts) == 1:
            word = part.parts[0]
            if field == ("code" if word in STATUSES else "outcome"):
                yield word


def _expects_none(flow: n.Node, name: n.Name) -> bool:
    spellings = (name, n.Attribute(name.span, name, VALUE_FIELD))
    claims = [n.Binary(name.span, "==", each, n.NoneLiteral(name.span)) for each in spellings]
    return any(isinstance(e, n.ExpectCondition) and e.condition in claims for e in walk(flow))
