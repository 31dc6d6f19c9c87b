"""Filter that keeps the statements of a scenario that remain valid when `planc hunt` replaces its
faults.

Checks of the history always remain valid. A check after the load remains valid if it states that
nodes agree or that nothing is wrong. It does not if it states how much happened, or to which node.
"""

from collections.abc import Collection, Iterator, Sequence
from itertools import pairwise, takewhile

from planc.hunt.plans.syntax_node_helpers import (
    CALLS,
    CHECKS,
    WATCHES,
    has_upgrade,
    is_fault,
    names_in,
)
from planc.syntax import nodes as n
from planc.syntax.traversal import walk, with_fields
from planc.syntax.variables import updated_names, written_names

_SETUP = (
    n.Let,
    n.CallStatement,
    n.Wait,
    n.WaitUntil,
    n.For,
    n.RepeatTimes,
    n.RepeatUntil,
    n.Within,
)
_LITERALS = (n.Number, n.Quantity, n.Text, n.Bool, n.NoneLiteral, n.ListLiteral, n.Record)


def select_statements(scenario: n.Scenario, has_faults: bool) -> list[n.Node]:
    """Return the setup statements, the loads and the checks that a base scenario keeps.

    `always` and `never` are kept only if the scenario has faults. Otherwise they may be meant for
    fault-free runs only.
    """
    selected: list[n.Node] = []
    # These variables were set before the load, or by a statement that is dropped.
    stale: set[str] = set()
    dropped: set[str] = set()
    after_load = after_fault = False
    is_guess = not any(map(is_declared, walk(scenario)))
    required = _declared_with_inputs(scenario)
    marks = {each.name for each in scenario.body if isinstance(each, n.Mark)}
    needed_marks = marks_of(tuple(scenario.body[index] for index in required))
    for index, statement in enumerate(scenario.body):
        if isinstance(statement, n.Run):
            keep = after_load = True
        elif isinstance(statement, n.AfterScenario):
            keep = True
        elif isinstance(statement, n.Mark):
            keep = statement.name in needed_marks
        elif not marks_of(statement) <= marks:
            keep = False
        elif (
            index in required
            or isinstance(statement, n.Wait | n.Abort)
            or is_history_check(statement)
        ):
            keep = True
        elif is_cross_service_check(statement):
            keep = after_load and dropped.isdisjoint(names_in(statement))
        elif isinstance(statement, n.Always | n.Never):
            keep = has_faults
        elif any(map(is_fault, walk(statement))):
            keep, after_fault = False, True
        elif has_upgrade(statement):
            keep = not any(isinstance(part, n.Expect | n.Eventually) for part in walk(statement))
        elif not after_load:
            checks = any(isinstance(part, n.Expect | n.Eventually) for part in walk(statement))
            waits = isinstance(statement, n.WaitUntil | n.Fault)
            is_setup = isinstance(statement, _SETUP) or bool(written_names(statement))
            keep = not after_fault if waits else is_setup and not checks
        elif isinstance(statement, n.Eventually | n.WaitUntil):
            keep = True
        else:
            is_current = not after_fault and stale.isdisjoint(names_in(statement))
            keep = is_current and (
                isinstance(statement, n.CallStatement)
                or _only_computes(statement)
                or (is_guess and holds_under_any_faults(statement, (), has_faults))
            )
        if not (keep and after_load):
            stale |= written_names(statement)
        if not keep:
            dropped |= written_names(statement)
        if keep:
            selected.append(statement)
    return _without_unused(list(_with_planned_values(scenario.body, selected)))


def _only_computes(statement: n.Node) -> bool:
    """Return whether a statement gives variables their values, and needs no particular fault."""
    others = (*CHECKS, n.Run, n.Over)
    has_others = any(is_fault(each) or isinstance(each, others) for each in walk(statement))
    return bool(written_names(statement)) and not has_others


