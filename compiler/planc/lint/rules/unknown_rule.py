"""Lint rule that flags an `allow` suppression that names an unknown lint rule.

A misspelt rule name suppresses nothing, although it appears to. `planc lint --list` shows the
rules. A plug-in's rules are known only if planc.yaml enables the plug-in.
"""

from collections.abc import Iterator

from planc.lint.rule import Finding, rule


@rule(
    "unknown-rule",
    "An `allow` of a rule that does not exist",
    scope="allow",
    bad="""
    scenario "chaos" {
      allow fixd-seed "regression test for a known bug"
      seed 7
      run registers for 10s {
        at 2s  crash any 2 of store for 2s
      }
      expect history is linearizable
    }
    """,
    good="""
    scenario "chaos" {
      allow fixed-seed "regression test for a known bug"
      seed 7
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
