"""Lint rule for faults whose effect no expectation checks.

A fault tests nothing unless something is checked during or after it. This rule reports a fault if
the scenario has no expectations, if they cover only the time before it, or if the workload that
they check has already ended. An expectation covers only what happened before its line, so a run
after the last expectation is not checked.

Add a history property, an availability bound, an `eventually` after the fault, or an `always` in
the block.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.timeline import READ_AT_THE_END, StaticTimeline, TimedCheck, TimedFault
from planc_vocabulary.final_read_properties import OF_REAL_TIME
from planc_vocabulary.measures import MEASURES

_NODE_MEASURES = [row.name for row in MEASURES.values() if row.of_nodes]


@rule(
    "fault-unobserved",
    "A fault whose effect no expectation checks",
    bad="""
    scenario "the store survives" {
      run registers for 10s
      expect history is linearizable
      crash n1 for 5s
    }
    """,
    good="""
    scenario "the store survives" {
      run registers for 10s {
        at 2s  crash n1 for 5s
      }
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        seen: set[int] = set()
        for timed_fault in timeline.faults:
            if id(timed_fault.place) in seen or timeline.calls_user_code:
                continue
            if not any(
                _observes(timeline, each, timed_fault) for each in timeline.checks
            ) and not any(order > timed_fault.order for order, _ in timeline.calls):
                seen.add(id(timed_fault.place))
                yield Finding(
                    timed_fault.place.span,
                    "no expectation checks the effect of this fault",
                    help="add an expectation for the time during or after the fault, or "
                    "remove the fault",
                )


def _observes(timeline: StaticTimeline, timed_check: TimedCheck, timed_fault: TimedFault) -> bool:
    """Return whether a statement can observe the effect of a fault."""
    part = timed_check.part
    if isinstance(part, m.Always | m.Never):
        return timed_check.block is timed_fault.block or timed_check.block.part is None
    if timed_check.order < timed_fault.order:
        return False
    if not isinstance(part, m.Expect):
        return True
    match part.expectation:
        case m.ExpectHistory(property=name, workload=workload):
            is_read_back = name in READ_AT_THE_END or name in OF_REAL_TIME
            return is_read_back or _has_load(timeline, timed_fault, workload)
        case m.ExpectMeasure(measure=measure):
            if measure.window is not None and measure.window.form == "before faults":
                return False
            return measure.name in _NODE_MEASURES or _has_load(
                timeline, timed_fault, measure.workload
            )
    return True


def _has_load(
    timeline: StaticTimeline, timed_fault: TimedFault, workload: m.Reference | None
) -> bool:
    """Return whether a workload (any, or the given one) runs during or after a fault.

    A fault that is injected outside a run, or its damage, may last until a later run.
    """
    loads = [
        load for load in timeline.loads if workload is None or load.workload.key == workload.key
    ]
    explored = any(isinstance(each, m.Explore) for _, _, each in timeline.steps)
    return explored or any(load.block.order >= timed_fault.block.order for load in loads)