def _with_planned_values(body: Sequence[n.Node], selected: Sequence[n.Node]) -> Iterator[n.Node]:
    """Drop what reads a variable that has missed a `set`, or whose block was dropped."""
    kept, missed = set(map(id, selected)), set[str]()
    # A watch also sees the values that later lines set, and a trial may lack any of those lines.
    updated = {*updated_names(each) for each in body}

    def is_valid(statement: n.Node) -> bool:
        watches = tuple(each for each in walk(statement) if isinstance(each, WATCHES))
        return missed.isdisjoint(names_in(statement)) and updated.isdisjoint(names_in(watches))

    for statement in body:
        if isinstance(statement, n.Run):
            lines = tuple(filter(is_valid, statement.body))
            yield statement if lines == statement.body else with_fields(statement, body=lines)
            missed |= updated_names(statement)
        elif isinstance(statement, n.AfterScenario) or (
            id(statement) in kept and is_valid(statement)
        ):
            yield statement
        elif id(statement) in kept or not isinstance(statement, n.Let):
            missed |= written_names(statement)


def watches_in(lines: Sequence[n.Node], has_faults: bool) -> Iterator[n.Node]:
    """Yield the watches of a timeline that last from its start, inside their `for` and `when`."""
    for line in lines:
        if isinstance(line, WATCHES):
            if has_faults or is_declared(line) or isinstance(line, n.Abort):
                yield line
        elif isinstance(line, n.For | n.When) and not getattr(line, "otherwise", None):
            # After another step, a watch may rely on what that step did.
            first = takewhile(lambda each: isinstance(each, (*WATCHES, n.At)), line.body)
            if body := tuple(watches_in(list(first), has_faults)):
                yield with_fields(line, body=body)


def loads_of_faults(scenario: n.Scenario, target: n.Run) -> set[int]:
    """Return the ids of the loads that repeat the target only up to a fault, or until its end."""
    names = {each.id for each in target.workloads}
    return {
        id(run)
        for run, step in pairwise(scenario.body)
        if isinstance(run, n.Run) and run is not target and not run.body
        if {each.id for each in run.workloads} <= names and not has_upgrade(step)
        if all(
            isinstance(e, n.Fault | n.FaultCall)
            for e in (step.body if isinstance(step, n.Together) else [step])
        )
    }


def marks_of(root: object) -> set[n.Expr]:
    """Return the marks that the windows in some statements need from outside."""
    windows = (each for each in walk(root) if isinstance(each, n.Window))
    own = {each.name for each in walk(root) if isinstance(each, n.Mark)}
    moments = (moment for each in windows for moment in (each.start, each.end))
    return {e for e in moments if e and not isinstance(e, str | n.Quantity) and e not in own}


def is_declared(node: n.Node) -> bool:
    """Return whether a statement is a check with the word `invariant`."""
    return getattr(node, "invariant", False)


def has_declared(statement: n.Node) -> bool:
    """Return whether a statement outside a timeline is or contains a declared invariant."""
    parts = list(walk(statement))
    has_timeline = any(isinstance(each, n.Run) or is_fault(each) for each in parts)
    return any(map(is_declared, parts)) and not has_timeline


def _declared_with_inputs(scenario: n.Scenario) -> set[int]:
    """Return the positions of the declared invariants, and of the variables that steps need."""
    positions, needed = set[int](), set[str]()
    for index, statement in reversed(list(enumerate(scenario.body))):
        if has_declared(statement) or (
            _only_computes(statement) and needed & written_names(statement)
        ):
            positions.add(index)
            needed.update(names_in(statement))
        elif isinstance(statement, n.Run | n.Wait | n.Abort | n.Always | n.Never):
            needed.update(names_in(retained_parts(statement)))
    return positions


