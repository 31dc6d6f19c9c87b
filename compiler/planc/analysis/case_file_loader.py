"""Compile-time loader for `cases from "orders.csv"`.

The rows become constants of the generated module, so no cell is ever parsed as a part of a plan.
Their spans are that of the path, because diagnostics and suppressions belong to plan files.
"""

from __future__ import annotations

import json

from planc import model as m
from planc.analysis.data_files import find_data_file, literal_of
from planc.analysis.resolver_base import ResolverBase
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_formats.case_files.records import BadCaseFile
from planc_formats.case_files.table import Row, read_table


def load_cases(resolver: ResolverBase, table: Span, path: n.Text) -> m.Cases | None:
    """Return the table in a file, or None if it cannot be read."""
    span, name = path.span, resolver.plain(path, "the path")
    if resolver.modules is None or (file := find_data_file(resolver, name, span)) is None:
        return None
    try:
        if (data := resolver.modules.project.data(file)) is None:
            raise BadCaseFile(1, "the file cannot be read", "check its permissions")
        rows = read_table(name, data)
    except BadCaseFile as error:
        message = f"{file}:{error.line}: {error}"
        resolver.problems.report("bad-case-file", span, message, help=error.help)
        return None
    columns = tuple(rows[0].values)
    return m.Cases(
        span=table,
        columns=columns,
        rows=tuple(tuple(literal_of(row.values[each], span) for each in columns) for row in rows),
        details=tuple(_details(row, file, span) for row in rows),
        file=file,
    )


def _details(row: Row, file: str, span: Span) -> m.RowDetails:
    stored = m.StoredRow(
        place=f"{file}:{row.line}", json=json.dumps(row.values, ensure_ascii=False)
    )
    return m.RowDetails(span=span, tags=row.tags, xfail=row.xfail, stored=stored)
