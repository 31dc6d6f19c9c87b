"""Lint rule for concurrency properties that are checked with one client.

A single client waits for each response before it sends the next request, so no operations overlap
and no concurrency anomaly can occur. Such a history is linearizable whenever every read returns the
client's own last write.
"""

from collections.abc import Iterator

from planc import model as m
from planc.diagnostics import Related
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import number
from planc.lint.timeline import StaticTimeline

_CONCURRENT = frozenset({
    "linearizable", "sequential", "serializable", "strict-serializable", "snapshot-isolated",
    "strong-snapshot-isolated", "session-serializable", "repeatable-read", "mutually-exclusive",
    "fenced", "unique-ids",
})  # fmt: skip


@rule(
    "single-client",
    "A concurrency property that is checked with only one client",
    bad="""
    workload lonely on store {
      client  kv_client
      clients 1
      rate    50/s
      mix     read 50%, write 50%
    }

    scenario "it is consistent" {
      run lonely for 10s
      expect history is linearizable
    }
    """,
    good="""
    scenario "it is consistent" {
      run registers for 10s
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for statement, expectation, _ in timeline.expectations(m.ExpectHistory):
            if expectation.property in _CONCURRENT and _has_single_client(timeline, expectation):
                load = timeline.loads[0]
                setting = load.workload.clients or load.workload
                yield Finding(
                    statement.span,
                    f"`{expectation.property}` is checked with one client, so no operations "
                    "overlap",
                    help="use several clients: clients 8",
                    related=(Related(setting.span, "one client"),),
                )


def _has_single_client(timeline: StaticTimeline, expectation: m.ExpectHistory) -> bool:
    if timeline.calls:
        return False
    workload = expectation.workload
    loads = [
        load for load in timeline.loads if workload is None or load.workload.key == workload.key
    ]
    if len(loads) != 1:
        return False
    load = loads[0].workload
    if load.clients is None:
        return load.default_clients(timeline.known.get(load.cluster.key)) == 1
    return number(load.clients) == 1
