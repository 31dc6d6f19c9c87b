"""Compile-time loader for `cases from "orders.csv"`.

The rows become constants of the generated module, so no cell is ever parsed as a part of a plan.
Their spans are that of the path, because diagnostics and suppressions belong to plan files.
"""

import json
from functools import partial
from typing import Any

from planc import model as m
from planc.analysis.expressions.data_files import find_data_file, literal_of
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.diagnostics import Severity
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc_formats.case_files.records import BadCaseFile, Reading, Written
from planc_formats.case_files.table import Row, read_table


def load_cases(
    resolver: ResolverBase, scenario: n.Scenario, table: Span, path: n.Text
) -> m.Cases | None:
    """Return the table in a file, or None if it cannot be read."""
    span, name = path.span, resolver.plain(path, "the path")
    if resolver.modules is None or (file := find_data_file(resolver, name, span)) is None:
        return None

    def report(problem: BadCaseFile, severity: Severity) -> None:
        message = f"{file}:{problem.line}: {problem}"
        resolver.problems.report(
            "bad-case-file", span, message, help=problem.help, severity=severity
        )

    warn = partial(report, severity=Severity.WARNING)
    try:
        if (data := resolver.modules.project.data(file)) is None:
            raise BadCaseFile(1, "the file cannot be read", "check its permissions")
        rows = read_table(name, data, Reading(_calculated(scenario), _values(scenario), warn))
    except BadCaseFile as error:
        report(error, Severity.ERROR)
        return None
    columns = tuple(rows[0].values)
    return m.Cases(
        span=table,
        columns=columns,
        rows=tuple(tuple(literal_of(row.values[each], span) for each in columns) for row in rows),
        details=tuple(_details(row, file, span) for row in rows),
        file=file,
    )


def _calculated(scenario: n.Scenario) -> set[str]:
    """Return the names in arithmetic, or beside a number. `+` alone may also join strings."""
    found = set()
    for node in walk(scenario):
        if isinstance(node, n.Binary):
            sides = (node.left, node.right)
            if node.op in ("-", "*", "/") or any(isinstance(each, n.Number) for each in sides):
                found |= {each.id for side in sides for each in _terms(side)}
    return found


def _terms(node: n.Expr) -> list[n.Name]:
    if isinstance(node, n.Binary) and node.op == "+":
        return [*_terms(node.left), *_terms(node.right)]
    return [node] if isinstance(node, n.Name) else []


def _values(scenario: n.Scenario) -> set[str]:
    """Return the names that are not only inserted into strings."""
    nodes = list(walk(scenario))
    inserted = {id(part) for node in nodes if isinstance(node, n.Text) for part in node.parts}
    return {each.id for each in nodes if isinstance(each, n.Name) and id(each) not in inserted}


def _as_json(value: Any) -> str:
    """Write a number with the digits of its cell, so that a diff shows an edit of them."""
    match value:
        case Written():
            return value.text.strip().lower()
        case dict():
            return "{" + ", ".join(f"{_as_json(k)}: {_as_json(e)}" for k, e in value.items()) + "}"
        case list():
            return "[" + ", ".join(map(_as_json, value)) + "]"
    return json.dumps(value, ensure_ascii=False)


def _details(row: Row, file: str, span: Span) -> m.RowDetails:
    stored = m.StoredRow(place=f"{file}:{row.line}", json=_as_json(row.values))
    return m.RowDetails(span=span, tags=row.tags, xfail=row.xfail, stored=stored)
