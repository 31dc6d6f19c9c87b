"""Lint rule for duplicate rows in tables and duplicate values in loops.

Two identical rows run the same test twice. Usually one cell was meant to differ.
"""

from collections.abc import Iterator
from typing import Any

from planc import model as m
from planc.diagnostics import Related
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import shape

_HELP = "remove it, or change the cell that should differ"


@rule(
    "duplicate-row",
    "A duplicate row in a table, or a duplicate value in a `for`",
    bad="""
    scenario "{method} is answered" {
      cases
        | method |
        | GET    |
        | GET    |

      let reply = http method "{url(any 1 of store, http)}/health"
      expect reply.code == 200
    }
    """,
    good="""
    scenario "{method} is answered" {
      cases
        | method |
        | GET    |
        | HEAD   |

      let reply = http method "{url(any 1 of store, http)}/health"
      expect reply.code == 200
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for scenario in plan.plan.scenarios:
        rows: list[tuple[m.Expression, ...]] = []
        if scenario.cases is not None and scenario.cases.file:
            yield from _repeated_in_file(scenario.cases)
        elif scenario.cases is not None:
            yield from _repeated(list(scenario.cases.rows), "the row")
        for loop in scenario.loops:
            if isinstance(loop.values, m.ListOf):
                rows = [(each,) for each in loop.values.items]
                yield from _repeated(rows, "the value")


def _repeated_in_file(cases: m.Cases) -> Iterator[Finding]:
    seen: dict[Any, m.StoredRow] = {}
    for cells, row in zip(cases.rows, cases.details, strict=True):
        if row.stored and (first := seen.setdefault(shape(cells), row.stored)) is not row.stored:
            message = f"{row.stored.place} repeats {first.place}, so the same test runs twice"
            yield Finding(row.span, message, help=_HELP)


def _repeated(rows: list[tuple[m.Expression, ...]], noun: str) -> Iterator[Finding]:
    seen: dict[Any, m.Expression] = {}
    for row in rows:
        key = shape(row)
        if key in seen and row:
            yield Finding(
                row[0].span.to(row[-1].span),
                f"{noun} is a duplicate, so the same test runs twice",
                help=_HELP,
                related=(Related(seen[key].span, "the first occurrence"),),
            )
        if row:
            seen.setdefault(key, row[0])
