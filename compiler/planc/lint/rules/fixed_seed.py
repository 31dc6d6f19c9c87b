"""Lint rule for seeds that are fixed in the plan.

A fixed seed ties a scenario to one schedule. Choose seeds on the command line instead:
`planc run --repeat N` tries several, and `planc run --seed N` replays a failure. If the seed makes
the scenario a regression test for a known bug, write `allow fixed-seed "..."`.
"""

from collections.abc import Iterable, Iterator

from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import File
from planc.syntax import nodes as n


@rule(
    "fixed-seed",
    "A seed that is fixed in the plan",
    scope="file",
    bad="""
    scenario "chaos" {
      seed 7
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
def check(file: File) -> Iterator[Finding]:
    header = file.tree.header.body if file.tree.header else ()
    scenarios = [node.body for node in file.tree.declarations if isinstance(node, n.Scenario)]
    for owner, body in [("plan", header), *(("scenario", each) for each in scenarios)]:
        for line in _settings(body, "seed"):
            yield Finding(
                line.span,
                f"the seed of the {owner} is fixed, so every run is the same",
                help="remove it, and replay a run with `planc run --seed N`",
            )


def _settings(lines: Iterable[n.Node], word: str) -> list[n.Setting]:
    return [line for line in lines if isinstance(line, n.Setting) and line.word == word]
