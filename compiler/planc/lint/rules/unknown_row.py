"""Lint rule that flags a `covers` clause that names an entry missing from the project's
requirements catalogue.

Coverage is counted by catalogue row, so a misspelling such as `covers con-lineer` counts for
nothing. The rows come from the catalogue that planc.yaml names (`catalogue: FILE`). Without a
catalogue, the rule reports nothing.
"""

from collections.abc import Iterator

from planc.diagnostics import did_you_mean
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.syntax import nodes as n


@rule(
    "unknown-row",
    "A `covers` of a row that the project's catalogue does not have",
    bad="""
    scenario "it is consistent" {
      covers con-lineer
      run registers for 10s
      expect history is linearizable
    }
    """,
    good="""
    scenario "it is consistent" {
      covers con-linear
      run registers for 10s
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    if plan.catalogue is None:
        return
    for scenario in plan.file.tree.declarations:
        if isinstance(scenario, n.Scenario):
            for line in scenario.body:
                if not isinstance(line, n.Ids) or line.word != "covers":
                    continue
                for name in line.ids:
                    if name.id not in plan.catalogue:
                        yield Finding(
                            name.span,
                            f"the catalogue has no row `{name.id}`",
                            help=did_you_mean(name.id, plan.catalogue)
                            or "add the row to the catalogue, or name an existing row",
                        )
