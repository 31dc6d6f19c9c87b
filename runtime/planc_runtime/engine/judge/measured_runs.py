"""Selection of the runs that a measure covers: those that no earlier measure has judged.

A long healthy run would otherwise hide the errors of a short one that follows it. For the same
reason, a measure in a titled part leaves out the runs before that part.
"""

from planc_runtime.checkers.measures import counted
from planc_runtime.engine.judge.selection import MeasuredRuns, timeline_of
from planc_runtime.engine.record.claims import Measured
from planc_runtime.engine.record.facts import Judgement
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history.windows import Window, WindowKind

_AROUND_FAULTS = (WindowKind.BEFORE_FAULTS, WindowKind.DURING_FAULTS)


def runs_of(measure: Measured, record: RunRecord) -> MeasuredRuns:
    """Return the scenario since the last boundary that leaves something to measure."""
    record = record if measure.taken is None else record.as_of(measure.taken)
    whole, window = MeasuredRuns.of(record), measure.window or Window()
    if window.kind is WindowKind.BETWEEN:
        return whole
    is_about_faults = measure.name == "recovery" or window.kind in _AROUND_FAULTS
    faults = record.whole_run().faults if is_about_faults else ()
    for boundary in _boundaries(measure, whole):
        if faults and all(e.end is not None and e.end <= boundary for e in faults):
            continue
        # An earlier fault still decides what is `after heal` or `outside faults`.
        later = MeasuredRuns(record, boundary if is_about_faults else whole.since, boundary)
        if _has_run(measure, later, whole) and _has_window(measure, window, later):
            return later
    return whole


def _boundaries(measure: Measured, whole: MeasuredRuns) -> list[float]:
    """Return the times at which a measure may begin, the latest first."""
    times = [each.at for each in whole.record.facts(Judgement) if _applies(each, measure)]
    if any(block.start < measure.part_since for block in whole.record.blocks):
        times.append(measure.part_since)
    return sorted((at for at in times if at > whole.since), reverse=True)


def _applies(judgement: Judgement, measure: Measured) -> bool:
    """A limit on the errors of each round must not shorten the search for a leak after them."""
    is_same_load = measure.on is None or judgement.workload in (None, measure.workload)
    return judgement.of_nodes is measure.of_nodes and is_same_load


def _has_run(measure: Measured, later: MeasuredRuns, whole: MeasuredRuns) -> bool:
    """A workload counts even if it sent nothing this time, which the measure has to show."""
    is_in_block = later.record.progress.is_in_block
    if measure.of_nodes:
        return bool(later.blocks) or is_in_block
    names = {load.name for block in later.blocks for load in block.loads}
    if is_in_block:
        names |= {each.workload for each in later.history if each.workload}
    if measure.on is not None:
        names &= {measure.on.name}
    if names and measure.of is not None:
        sent = counted(measure.name, whole.history, measure.of)
        return not sent or any(each.workload in names for each in sent)
    return bool(names)


def _has_window(measure: Measured, window: Window, later: MeasuredRuns) -> bool:
    if window.kind is WindowKind.ALL:
        return True
    return timeline_of(measure.workload, later).intervals(window).duration > 0
