"""Lint rule for an invariant across services that cannot be decided where it is in a `run` block.

`appears` and `agrees with` cover the operations that were acknowledged before they start, and they
watch for their whole bound. At the start of a block there is no operation yet, and at its end the
check is cancelled. Both make the scenario inconclusive.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import number


@rule(
    "invariant-misplaced",
    "An `appears` or `agrees with` that starts too early in a block, or too late",
    bad="""
    scenario "the replicas agree" {
      run registers for 10s {
        at 8s  expect call kv_client.read("a") on n1 agrees with call kv_client.read("a") on n2 within 5s
      }
    }
    """,  # noqa: E501
    good="""
    scenario "the replicas agree" {
      run registers for 10s
      expect call kv_client.read("a") on n1 agrees with call kv_client.read("a") on n2 within 5s
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for block in timeline.blocks:
            if not block.part:
                continue
            earlier = any(load.block.order < block.order for load in timeline.loads)
            for start, invariant in _invariants(block.part.body):
                end = start + (number(invariant.within) or 0.0)
                if not start and invariant.selection is not None and block.loads and not earlier:
                    message = "the check starts before the workload has sent an operation"
                elif block.length is not None and end >= block.length:
                    message = (
                        f"the check lasts until {end:g}s, but the block ends at {block.length:g}s"
                    )
                else:
                    continue
                yield Finding(invariant.span, message, help="move it after the block")


def _invariants(body: tuple[m.Statement, ...]) -> Iterator[tuple[float, m.CrossServiceCheck]]:
    """Yield the invariants whose start in the block is known."""
    for each in body:
        start, first = (
            (number(each.when), each.body[:1]) if isinstance(each, m.At) else (0.0, (each,))
        )
        match first:
            case (m.Expect(expectation=m.ExpectAppears() | m.ExpectAgrees() as found),):
                if start is not None:
                    yield start, found
