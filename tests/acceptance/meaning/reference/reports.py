"""The lines that `planc check` must report, because they may not mean what they say."""

from itertools import pairwise

from planc.syntax import nodes as n
from planc.syntax.traversal import walk

from .expressions import RESPONSE_FIELDS, is_choice

WATCHES = n.WaitUntil | n.Eventually | n.Stays | n.Always | n.Never


def refused_lines(file):
    """Return the lines with a name that has two meanings, or that cannot mean one value."""
    values = [each.value for each in file.declarations if isinstance(each, n.Let)]
    early = [each for each in values if "store" in names_in(each) and not is_choice(each)]
    hidden = (
        statement
        for statement, _, names in _statements(file.declarations, set())
        if (has := _has_of(statement)) and names_in(has) & RESPONSE_FIELDS & names
    )
    return {each.span.line for each in (*early, *hidden, *_changing_arguments(file))}


def misplaced_lines(file):
    """Return the lines that cannot do what they say in the place where they stand."""
    return {each.span.line for each in _misplaced(file)}


def _misplaced(file):
    for statement in walk(file.declarations):
        match statement:
            case n.Run(body=body) | n.Over(body=body):
                yield from _starting_first(body or ())
            case n.Together(body=[n.For(together=False) | n.RepeatTimes(together=False)]):
                yield statement
            case n.Scenario(body=[*_, n.Always() | n.Never() as last]):
                yield last
            case n.Stays(condition=n.Binary(left=n.Name(), right=n.Number())):
                yield statement


def _starting_first(timeline):
    is_below_at = is_below_eventually = False
    for line in timeline:
        is_step = isinstance(line, n.Expect | n.Eventually | n.Stays | n.CallStatement | n.Fault)
        if (is_step and is_below_at) or (is_below_eventually and isinstance(line, n.Eventually)):
            yield line
        is_below_at |= isinstance(line, n.At) and getattr(line.when, "value", None) != 0
        is_below_eventually |= isinstance(line, n.Eventually)


def lines_without_a_node(file):
    """Return the checks that apply a function to each status, directly after a lasting outage."""
    lines = set()
    for block in walk(file.declarations):
        body = getattr(block, "body", None)
        for fault, check in pairwise(body if isinstance(body, tuple) else ()):
            is_outage = isinstance(fault, n.Fault) and fault.kind in ("crash", "stop")
            names = names_in(check) if is_outage and fault.duration is None else set()
            if names & {"same", "sum", "min", "max", "sorted"} and "running" not in names:
                lines.add(check.span.line)
    return lines


def _changing_arguments(file):
    blocks = {e.name.id: e for e in file.declarations if isinstance(e, n.FaultDeclaration)}
    for use in walk(file.declarations):
        if isinstance(use, n.FaultCall) and (block := blocks.get(use.name.id)):
            parts = list(walk(block.body))
            repeated = names_in(tuple(e for e in parts if isinstance(e, n.RepeatEvery)))
            watched = [names_in(e.condition) for e in parts if isinstance(e, WATCHES)]
            for parameter, argument in zip(block.parameters, use.arguments, strict=True):
                reads_status = any(getattr(e, "name", None) == "status" for e in walk(argument))
                is_chosen_again = parameter.id in repeated and is_choice(argument)
                if is_chosen_again or ({parameter.id} in watched and reads_status):
                    yield argument


def reported_lines(file):
    return {each.span.line for each in _reported(file)}


def names_in(part):
    return {each.id for each in walk(part) if isinstance(each, n.Name)}


def _statements(body, outer_names):
    """Yield each statement, the names of the outer blocks, and all names that it sees."""
    names = set(outer_names)
    for statement in body:
        yield statement, outer_names, frozenset(names)
        given = set()
        match statement:
            case n.Let(name=name):
                names.add(name.id)
            case n.For(name=name):
                given = {name.id}
            case n.FaultDeclaration(parameters=parameters):
                given = names_in(parameters)
        for part in ("body", "otherwise", "choices"):
            yield from _statements(getattr(statement, part, None) or (), names | given)


def _has_of(statement):
    match statement:
        case n.Expect(expectation=n.ExpectCondition(condition=n.CallOutcome(form="has") as it)):
            return it.has
    return None


def _reported(file):
    for statement, outer_names, _ in _statements(file.declarations, set()):
        match statement:
            case n.Let(name=name) if name.id in outer_names:
                yield statement
            case n.Expect() if (has := _has_of(statement)) and not names_in(has) & RESPONSE_FIELDS:
                yield statement
            case n.Together(body=[_]):
                yield statement
            case n.Scenario(loops=[n.ForEach(values=n.ListLiteral(items=[]))]):
                yield statement
