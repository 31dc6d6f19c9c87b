"""Queries about what a statement does to the lines after it, and about what it observes.

Each query lists the harmless kinds of statements, so a new kind is taken to do everything.
"""

from collections.abc import Callable, Iterable, Iterator

from planc import model as m
from planc.model.changes import reads_system
from planc.model.rewriting import rewritten
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc_vocabulary.faults import HEALING_FAULTS

Find = Callable[[str], object]
"""Returns the declaration of a key."""

_SAFE_METHODS = ("GET", "HEAD", "OPTIONS")
_PLAIN_BLOCKS = (m.When, m.For, m.RepeatTimes, m.Within, m.Together, m.Pick, m.FaultUse)
"""These do only what their lines do."""
_OF_THE_PAST = (
    *_PLAIN_BLOCKS, m.Bind, m.Expect, m.ExpectCondition, m.ExpectSchema, m.ExpectMeasure,
    m.ExpectTransitions, m.ExpectNoLogLine, m.Wait,
)  # fmt: skip
_INSTANT = (
    *_PLAIN_BLOCKS, m.Bind, m.Expect, m.ExpectCondition, m.ExpectSchema, m.ExpectMeasure,
    m.ExpectTransitions, m.ExpectNoLogLine, m.ExpectReached, m.ExpectLevelsOff, m.Mark, m.At,
    m.RepeatEvery, m.Always, m.Never,
)  # fmt: skip
_ACTING = m.Statement | m.Expectation | m.Call
_STATE_OF_NODES = ("status", "role", "running", "restarts", "exit", "log", "version")


def slow_parts(find: Find, statements: object) -> list[m.Part]:
    """Return the parts of some statements for which the next line waits."""
    parts = list(expanded_parts(find, statements))
    watched = {
        id(e) for part in parts if isinstance(part, m.Always | m.Never) for e in m.walk(part)
    }
    acting = (each for each in parts if isinstance(each, _ACTING) and id(each) not in watched)
    return [each for each in acting if not isinstance(each, _INSTANT)]


def observes_system(find: Find, statement: m.Statement) -> bool:
    """Return whether it matters when a statement runs, unlike for a check of a finished load."""
    if isinstance(statement, m.AfterScenario):
        return False
    for part in expanded_parts(find, statement):
        if isinstance(part, _ACTING):
            if not isinstance(part, _OF_THE_PAST):
                return True
            values = (e for field in vars(part).values() for e in _as_tuple(field))
            if any(_reads_state(each) for each in values if isinstance(each, m.Expression)):
                return True
    return False


def _as_tuple(value: object) -> Iterable[object]:
    return value if isinstance(value, tuple) else (value,)


def _reads_state(value: m.Expression) -> bool:
    def without_loads(part: m.Part) -> m.Part:
        match part:
            case (
                m.Measure()
                | m.Apply(
                    function="requests_of", arguments=(m.Reference(means="workload" | "client"),)
                )
            ):
                return m.Constant(span=part.span, type="any", value=None)
        return part

    rest = rewritten(m.ListOf(span=value.span, type="list", items=(value,)), without_loads)
    # The type of a parameter is unknown, so its fields tell whether it is a node.
    fields = (e.field for e in m.walk(rest) if isinstance(e, m.Member) and not e.is_http_status)
    return reads_system(rest, surely=True) or any(each in _STATE_OF_NODES for each in fields)


def is_floating(side: Revision, statement: m.Statement) -> bool:
    """Return whether a statement can change places with the neighbours for which this holds."""
    if isinstance(statement, m.Expect):
        # The final reads of a property wait for the adjacent checks, whatever their order is.
        slow = slow_parts(side.declarations.get, statement)
        return all(isinstance(each, m.ExpectHistory) for each in slow)
    return isinstance(statement, m.At | m.Always | m.Never | m.Mark)


def can_swap(side: Revision, one: m.Statement, other: m.Statement) -> bool:
    """Return whether the order of two statements is irrelevant."""
    if is_floating(side, one) and is_floating(side, other):
        return True
    checks = [each for each in (one, other) if isinstance(each, m.Expect)]
    return len(checks) == 2 and not all(observes_system(side.declarations.get, e) for e in checks)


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


def is_fault(part: m.Part) -> bool:
    return isinstance(part, m.FaultInjection) and part.name not in HEALING_FAULTS


def injects_fault(part: object) -> bool:
    """Return whether a part of a plan injects a fault."""
    return any(isinstance(each, m.FaultUse) or is_fault(each) for each in m.walk(part))


def expanded_parts(find: Find, statements: object) -> Iterator[m.Part]:
    """Yield the parts of statements and of the named blocks that they use, also indirectly."""
    seen: set[str] = set()
    pending = [statements]
    while pending:
        for each in m.walk(pending.pop()):
            yield each
            if isinstance(each, m.FaultUse) and each.key not in seen:
                seen.add(each.key)
                pending.append(find(each.key))
