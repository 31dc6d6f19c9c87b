"""A scenario with cases, or with `for` in its title, as plans that have one of them written out."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product
from math import prod

from planc.hunt.statement_filter import walk
from planc.syntax import nodes as n

_MOST = 6
"""Rows of a scenario that are hunted from, spread over all of them."""


def used_declarations(scenario: n.Scenario, text: str) -> Iterator[str]:
    """Yield the text of the plan for each row; none where values are not there to be read."""
    tables = [each for each in scenario.body if isinstance(each, n.Cases)]
    choices = [[dict(zip((name.id for name in table.columns), row, strict=True))
                for row in table.rows] for table in tables]  # fmt: skip
    for loop in scenario.loops:
        values = loop.values.items if isinstance(loop.values, n.ListLiteral) else ()
        choices.append([{loop.name.id: value} for value in values])
    every = -(-prod(map(len, choices)) // _MOST)
    for number, parts in enumerate(product(*choices)):
        if not number % every:
            row = {name: value for part in parts for name, value in part.items()}
            yield _with_row(scenario, row, text)


def _with_row(scenario: n.Scenario, row: dict[str, n.Expr], text: str) -> str:
    edits = {(each.span.start, each.span.end): "" for each in scenario.loops}
    edits[scenario.title.span.start, scenario.title.span.end] = '"one of its cases"'
    for step in scenario.body:
        if isinstance(step, n.Cases):
            edits[step.span.start, step.span.end] = ""
            continue
        for each in walk(step):
            # In `set size = size` the first is the parameter's own name.
            is_set = text[each.span.end :].lstrip(" ")[:2].rstrip() == "="
            if isinstance(each, n.Name) and each.id in row and not is_set:
                value = row[each.id].span
                edits[each.span.start, each.span.end] = text[value.start : value.end]
    for (start, end), new in sorted(edits.items(), reverse=True):
        text = text[:start] + new + text[end:]
    return text
