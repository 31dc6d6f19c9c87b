"""Which statements of a scenario still make sense under other faults than its own.

Guarantees on the history do. What a scenario asks after its load does where it says that nodes
agree or that nothing is amiss; not where it says how much has happened, or to whom.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator

from planc.syntax import nodes as n

_CALLS = (n.ClientCall, n.HttpCall, n.ExecCall, n.PythonCall)
_SET_UP = (n.Let, n.CallStatement, n.Wait, n.WaitUntil, n.For, n.RepeatTimes)
_CONSTANT = (n.Number, n.Quantity, n.Text, n.Bool, n.NoneLiteral, n.ListLiteral, n.Record)


def kept(scenario: n.Scenario, troubled: bool) -> list[n.Node]:
    """Return what sets up, the loads, and what must hold.

    What is to hold at all times counts only where the scenario has faults itself: elsewhere it may
    be meant for quiet days.
    """
    found: list[n.Node] = []
    stale: set[str] = set()
    """Names of what was so before the load, or after a step that is left out."""
    loaded = struck = False
    for each in scenario.body:
        strikes = any(is_fault(part) for part in walk(each))
        if isinstance(each, n.Run):
            keeps = loaded = True
        elif isinstance(each, n.Wait) or is_of_the_history(each):
            keeps = True
        elif isinstance(each, n.Always | n.Never):
            keeps = troubled
        elif strikes:
            keeps, struck = False, True
        elif not loaded:
            checks = any(isinstance(part, n.Expect | n.Eventually) for part in walk(each))
            waits = isinstance(each, n.WaitUntil | n.Fault)
            keeps = not struck if waits else isinstance(each, _SET_UP) and not checks
        elif isinstance(each, n.Eventually | n.WaitUntil):
            keeps = True
        else:
            fresh = not struck and stale.isdisjoint(names(each))
            keeps = fresh and (
                isinstance(each, n.Let | n.CallStatement) or lasts(each, (), troubled)
            )
        if isinstance(each, n.Let) and not (keeps and loaded):
            stale.add(each.name.id)
        found += [each] if keeps else []
    return _without_idle(found)


def _without_idle(steps: list[n.Node]) -> list[n.Node]:
    """Leave out what only prepares for something that is left out."""
    found: list[n.Node] = []
    named: set[str] = set()
    asked = False
    for each in reversed(steps):
        if isinstance(each, n.Let):
            needed = each.name.id in named or (asked and isinstance(each.value, _CALLS))
        else:
            needed = asked or not isinstance(each, n.CallStatement)
        if needed:
            found.append(each)
            named.update(name for part in remaining(each) for name in names(part))
            asked = asked or (isinstance(each, n.Run | n.Expect) and not is_of_the_history(each))
    return found[::-1]


def lasts(step: n.Node, stale: Collection[str], troubled: bool) -> bool:
    """Say whether what a step asks after the load must be so whatever struck during it."""
    if any(isinstance(each, n.Measure) for each in walk(step)) or {*stale, "metric"} & set(
        names(step)
    ):
        # What a node has counted begins anew with it.
        return False
    match step:
        case n.Expect(expectation=n.ExpectPython()):
            return troubled
        case n.Expect(expectation=n.ExpectCondition(condition=condition, window=None)):
            # A status that comes to be 0 is work that is done; one that still is, such as a term,
            # says that the scenario's own faults were mild.
            of_status = any(getattr(each, "name", "") == "status" for each in walk(condition))
            return _is_invariant(condition, troubled and not of_status)
        case n.Eventually(condition=condition) | n.WaitUntil(condition=condition):
            return _is_invariant(condition, troubled)
    return False


def _is_invariant(condition: n.Node | None, troubled: bool) -> bool:
    match condition:
        case n.Binary(op="and", left=left, right=right):
            return _is_invariant(left, troubled) and _is_invariant(right, troubled)
        case n.Call(function=n.Name(id="same")):
            return True
        case n.CallOutcome(has=has):
            return _is_invariant(has, troubled)
        case n.Binary(
            op="==",
            left=n.Call(arguments=(n.Call(function=n.Name(id="leaders")),)),
            right=n.Number(value=1),
        ):
            return True
        case n.Binary(op="==" | "<=", right=n.Number(value=0) | n.ListLiteral(items=())):
            return troubled
        case n.Binary(op="==", left=left, right=right):
            return troubled and not isinstance(left, _CONSTANT) and not isinstance(right, _CONSTANT)
    return False


def is_fault(node: n.Node) -> bool:
    return isinstance(node, n.FaultCall) or (isinstance(node, n.Fault) and node.kind != "start")


def is_of_the_history(node: n.Node) -> bool:
    return (
        isinstance(node, n.Expect)
        and isinstance(node.expectation, n.ExpectHistory)
        and not node.expectation.negated
        and node.expectation.window is None
    )


def remaining(node: n.Node) -> list[n.Node]:
    """Return the parts of a step that stay: of a load not its end, of a value not its name."""
    if isinstance(node, n.Run):
        return [*node.workloads, *([node.rate] if node.rate else []), *node.body]
    return [node.value] if isinstance(node, n.Let) else [node]


def walk(node: object) -> Iterator[n.Node]:
    """Yield a node of the tree and all below it."""
    waiting = [node]
    while waiting:
        current = waiting.pop()
        if isinstance(current, n.Node):
            yield current
            waiting.extend(getattr(current, word) for word in current.__match_args__
                           if word != "span")  # fmt: skip
        elif type(current) is tuple:
            waiting.extend(current)


def names(node: n.Node) -> Iterator[str]:
    """Yield what a node names; of `lib.kv` the library's alias, too."""
    for each in walk(node):
        if isinstance(each, n.Name):
            yield each.id
            yield each.id.partition(".")[0]
