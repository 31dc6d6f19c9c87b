"""The division of a scenario's statements into titled parts.

A title changes only which runs a measure covers, so its lines stand directly in the body of the
scenario, and most tools need not know of parts. The variables of one body must have distinct names.
If a part defines a name that the scenario has elsewhere, that name gets primes, as in `reply'`.
"""

from collections.abc import Callable, Iterator
from itertools import groupby
from typing import Any

from planc import model as m
from planc.model.blocks import definitions

Body = tuple[m.Statement, ...]
_PRIME = "'"


def with_distinct_names(body: Body, taken: set[str]) -> Iterator[m.Statement]:
    """Yield the statements of a part with names that are not `taken`, and add those to the set."""
    names: dict[str, str] = {}
    for statement in body:
        renamed = _renamed(statement, lambda name: names.get(name, name))
        for each in definitions((statement,)):
            names[each.name] = each.name
            while names[each.name] in taken:
                names[each.name] += _PRIME
            taken.add(names[each.name])
        yield _with_definitions(renamed, names)


def sections(scenario: m.Scenario) -> Iterator[tuple[m.TitledPart | None, Body]]:
    """Yield each part with its statements as they are written, and the statements in between."""

    def part_of(statement: m.Statement) -> m.TitledPart | None:
        start = statement.span.start
        return next((e for e in scenario.parts if e.span.start <= start < e.span.end), None)

    for part, statements in groupby(scenario.body, part_of):
        body = tuple(statements)
        yield part, _renamed(body, lambda name: name.rstrip(_PRIME)) if part else body


def _with_definitions(statement: m.Statement, names: dict[str, str]) -> m.Statement:
    if isinstance(statement, m.Together):
        return statement.changed(body=tuple(_with_definitions(e, names) for e in statement.body))
    if isinstance(statement, m.Bind) and not statement.is_update:
        return statement.changed(name=names.get(statement.name, statement.name))
    return statement


def _renamed(node: Any, new_name: Callable[[str], str]) -> Any:
    if type(node) is tuple:
        return tuple(_renamed(each, new_name) for each in node)
    if not isinstance(node, m.Part):
        return node
    fields = {key: _renamed(value, new_name) for key, value in node.__dict__.items()}
    if isinstance(node, m.Bind) or (isinstance(node, m.Reference) and node.means == "variable"):
        fields["name"] = new_name(node.name)
    return node.changed(**fields)
