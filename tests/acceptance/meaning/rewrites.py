"""The page's safe edits. Each function yields all plans that result from one such edit."""

import itertools
import re
from collections.abc import Iterator

from planc.syntax import nodes as n
from planc.syntax.traversal import walk

from .comparison import parsed
from .drafts import AWKWARD_NAMES, braces
from .reference.reports import names_in

_IN_ORDER = (
    n.Scenario | n.FaultDeclaration | n.At | n.For | n.When | n.Weighted
    | n.RepeatTimes | n.RepeatUntil | n.RepeatEvery | n.TitledPart | n.Within
)  # fmt: skip


def extract_steps(plan: str) -> Iterator[str]:
    name = f"extracted{plan.count('steps ')}"
    for declaration in parsed(plan).declarations:
        # An argument would keep its value while another round sets the variable.
        concurrent = [each.body for each in walk(declaration) if getattr(each, "together", False)]
        for body in (each for each in _sequences(declaration) if each not in concurrent):
            for first, last in itertools.combinations(range(len(body) + 1), 2):
                lines = body[first:last]
                if any(isinstance(each, n.TitledPart | n.AfterScenario) for each in lines):
                    continue
                given = (names_in(lines) & _defined(declaration)) - _defined(lines)
                assigned = {each.name.id for each in walk(lines) if isinstance(each, n.Assign)}
                if assigned & given or _defined(lines) & names_in(body[:first] + body[last:]):
                    continue
                call = f"{name}({', '.join(sorted(given))})" if given else name
                edited, start = _replaced(plan, lines, call), declaration.span.start
                steps = braces(f"steps {call}", _text(plan, lines))
                yield f"{edited[:start]}{steps}\n{edited[start:]}"


def name_value(plan: str) -> Iterator[str]:
    name = f"named{plan.count('let ')}"
    for statement in itertools.chain(*_sequences(parsed(plan))):
        for value in _evaluated_once(statement):
            if isinstance(value, n.Name | n.Number):
                continue
            edited, start = _replaced(plan, [value], name), statement.span.start
            definition = f"let {name} = {_text(plan, [value])}{_line_break(plan, statement)}"
            yield edited[:start] + definition + edited[start:]


def rename_variable(plan: str) -> Iterator[str]:
    file = parsed(plan)
    unused = sorted({"renamed", *AWKWARD_NAMES} - names_in(file))
    for old, new in itertools.product(sorted(_defined(file)), unused):
        yield re.sub(rf"\b{old}\b", new, plan)


def unroll_loop(plan: str) -> Iterator[str]:
    for loop in itertools.chain(*_sequences(parsed(plan))):
        match loop:
            case n.For(together=True) | n.RepeatTimes(together=True):
                continue
            case n.RepeatTimes(times=n.Number(value=count)):
                values = ["0"] * count
            case n.For(values=n.Range(low=n.Number(value=low), high=n.Number(value=high))):
                values = list(map(str, range(low, high + 1)))
            case n.For(values=n.ListLiteral(items=items)):
                values = [_text(plan, [item]) for item in items]
            case n.For(values=n.Call(function=n.Name(id="nodes"))):
                values = ["n1", "n2"]
            case _:
                continue
        lines = []
        if isinstance(loop, n.For):
            lines = [f"let {loop.name.id}_{turn} = {value}" for turn, value in enumerate(values)]
        for turn in range(len(values)):
            body = _text(plan, loop.body)
            for name in _defined(loop):
                body = re.sub(rf"\b{name}\b", f"{name}_{turn}", body)
            lines.append(body)
        yield _replaced(plan, [loop], _line_break(plan, loop).join(lines))


def reverse_expectations(plan: str) -> str:
    """Return the plan with each group of adjacent `expect` lines in the opposite order."""
    lines = plan.splitlines(keepends=True)
    for body in _sequences(parsed(plan)):
        for is_expect, group in itertools.groupby(body, lambda each: isinstance(each, n.Expect)):
            if is_expect:
                numbers = [each.span.line for each in group]
                place = slice(numbers[0] - 1, numbers[-1])
                lines[place] = reversed(lines[place])
    return "".join(lines)


REWRITES = {extract_steps: 3, name_value: 20, rename_variable: 4, unroll_loop: 2}
"""How often a test applies each edit to one plan. A single edit seldom hits a line that matters."""


def _sequences(root: n.Node) -> Iterator[tuple[n.Node, ...]]:
    for block in walk(root):
        if isinstance(block, _IN_ORDER) and getattr(block, "braces", True):
            yield tuple(each for each in block.body if not isinstance(each, n.Ids | n.Cluster))


def _defined(root: object) -> set[str]:
    names = set()
    for each in walk(root):
        match each:
            case n.Let(name=defined) | n.For(name=defined) | n.FaultDeclaration(parameters=defined):
                names |= names_in(defined)
    return names


def _evaluated_once(statement: n.Node) -> tuple[n.Node, ...]:
    match statement:
        case n.Expect(expectation=n.ExpectCondition(condition=n.CallOutcome())):
            return ()
        case n.Assign(value=n.ClientCall()):
            # This is a step that stores a response, and another name would pass on only its value.
            return ()
        case n.Expect(expectation=n.ExpectCondition(condition=value)) | n.When(condition=value):
            is_comparison = isinstance(value, n.Binary) and value.op not in ("and", "or")
            return (value, value.left, value.right) if is_comparison else (value,)
        case n.CallStatement(call=n.ClientCall() as call):
            return (*call.arguments, call.on)
        case n.FaultCall(arguments=values) | n.Fault(targets=values):
            return values
        case n.For(values=value) | n.Assign(value=value) | n.Wait(duration=value):
            return (value,)
    return ()


def _line_break(plan: str, statement: n.Node) -> str:
    """Keep the indentation, because a line that is indented further can continue the one above."""
    start = statement.span.start
    return "\n" + " " * (start - plan.rfind("\n", 0, start) - 1)


def _text(plan: str, nodes) -> str:
    return plan[nodes[0].span.start : nodes[-1].span.end]


def _replaced(plan: str, nodes, text: str) -> str:
    return plan[: nodes[0].span.start] + text + plan[nodes[-1].span.end :]
