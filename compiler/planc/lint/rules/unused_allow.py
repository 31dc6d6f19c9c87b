"""Lint rule that flags an `allow` suppression that suppresses no finding.

The finding has disappeared, because the plan was fixed or the rule was improved. A leftover `allow`
would hide the next finding.
"""

from collections.abc import Iterator

from planc.lint.rule import Finding, rule


@rule(
    "unused-allow",
    "An `allow` that suppresses nothing",
    scope="allow",
    fixable=True,
    bad="""
    scenario "chaos" {
      allow fixed-seed "regression test for a known bug"
      run registers for 10s {
        at 2s  crash any 2 of store for 2s
      }
      expect history is linearizable
    }
    """,
    good="""
    scenario "chaos" {
      run registers for 10s {
        at 2s  crash any 2 of store for 2s
      }
      expect history is linearizable
    }
    """,
)
def check(subject: object) -> Iterator[Finding]:
    """Yield nothing, because the linter evaluates this rule itself after all other rules."""
    yield from ()
