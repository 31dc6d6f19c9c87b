"""Queries about whether a statement changes what the lines after it observe."""

from collections.abc import Iterator

from planc import model as m
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc_vocabulary.faults import HEALING_FAULTS

_SAFE_METHODS = ("GET", "HEAD", "OPTIONS")


def is_floating(side: Revision, statement: m.Statement) -> bool:
    """Return whether a statement can change places with the neighbours for which this holds."""
    if isinstance(statement, m.Expect) and isinstance(statement.expectation, m.ExpectCondition):
        return not any(may_write(side, each) for each in m.walk(statement))
    return isinstance(statement, m.At | m.Always | m.Never | m.Expect | m.Mark)


def may_write(side: Revision, part: m.Part) -> bool:
    """Return whether a part is a request that the plan does not declare to be a read."""
    match part:
        case m.HttpCall(method=m.Constant(value=method)):
            return method not in _SAFE_METHODS
        case m.ClientCall():
            client = side.declarations.get(part.client.key)
            operation = client.operation(part.operation) if isinstance(client, m.Client) else None
            if operation is None:
                return True
            if operation.meaning.verb == "read":
                return False
            return not isinstance(operation.action, m.HttpCall) or may_write(side, operation.action)
    return isinstance(part, m.HttpCall | m.ExecCall)


def injects_fault(part: object) -> bool:
    """Return whether a part of a plan injects a fault."""
    return any(
        isinstance(each, m.FaultUse)
        or (isinstance(each, m.FaultInjection) and each.name not in HEALING_FAULTS)
        for each in m.walk(part)
    )


def expanded_parts(side: Revision, statement: m.Statement) -> Iterator[m.Part]:
    """Yield the parts of a statement and of the declared faults that it uses, also indirectly."""
    seen: set[str] = set()
    pending: list[object] = [statement]
    while pending:
        for each in m.walk(pending.pop()):
            yield each
            if isinstance(each, m.FaultUse) and each.key not in seen:
                seen.add(each.key)
                pending.append(side.declarations.get(each.key))
