"""Lint rule that flags scenarios that declare neither a requirement that they cover nor a planted
bug that they catch.

If a scenario names no catalogue row and no planted bug, coverage does not count it, and `planc
mutate` cannot show that it is able to fail.

List the rows that it `covers` or, better, the planted bugs that it `catches`. For a table of calls
or a demonstration, write `allow covers-nothing "..."`. The rule reports nothing if the project has
no catalogue and the plan's services have no planted bugs besides those of bundled libraries.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.syntax.printer import requirement_id
from planc_host.bundled_libraries import is_bundled


@rule(
    "covers-nothing",
    "A scenario that covers no row and catches no planted bug",
    bad="""
    scenario "it works" {
      run registers for 10s
      expect history is linearizable
    }
    """,
    good="""
    scenario "it works" {
      covers  con-linear
      catches stale_read
      run registers for 10s
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    services = (each for each in plan.plan.declarations if isinstance(each, m.Service))
    plants = (plant for service in services for plant in service.plants)
    bugs = [plant.name for plant in plants if not is_bundled(plant.span.path)]
    hints = [
        f"rows of the catalogue (`covers {requirement_id(row)}`)"
        for row in sorted(plan.catalogue or ())[:1]
    ]
    hints += [f"the planted bugs that it must detect (`catches {bug}`)" for bug in bugs[:1]]
    if hints:
        for scenario in plan.plan.scenarios:
            if not scenario.covers and not scenario.catches:
                yield Finding(
                    scenario.title.span,
                    "the scenario covers nothing and catches nothing",
                    help=f"name {', or '.join(hints)}",
                )
