"""Lint rule that flags a `skip on` backend exclusion without a reason.

A skipped scenario tests nothing on that backend, and the report can show only the reason that the
plan gives. State the reason, so that the next reader knows when the line can be removed.
"""

from collections.abc import Iterator

from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import File
from planc.syntax import nodes as n


@rule(
    "skip-without-reason",
    "A `skip on` without a reason",
    scope="file",
    bad="""
    scenario "disks fill up" {
      skip on local
      run registers for 10s {
        at 2s  fill disk of n1 for 2s
      }
      expect history is linearizable
    }
    """,
    good="""
    scenario "disks fill up" {
      skip on local "disks are shared there"
      run registers for 10s {
        at 2s  fill disk of n1 for 2s
      }
      expect history is linearizable
    }
    """,
)
def check(file: File) -> Iterator[Finding]:
    for scenario in file.tree.declarations:
        if isinstance(scenario, n.Scenario):
            for line in scenario.body:
                if isinstance(line, n.Ids) and line.word == "skip on" and line.reason is None:
                    yield Finding(
                        line.span,
                        "the scenario is skipped without a reason",
                        help=f'write `{file.text(line.span).strip()} "reason"`',
                    )
