"""Lint rule for availability targets that no system can meet.

No request is served while all nodes of a cluster are down. If that lasts for a third of the run, no
system can satisfy `availability >= 95%`. Measure the time `outside faults`, lower the target, or
keep a majority running.
"""

from collections.abc import Iterator

from planc import model as m
from planc.diagnostics import Related
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import cluster_of, min_selected, number
from planc.lint.timeline import Load, StaticTimeline, TimedFault
from planc_vocabulary.faults import DOWN_KINDS, FREEZING, SELF_HEALING

_AVAILABILITY_MEASURES = ("availability", "availability over time")
_OUTAGE_FAULTS = (DOWN_KINDS - SELF_HEALING) | FREEZING


@rule(
    "impossible-availability",
    "An availability target that is impossible because all nodes are down",
    bad="""
    scenario "it stays available" {
      run registers for 30s {
        at 5s  crash all of store for 10s
      }
      expect availability >= 95%
    }
    """,
    good="""
    scenario "it stays available" {
      run registers for 30s {
        at 5s  crash minority(store) for 10s
      }
      expect availability >= 95%
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for statement, expectation in timeline.limits:
            required = _required_share(expectation)
            if required is not None:
                for load in timeline.loads:
                    total_outages = [
                        each
                        for each in timeline.faults
                        if each.block is load.block and _takes_down_all(timeline, each, load)
                    ]
                    outage = sum(_seconds(each) for each in total_outages)
                    single_workload = len({each.workload.key for each in timeline.loads}) == 1
                    if not load.length or not single_workload or len(total_outages) != 1:
                        continue
                    achievable = 1 - outage / load.length
                    if required is not None and achievable < required:
                        yield Finding(
                            statement.span,
                            f"all nodes are down for {outage:g}s of {load.length:g}s, so at most "
                            f"{achievable:.0%} can be served",
                            help="measure it `outside faults`, lower the target, or keep some "
                            "nodes running",
                            related=(
                                Related(total_outages[0].place.span, "this takes down every node"),
                            ),
                        )
                        break


def _required_share(expectation: m.ExpectMeasure) -> float | None:
    """Return the share of operations that the expectation requires to be served."""
    limit, window = number(expectation.value), expectation.measure.window
    if limit is None or (window is not None and window.form != "during faults"):
        return None
    if expectation.measure.name in _AVAILABILITY_MEASURES and expectation.form in (">", ">=", "=="):
        return limit
    if expectation.measure.name == "error rate" and expectation.form in ("<", "<=", "=="):
        return 1 - limit
    return None


def _takes_down_all(timeline: StaticTimeline, timed_fault: TimedFault, load: Load) -> bool:
    """Return whether a fault stops every node of the cluster to which a load sends requests."""
    if (
        timed_fault.injection.name not in _OUTAGE_FAULTS
        or not timed_fault.certain
        or timed_fault.injection.every
    ):
        return False
    if len(timed_fault.injection.targets) != 1:
        return False
    cluster = cluster_of(timed_fault.injection.targets[0], timeline.known)
    hit = min_selected(timed_fault.injection.targets[0], timeline.known)
    if cluster is None or not cluster.counted or hit is None:
        return False
    return cluster.key == load.workload.cluster.key and hit >= len(cluster.node_names)


def _seconds(timed_fault: TimedFault) -> float:
    return (
        timed_fault.length
        if timed_fault.length is not None and timed_fault.start is not None
        else 0.0
    )
