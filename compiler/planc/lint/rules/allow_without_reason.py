"""Lint rule that flags an `allow` suppression without a reason.

The next reader needs the reason to decide whether the suppression still applies.
"""

from collections.abc import Iterator

from planc.lint.rule import Finding, rule


@rule(
    "allow-without-reason",
    "An `allow` with an empty reason",
    scope="allow",
    bad="""
    scenario "chaos" {
      allow fixed-seed ""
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
