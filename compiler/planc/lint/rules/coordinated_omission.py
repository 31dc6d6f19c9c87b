"""Lint rule for latency percentiles that are measured in a closed loop.

In a closed loop, a client sends no requests while it waits for a slow response. The requests that
would also have been slow are never sent, so a stall of one second counts once instead of a hundred
times. This is called coordinated omission. It makes percentiles look best exactly when the system
is slow.

Give the workload a `rate`, so that latency is measured from each operation's scheduled start. The
mean latency and the throughput of a closed loop are still meaningful.
"""

from collections.abc import Iterator

from planc.diagnostics import Related
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject


@rule(
    "coordinated-omission",
    "A latency percentile of a closed-loop workload",
    bad="""
    workload closed on store {
      client  kv_client
      clients 8
      mix     read 60%, write 40%
    }

    scenario "it is quick" {
      run closed for 10s
      expect p99 latency < 100ms
    }
    """,
    good="""
    scenario "it is quick" {
      run registers for 10s
      expect p99 latency < 100ms
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for _, expectation in timeline.limits:
            measure = expectation.measure
            if measure.name != "latency" or not _is_tail_statistic(measure.stat):
                continue
            if _is_lower_bound(expectation.form):
                continue
            closed = [
                load
                for load in timeline.loads
                if not load.open_loop
                and (measure.workload is None or measure.workload.key == load.workload.key)
            ]
            if closed:
                name = closed[0].workload.name
                yield Finding(
                    measure.span,
                    f"`{measure.stat} latency` is measured on the closed-loop workload `{name}`, "
                    "which omits requests that would have been slow",
                    help="give the workload a `rate`",
                    related=(Related(closed[0].workload.span, "no `rate` here"),),
                )


def _is_tail_statistic(stat: str | None) -> bool:
    """Return whether a statistic reflects stalls. The median and the mean barely do."""
    return stat is not None and stat not in ("mean", "p50")


def _is_lower_bound(form: str) -> bool:
    """Return whether the expectation is a lower bound, which a closed loop does not favour."""
    return form in (">", ">=")
