"""Lint rule for table columns and loop variables that no step reads.

A scenario with a table or a `for` produces one test for each row or value. If its steps read none
of the values, these are the same test under different titles. A column may be used only in the
title, provided that the steps read another column. A file of cases may have further columns,
because other scenarios may share it.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.name_usage import used_names
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import File
from planc.syntax import nodes as n
from planc.syntax.variables import bound_names


@rule(
    "unused-column",
    "A column of a table, or a scenario's `for`, that its steps do not read",
    scope="file",
    bad="""
    scenario "{size} nodes elect a leader" for size in [3, 5, 7] {
      eventually within 5s  count(leaders(store)) == 1
    }
    """,
    good="""
    scenario "{size} nodes elect a leader" for size in [3, 5, 7] {
      cluster sized {
        nodes size of kv
      }
      eventually within 5s  count(leaders(sized)) == 1
    }
    """,
)
def check(file: File) -> Iterator[Finding]:
    for node in file.tree.declarations:
        if not isinstance(node, n.Scenario):
            continue
        read = used_names([each for each in node.body if not isinstance(each, n.Cases)])
        later = used_names([loop.values for loop in node.loops])
        tables = [each for each in node.body if isinstance(each, n.Cases)]
        titles = used_names([node.title])
        variables = (name for loop in node.loops for name in bound_names(loop.name))
        names = [(name, "the loop variable") for name in variables]
        for table in tables:
            if table.path is not None:
                yield from _unread_file(file, table, read)
            title_names = (
                titles if read.intersection(column.id for column in table.columns) else set()
            )
            names += [
                (column, "the column") for column in table.columns if column.id not in title_names
            ]
        for name, noun in names:
            if name.id not in read | later:
                titled = name.id in titles
                yield Finding(
                    name.span,
                    f"{'only the title reads' if titled else 'nothing reads'} {noun} `{name.id}`",
                    help="use it in the steps; otherwise all of these tests are the same",
                )


def _unread_file(file: File, table: n.Cases, read: set[str]) -> Iterator[Finding]:
    plan = file.model()
    if isinstance(plan, m.Plan):
        for cases in (each.cases for each in plan.scenarios):
            if cases is not None and cases.span == table.span and read.isdisjoint(cases.columns):
                yield Finding(
                    table.span,
                    f"the body of the scenario reads no column of `{cases.file}`",
                    help="use one in the steps; otherwise all of these tests are the same",
                )
