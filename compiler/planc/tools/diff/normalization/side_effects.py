"""Queries about what a statement does to the lines after it, and about what it observes.

Each query lists the harmless kinds of statements, so a new kind is taken to do everything.
"""

from collections.abc import Callable, Iterator, Sequence

from planc import model as m
from planc.model.changes import reads_system
from planc.model.rewriting import rewritten
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc.vocabulary.functions import FUNCTIONS
from planc_vocabulary.faults import HEALING_FAULTS

Find = Callable[[str], object]
"""Returns the declaration of a key."""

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
_POLLED_FIELDS = ("status", "role")
_POLLING_FUNCTIONS = (*_POLLED_FIELDS, "leader", "leaders", "followers", "changed")
_FETCHING_FUNCTIONS = frozenset(name for name, each in FUNCTIONS.items() if each.fetches)


def slow_parts(find: Find, statements: object, *, has_status: bool = False) -> list[m.Part]:
    """Return the parts of some statements for which the next line waits.

    `has_status` says whether a service has a `status`. Only a line that reads one asks for it.
    """
    parts = list(expanded_parts(find, statements))
    watched = {
        id(e) for part in parts if isinstance(part, m.Always | m.Never) for e in m.walk(part)
    }

    def is_slow(part: m.Part) -> bool:
        if has_status and may_be_status(part):
            return True
        return _is_awaited(part) or (isinstance(part, _ACTING) and not isinstance(part, _INSTANT))

    return [each for each in parts if id(each) not in watched and is_slow(each)]


def awaited_parts(values: object) -> Iterator[m.Part]:
    """Yield the parts of expressions that wait until a node is ready, or until it has answered."""
    return filter(_is_awaited, m.walk(values))


def _is_awaited(part: m.Part) -> bool:
    is_fetched = isinstance(part, m.Apply) and part.function in _FETCHING_FUNCTIONS
    return is_fetched or _is_polled(part) or isinstance(part, m.PythonValue)


def _is_polled(part: m.Part) -> bool:
    match part:
        case m.Member(value=owner) if part.field in _POLLED_FIELDS:
            # The type of a parameter is unknown.
            is_parameter = isinstance(owner, m.Reference) and owner.means == "parameter"
            return is_parameter or owner.type in ("nodes", "cluster")
    return isinstance(part, m.Apply) and part.function in _POLLING_FUNCTIONS


def may_be_status(part: m.Part) -> bool:
    """Return whether a value may be a status or a role, although no type shows that it is."""
    match part:
        case m.Member(value=owner, field=name, is_http_status=False):
            pass
        case m.Element(value=owner, index=m.Constant(value=str(name))):
            pass
        case _:
            return isinstance(part, m.Reference) and part.reads_system
    return name in _POLLED_FIELDS and not _is_polled(part) and owner.type != "record"


def declares_status(side: Revision) -> bool:
    return any(isinstance(each, m.Service) and each.status for each in side.declarations.values())


def can_split(side: Revision, conditions: Sequence[m.Expression]) -> bool:
    """Return whether the sides of an `and` see the same if each has a line of its own.

    One line asks for each status first, and then looks at everything at once.
    """
    if sum(map(_reads_state, conditions)) <= 1 or not declares_status(side):
        return True
    return not any(_is_polled(each) or may_be_status(each) for each in m.walk(tuple(conditions)))


def own_expressions(part: m.Part) -> Iterator[m.Expression]:
    """Yield the outermost expressions in a part, without those of the statements in its blocks."""
    pending = list(vars(part).values())
    for each in pending:
        if isinstance(each, m.Expression):
            yield each
        elif isinstance(each, tuple):
            pending += (item for item in each if not isinstance(item, m.Statement))
        elif isinstance(each, m.Part):
            pending += vars(each).values()


def observes_system(find: Find, statement: m.Statement) -> bool:
    """Return whether it matters when a statement runs, unlike for a check of a finished load."""
    if isinstance(statement, m.AfterScenario):
        return False
    for part in expanded_parts(find, statement):
        if isinstance(part, _ACTING):
            if not isinstance(part, _OF_THE_PAST):
                return True
            if any(map(_reads_state, own_expressions(part))):
                return True
    return False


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
        slow = slow_parts(side.declarations.get, statement, has_status=declares_status(side))
        return all(isinstance(each, m.ExpectHistory) for each in slow)
    return isinstance(statement, m.At | m.Always | m.Never | m.Mark)


def can_swap(side: Revision, one: m.Statement, other: m.Statement) -> bool:
    """Return whether the order of two statements is irrelevant."""
    if is_floating(side, one) and is_floating(side, other):
        return True
    checks = [each for each in (one, other) if isinstance(each, m.Expect)]
    return len(checks) == 2 and not all(observes_system(side.declarations.get, e) for e in checks)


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
