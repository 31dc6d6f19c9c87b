"""Selection of the runs that a measure covers: those that no earlier measure has judged.

A long healthy run would otherwise hide the errors of a short one that follows it. For the same
reason, a measure in a titled part leaves out the runs before that part.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from planc_runtime.checkers.measures import counted
from planc_runtime.engine.judge.selection import timeline_of
from planc_runtime.engine.state.run_phases import Judgement, RunPhases
from planc_runtime.history.windows import Window, WindowKind
from planc_runtime.plan.expectations import Measure, Near, NotSlower
from planc_runtime.plan.expr import Expr

_AROUND_FAULTS = (WindowKind.BEFORE_FAULTS, WindowKind.DURING_FAULTS)


def note_judgement(expectation: Any, phases: RunPhases) -> None:
    """Record that the measures of an expectation judge the runs that have ended."""
    match expectation:
        case Measure() if phases.blocks and not phases.is_in_block:
            of_nodes = expectation.target is not None
            phases.judgements.append(Judgement(phases.now(), _workload(expectation), of_nodes))
        case Near() | NotSlower():
            note_judgement(expectation.measure, phases)
        case Expr():
            for part in expectation.parts():
                note_judgement(part, phases)


def runs_of(
    measure: Measure, operation: str | None, window: Window | None, phases: RunPhases
) -> RunPhases:
    """Return the scenario since the last boundary that leaves something to measure."""
    window = measure.window or window or Window()
    if window.kind is WindowKind.BETWEEN:
        return phases
    is_about_faults = measure.name == "recovery" or window.kind in _AROUND_FAULTS
    faults = phases.timeline().faults if is_about_faults else ()
    for boundary in _boundaries(measure, phases):
        if faults and all(e.end is not None and e.end <= boundary for e in faults):
            continue
        # An earlier fault still decides what is `after heal` or `outside faults`.
        since = boundary if is_about_faults else phases.since
        later = replace(phases, since=since, judged_until=boundary)
        if _has_run(measure, operation, later, phases) and _has_window(measure, window, later):
            return later
    return phases


def _boundaries(measure: Measure, phases: RunPhases) -> list[float]:
    """Return the times at which a measure may begin, the latest first."""
    times = [each.at for each in phases.judgements if _applies(each, measure)]
    if any(block.start < phases.part_since for block in phases.blocks):
        times.append(phases.part_since)
    return sorted((at for at in times if at > phases.since), reverse=True)


def _workload(measure: Measure) -> str | None:
    return None if measure.on is None else measure.on.name


def _applies(judgement: Judgement, measure: Measure) -> bool:
    """A limit on the errors of each round must not shorten the search for a leak after them."""
    is_same_kind = judgement.of_nodes is (measure.target is not None)
    return is_same_kind and (measure.on is None or judgement.workload in (None, measure.on.name))


def _has_run(measure: Measure, operation: str | None, later: RunPhases, whole: RunPhases) -> bool:
    """A workload counts even if it sent nothing this time, which the measure has to show."""
    if measure.target is not None:
        return bool(later.measured_blocks) or later.is_in_block
    names = {load.name for block in later.measured_blocks for load in block.loads}
    if later.is_in_block:
        names |= {each.workload for each in later.measured_history if each.workload}
    if measure.on is not None:
        names &= {measure.on.name}
    if names and operation is not None:
        sent = counted(measure.name, whole.measured_history, operation)
        return not sent or any(each.workload in names for each in sent)
    return bool(names)


def _has_window(measure: Measure, window: Window, later: RunPhases) -> bool:
    if window.kind is WindowKind.ALL:
        return True
    return timeline_of(_workload(measure), later).intervals(window).duration > 0
