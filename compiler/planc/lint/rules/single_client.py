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
        has_stress = plan.plan.stress_of(timeline.scenario) is not False
        for statement, expectation, _ in timeline.expectations(m.ExpectHistory):
            if expectation.property in _CONCURRENT and _has_single_client(
                timeline, expectation, has_stress=has_stress
            ):
                load = timeline.loads[0]
                setting = load.workload.clients or load.workload
                yield Finding(
                    statement.span,
                    f"`{expectation.property}` is checked with one client, so no operations "
                    "overlap",
                    help=_help(load.workload),
                    related=(Related(setting.span, "one client"),),
                )


def _help(workload: m.Workload) -> str:
    if not workload.is_implied:
        return "use several clients: clients 8"
    return (
        f"declare `workload {workload.name} on {workload.cluster.name}`, with the lines "
        f"`client {workload.client.name}` and `clients 8`"
    )


def _has_single_client(
    timeline: StaticTimeline, expectation: m.ExpectHistory, *, has_stress: bool
) -> bool:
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
        return not has_stress or load.operations is not None
    return number(load.clients) == 1
