"""The lines that `planc check` must report, because they may not mean what they say."""

from __future__ import annotations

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
    reported = list(_reported(file))
    clusters = {each.name.id for each in file.declarations if isinstance(each, n.Cluster)}
    if clusters - named_clusters(file):
        reported += _scenarios(file)  # Its workers do not start.
    return {each.span.line for each in reported}


def named_clusters(file):
    return names_in(_scenarios(file))


def _scenarios(file):
    return tuple(each for each in file.declarations if isinstance(each, n.Scenario))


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
            case n.Scenario(body=[*_, n.Always() | n.Never() as last]):
                yield last
