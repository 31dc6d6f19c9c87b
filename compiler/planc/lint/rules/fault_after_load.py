"""Lint rule for faults that start after the last operation.

A fault is visible only while clients send requests. If it starts after the last operation, nothing
is recorded while it is active, and availability, recovery and the history are the same as without
it. A scenario that checks only the final state, as `no acknowledged write is lost` does, is exempt.

`operations N` ends a workload early, regardless of `for`: at 100/s, 500 operations take 5 s. Inject
the fault earlier, or make the workload longer.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.timeline import READ_AT_THE_END


@rule(
    "fault-after-load",
    "A fault that starts after its workload has ended",
    bad="""
    workload few on store {
      client     kv_client
      rate       100/s
      mix        read 50%, write 50%
      operations 500
    }

    scenario "a crash loses nothing" {
      run few for 30s {
        at 10s  crash leader(store) for 5s
      }
      expect history is linearizable
    }
    """,
    good="""
    scenario "a crash loses nothing" {
      run registers for 30s {
        at 10s  crash leader(store) for 5s
      }
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        properties = {each.property for _, each, _ in timeline.expectations(m.ExpectHistory)}
        if properties and properties.issubset(READ_AT_THE_END) and not timeline.limits:
            continue
        for timed_fault in timeline.faults:
            loads = timed_fault.block.loads
            lengths = [load.length for load in loads]
            if (
                timed_fault.start is None
                or not loads
                or None in lengths
                or timed_fault.block.has_suite
            ):
                continue
            last = max(length for length in lengths if length is not None)
            if timed_fault.start >= last:
                yield Finding(
                    timed_fault.place.span,
                    f"the fault starts at {timed_fault.start:g}s, but the last operation is due at "
                    f"{last:g}s",
                    label="no requests are sent while it is active",
                    help="start it earlier, or raise `operations`",
                )