def _without_unused(statements: list[n.Node]) -> list[n.Node]:
    """Drop the statements that only prepare for a statement that was dropped."""
    needed: list[n.Node] = []
    used_names: set[str] = set()
    observed_later = False
    for statement in reversed(statements):
        if isinstance(statement, n.Let):
            is_call = isinstance(statement.value, CALLS)
            keep = bool(used_names & written_names(statement)) or (observed_later and is_call)
        else:
            prepares = isinstance(statement, n.CallStatement) or _only_computes(statement)
            prepares = prepares and not isinstance(statement, n.AfterScenario)
            keep = observed_later or not prepares or bool(used_names & written_names(statement))
        if keep:
            needed.append(statement)
            used_names.update(names_in(retained_parts(statement)))
            observes = isinstance(statement, n.Run | n.Expect) or has_declared(statement)
            if observes and not is_history_check(statement):
                observed_later = True
    return needed[::-1]


def holds_under_any_faults(statement: n.Node, stale: Collection[str], has_faults: bool) -> bool:
    """Return whether a check after the load must hold whichever faults were injected."""
    has_measure = any(isinstance(each, n.Measure) for each in walk(statement))
    # A node's metrics are reset when it restarts.
    if has_measure or not {*stale, "metric"}.isdisjoint(names_in(statement)):
        return False
    match statement:
        case n.Expect(expectation=n.ExpectPython()):
            return has_faults
        case n.Expect(expectation=n.ExpectCondition(condition=condition, window=None)):
            # A status field that eventually becomes 0 means that work has finished. A field that is
            # still 0, such as a term, only means that the scenario's own faults were mild.
            reads_status = any(getattr(each, "name", "") == "status" for each in walk(condition))
            return _is_invariant(condition, has_faults and not reads_status)
        case n.Eventually(condition=condition) | n.WaitUntil(condition=condition):
            return _is_invariant(condition, has_faults)
    return False


def _is_invariant(condition: n.Node | None, has_faults: bool) -> bool:
    match condition:
        case n.Binary(op="and", left=left, right=right):
            return _is_invariant(left, has_faults) and _is_invariant(right, has_faults)
        case n.Call(function=n.Name(id="same")):
            return True
        case n.CallOutcome(has=has):
            return _is_invariant(has, has_faults)
        case n.Binary(
            op="==",
            left=n.Call(arguments=(n.Call(function=n.Name(id="leaders")),)),
            right=n.Number(value=1),
        ):
            return True
        case n.Binary(op="==" | "<=", right=n.Number(value=0) | n.ListLiteral(items=())):
            return has_faults
        case n.Binary(
            op="==",
            left=n.Attribute(name=one, value=n.Attribute(name="status")),
            right=n.Attribute(name=other, value=n.Attribute(name="status")),
        ) if one == other:
            # This is `same` for two nodes.
            return True
        case n.Binary(op="==", left=left, right=right):
            return has_faults and not any(isinstance(side, _LITERALS) for side in (left, right))
    return False


def is_recovery_check(statement: n.Node) -> bool:
    """Return whether a statement waits for a service to be ready, or to serve a call again."""
    return isinstance(statement, n.Eventually) and _shows_recovery(statement.condition)


def _shows_recovery(condition: n.Node) -> bool:
    match condition:
        case n.Binary(op="and", left=left, right=right):
            return _shows_recovery(left) and _shows_recovery(right)
        case n.Call(function=n.Name(id="ready")):
            return True
        case n.CallOutcome(form="ok"):
            return True
        case n.CallOutcome(has=n.Binary(op="<", left=n.Name(id="code" | "status"))):
            return True
    return False


def is_history_check(node: n.Node) -> bool:
    """Return whether a statement expects a property of the whole history."""
    match node:
        case n.Expect(expectation=n.ExpectHistory(negated=False, window=None)):
            return True
    return False


def is_cross_service_check(node: n.Node) -> bool:
    """Return whether a statement is an invariant across services. It holds under any faults."""
    return isinstance(node, n.Expect) and isinstance(
        node.expectation, n.ExpectAppears | n.ExpectAgrees
    )


def retained_parts(node: n.Node) -> tuple[n.Node, ...]:
    """Return a statement's parts, without the end condition of a `run` or the name of a `let`."""
    if isinstance(node, n.Run):
        return (*node.workloads, *([node.rate] if node.rate else []), *node.settings, *node.body)
    return (node.value,) if isinstance(node, n.Let) else (node,)
