"""The lines that `planc check` must report, because they may not mean what they say."""

from __future__ import annotations

from planc.syntax import nodes as n
from planc.syntax.traversal import walk

from .expressions import RESPONSE_FIELDS, is_choice


def reported_lines(file):
    values = [each.value for each in file.declarations if isinstance(each, n.Let)]
    read_again = [each for each in values if "store" in names_in(each) and not is_choice(each)]
    reported = [*read_again, *_reported(file.declarations, set())]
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


def _reported(body, outer_names):
    names = set(outer_names)
    for statement in body:
        given = set()
        match statement:
            case n.Let(name=name):
                if name.id in outer_names:
                    yield statement
                names.add(name.id)
            case n.For(name=name):
                given = {name.id}
            case n.FaultDeclaration(parameters=parameters):
                given = names_in(parameters)
            case n.Expect(expectation=n.ExpectCondition(condition=n.CallOutcome(form="has") as it)):
                fields = names_in(it.has) & RESPONSE_FIELDS
                if not fields or fields & names:
                    yield statement
            case n.Together(body=[_]):
                yield statement
            case n.Scenario(loops=[n.ForEach(values=n.ListLiteral(items=[]))]):
                yield statement
            case n.Scenario(body=[*_, n.Always() | n.Never() as last]):
                yield last
        for part in ("body", "otherwise", "choices"):
            yield from _reported(getattr(statement, part, None) or (), names | given)
