"""Lint rule that flags a ramp of the rate or the clients that lasts longer than its run.

In a run of 20 s, `rate 100/s to 1000/s over 60s` ends at 400/s. The plan appears to test the system
at 1000/s, but never does.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import number


@rule(
    "ramp-cut-short",
    "A ramp that takes longer than the run",
    bad="""
    workload growing on store {
      client  kv_client
      clients 64
      rate    100/s to 1000/s over 60s
      mix     read 50%, write 50%
    }

    scenario "under load" {
      run growing for 20s
      expect error rate < 1%
    }
    """,
    good="""
    workload growing on store {
      client  kv_client
      clients 64
      rate    100/s to 1000/s over 10s
      mix     read 50%, write 50%
    }

    scenario "under load" {
      run growing for 20s
      expect error rate < 1%
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for load in timeline.loads:
            ramp, length = load.workload.rate or load.workload.client_ramp, load.block.length
            what = "the rate rises" if load.workload.rate else "the number of clients changes"
            over = number(ramp.over) if ramp else None
            overridden = isinstance(load.block.part, m.Run) and load.block.part.rate is not None
            if (
                ramp
                and over is not None
                and length is not None
                and over > length
                and not overridden
            ):
                yield Finding(
                    ramp.span,
                    f"{what} for {over:g}s, but the run ends after {length:g}s",
                    help="make the run longer or the ramp shorter",
                )
