"""Expansion of a parametrized scenario (`cases`, or `for` after its title) into plain scenarios."""

import json
from collections.abc import Iterator, Mapping
from contextlib import suppress
from itertools import product
from math import prod

from planc import model as m
from planc.hunt.plans.syntax_node_helpers import GENERATED, names_in
from planc.syntax import nodes as n
from planc.syntax.printer.generated_nodes import Unprintable, value_node
from planc.syntax.traversal import substitute, walk, with_fields

_MAX_CASES = 6
"""The number of cases of one scenario that become base scenarios. They are evenly spaced."""
_TITLE = n.Text(GENERATED, ("one of its cases",))


def selected_cases(scenario: n.Scenario, model: m.Scenario) -> Iterator[dict[str, n.Expr]]:
    """Yield the values of each selected case, or none if a loop has no literal list."""
    dimensions = [_rows(table, model) for table in scenario.body if isinstance(table, n.Cases)]
    for loop in scenario.loops:
        values = loop.values.items if isinstance(loop.values, n.ListLiteral) else ()
        dimensions.append([{loop.name.id: value} for value in values])
    stride = -(-prod(map(len, dimensions)) // _MAX_CASES)
    for index, parts in enumerate(product(*dimensions)):
        if not index % stride:
            yield {k: value for part in parts for k, value in part.items()}


def _rows(table: n.Cases, model: m.Scenario) -> list[dict[str, n.Expr]]:
    if table.path is None:
        names = [name.id for name in table.columns]
        return [dict(zip(names, row, strict=True)) for row in table.rows]
    assert model.cases is not None
    rows = []
    for cells, details in zip(model.cases.rows, model.cases.details, strict=True):
        assert details.stored is not None
        texts = {
            _inserted(name): each.cell_text
            for name, each in zip(model.cases.columns, cells, strict=True)
            if isinstance(each, m.Constant) and each.cell_text
        }
        with suppress(Unprintable):
            values = json.loads(details.stored.json) | texts
            rows.append({name: value_node(each) for name, each in values.items()})
    return rows


def _inserted(name: str) -> str:
    """Return the key of a value's text in a string, if that differs from the value's own."""
    return f"{{{name}}}"


def with_taken_values(scenario: n.Scenario, values: Mapping[str, n.Expr]) -> n.Scenario:
    """Return one case, in which a unique value has a `let`, so that all its uses agree."""
    unique = {k: value for k, value in values.items() if "unique_number" in names_in(value)}
    case = with_values(scenario, {k: value for k, value in values.items() if k not in unique})
    lets = (n.Let(GENERATED, n.Name(GENERATED, k), value) for k, value in unique.items())
    return with_fields(case, body=(*lets, *case.body))


def with_values(scenario: n.Scenario, values: Mapping[str, n.Expr]) -> n.Scenario:
    # In `set size = size`, only the second name is a variable.
    assigned = {
        node.name.span if isinstance(node, n.Let) else node.arguments[0].span
        for node in walk(scenario)
        if isinstance(node, n.Let) or (isinstance(node, n.Setting) and node.word == "set")
    }
    texts = (node for node in walk(scenario) if isinstance(node, n.Text))
    in_strings = {part.span for each in texts for part in each.parts if isinstance(part, n.Name)}

    def value_of(node: n.Node) -> n.Node | None:
        if isinstance(node, n.Name) and node.span in in_strings and _inserted(node.id) in values:
            return values[_inserted(node.id)]
        if isinstance(node, n.Name) and node.span not in assigned:
            return values.get(node.id)
        return None

    body = tuple(each for each in scenario.body if not isinstance(each, n.Cases))
    return substitute(with_fields(scenario, title=_TITLE, loops=(), body=body), value_of)
