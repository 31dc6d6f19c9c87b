"""Selection of the time range and the operations against which an expectation is evaluated."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.history.history import History
from planc_runtime.history.operation_kinds import REQUEST, SUBSCRIBERS, kind_of
from planc_runtime.history.windows import Intervals, Load, Timeline
from planc_runtime.plan.scope import Missing


def timeline_of(
    workload: str | None, phases: RunPhases, *, of: str | None = None, until_heal: bool = False
) -> Timeline:
    """Return the timeline of one workload or of all, or of the whole run if there was no load.

    Consecutive loads have separate spans, and the pause between them is not measured. A load
    outlasts its block by the time that its clients took to start. With `until_heal` it ends when
    the block ended and healed its faults. With `of`, the workloads that have not sent that
    operation are left out, because their time would dilute its throughput.
    """
    names = [w.name for w in phases.workloads] if workload is None else [workload]
    if of is not None:
        senders = {each.workload for each in phases.measured_history if each.f == of}
        names = [name for name in names if name in senders] or names
    spans = {name: list(_spans(name, phases, until_heal)) for name in dict.fromkeys(names)}
    loads = Intervals.union(span for each in spans.values() for span in each)
    whole = phases.measured_timeline()
    if not loads.spans:
        return whole
    workloads = {
        each.name: Load(each.client.name, each.on.name, max(end for _, end in spans[each.name]))
        for each in phases.workloads
        if spans.get(each.name)
    }
    start, end = loads.spans[0][0], loads.spans[-1][1]
    return replace(whole, start=start, end=end, loads=loads, workloads=workloads)


def _spans(name: str, phases: RunPhases, until_heal: bool) -> Iterator[tuple[float, float]]:
    """Yield the spans in which a workload ran, including a run in progress.

    A span begins when the first operation is due, which excludes the setup of the clients. The
    requests with which the last flows finish do not lengthen it.
    """
    own = (o for o in phases.measured_history if o.workload == name)
    due = sorted(o.intended for o in own if kind_of(o) != REQUEST)
    last = 0.0
    for block in phases.measured_blocks:
        for load in block.loads:
            first = bisect_left(due, block.start)
            if load.name == name and first < len(due):
                last = due[first] + load.seconds
                yield due[first], max(due[first], min(last, block.end)) if until_heal else last
    if (open_ := bisect_left(due, last)) < len(due):
        yield due[open_], phases.now()


def shared_history(workload: Any, oplog: OperationLog, phases: RunPhases) -> History:
    """Return the history of a workload's keys, including other workloads that share them."""
    if workload is None:
        return oplog.history
    keys = workload.key_name
    names = [workload.name, *(each.name for each in phases.workloads if each.key_name == keys)]
    return oplog.history.of_workload(*names, *(name + SUBSCRIBERS for name in names))


def no_mark(missing: KeyError | Missing) -> str:
    """Explain why a window or a value of an expectation could not be resolved."""
    if isinstance(missing, Missing):
        return missing.message
    return f"the mark {missing.args[0]!r} was never set"
