"""Rules for the measures of docs/reference/measures.md, which are computed again from the history.

Each function returns the least and the greatest value that the record allows.
"""

import gzip
import re
from collections import defaultdict
from itertools import pairwise
from math import floor, inf
from statistics import fmean

from .outcomes import COMPARISON, COMPARISONS, ROUNDING, CannotAudit, Contradiction
from .windows import WINDOW, within

_NAMES = (
    r"availability|error rate|(?:p[\d.]+|mean|max) latency|throughput|goodput"
    r"|recovery after each fault|downtime"
)
_BOUND = rf" (?P<comparison>{COMPARISON}) (?P<bound>.+)"
MEASURE = (
    rf"expect (?P<measure>{_NAMES})(?: of (?P<name>\w+))?(?: on (?P<load>\w+))?{WINDOW}{_BOUND}"
)
INCREASE = (
    r'expect increase of metric "(?P<metric>\w+)"(?: with \{ (?P<label>\w+: "\w+") \})?'
    rf" of (?P<target>[\w.]+){_BOUND}"
)
SERVING_EXCUSES = ("declined request", "absent key")
_LONGEST_WAIT = 0.5
_PRECISION = 1e-9


def measure(passed, measure, name, load, window, comparison, bound):
    limit = passed.record.plan.number(bound)
    if load and not any(each.workload == load for each in passed.record.history):
        raise CannotAudit("it covers some nodes, or a workload that has sent nothing")
    sent = [
        e for e in passed.record.history if _is_measured(e, name, load) and e.intended < passed.at
    ]

    def misses(excuses):
        selected = within(window, sent, passed)
        extents = ([e for e in selected if e.intended >= t - ROUNDING] for t in _starts(passed))
        if not (values := [_values(measure, each, excuses, passed) for each in extents if each]):
            raise CannotAudit("the history has no operation that it could measure")
        return None if any(_may_hold(each, comparison, limit) for each in values) else values[-1]

    if found := misses(passed.excuses):
        yield Contradiction(_describe(measure, found))
    elif passed.excuses and (found := misses(())):
        yield Contradiction(_describe(measure, found), passed.excuses)


def is_served(operation, excuses=SERVING_EXCUSES):
    match operation.reply_class:
        case "rejected" | "redirected":
            return "declined request" in excuses
        case "not_found":
            is_absent = operation.names_something and not operation.is_forgotten
            return "absent key" in excuses and is_absent
    return operation.reply_class in ("ok", "accepted", "not_modified", "absent")


def _is_measured(operation, name, load):
    if not operation.workload or load not in (None, operation.workload):
        return False
    if name is None:
        return operation.kind in (None, "flow")
    return operation.name == name and not operation.extra.get("setup")


def _starts(passed):
    """Return each time from which the runs of a measure may begin.

    A part with a load is measured alone, and an earlier measure may have judged the runs before it.
    """
    record, first = passed.record, 0.0
    loads = [each["t"] for each in record.events_of("workload", phase="start")]
    loads = [each for each in loads if each < passed.at]
    for part in record.summary["parts"]:
        if part["title"] == passed.result.get("part"):
            steps = [each["t"] for each in record.events_of("step", line=part["line"])]
            began = max((each for each in steps if each <= passed.at), default=0.0)
            first = began if any(each >= began for each in loads) else 0.0
    lines = {e["line"] for e in record.summary["expectations"] if "unit" in e["data"]}
    judged = [each["t"] for each in record.events_of("expectation") if each["line"] in lines]
    return [first, *(each for each in judged if first < each <= max(loads, default=0.0))]


def _values(measure, operations, excuses, passed):
    served = [each for each in operations if is_served(each, excuses)]
    match measure:
        case "availability" | "error rate":
            share = sum(not each.needed_retry for each in served) / len(operations)
            return (share if measure == "availability" else 1 - share,) * 2
        case "throughput":
            return _rate(len(served), operations, passed)
        case "goodput":
            # An excuse may turn a read of an absent key into a success.
            failed = sum(each.reply_class == "rejected" for each in served)
            return 0.0, _rate(len(served) - failed, operations, passed)[1]
        case "downtime":
            return _downtime(operations, excuses), inf
        case "recovery after each fault":
            lengths = (
                end - start
                for start, end in outages(operations, excuses)
                if any(each.start <= start <= each.end for each in passed.record.faults)
            )
            return max(lengths, default=0.0), inf
    timed = [each for each in operations if is_served(each) or each.reply_class == "timeout"]
    return _latency(measure.split()[0], timed, passed), inf


def _downtime(operations, excuses):
    """Errors at some nodes are a certain outage only if they last, because others may work."""
    nodes = {each.node for each in operations}
    operations = [each for each in operations if each.reply_class != "aborted"]
    total = 0.0
    for start, end in outages(operations, excuses):
        failed = {each.node for each in operations if start <= each.invoked <= end}
        total += end - start if failed == nodes or end - start > _LONGEST_WAIT else 0.0
    return total


def _rate(count, operations, passed):
    """The loads ran at least from their first request to their last, and at most until now."""
    starts = {each["t"] for each in passed.record.events_of("workload", phase="start")}
    edges = [each - ROUNDING for each in sorted({*starts, inf})]
    shortest = 0.0
    for start, end in pairwise(edges):
        times = [each.intended for each in operations if start <= each.intended < end]
        shortest += _without_pauses(sorted(times), passed.record.faults)
    return count / passed.at, count / shortest if shortest else inf


def _without_pauses(times, faults):
    """A window may leave out the time around a fault."""
    gaps = pairwise(times)
    return sum(b - a for a, b in gaps if not any(a <= e.end and e.start <= b for e in faults))


def _latency(statistic, operations, passed):
    times = sorted(min(each.completed, passed.at) - each.intended for each in operations)
    if not times:
        return 0.0
    if statistic == "mean":
        return fmean(times)
    # Of the usual definitions of a percentile, this one gives the least value.
    share = 1.0 if statistic == "max" else float(statistic[1:]) / 100
    return times[max(floor(share * len(times)) - 1, 0)]


def outages(operations, excuses):
    """Yield the spans in which requests were sent, and none was served."""
    answers = [(each.completed, True) for each in operations if is_served(each, excuses)]
    errors = [(each.invoked, False) for each in operations if not is_served(each, excuses)]
    first = last = None
    for time, is_answer in [*sorted([*answers, *errors]), (inf, True)]:
        if not is_answer:
            first, last = time if first is None else first, time
        elif first is not None:
            yield first, last
            first = None


def increase(passed, metric, label, target, comparison, bound):
    """A counter never falls, so a lower value means that it has counted from 0 again."""
    record, limit = passed.record, passed.record.plan.number(bound)
    loads = [e["t"] for e in record.events_of("workload", phase="start") if e["t"] < passed.at]
    paths = [record.folder / f"metrics/{node}.txt.gz" for node in record.nodes_of(target)]
    if not loads or not paths or not all(path.exists() for path in paths):
        raise CannotAudit("it has no load, or its pages of metrics were not found")
    for path in paths:
        series = defaultdict(list)
        for time, labels, value in _samples(path, metric):
            is_selected = label is None or label.replace(": ", "=") in (labels or "")
            if is_selected and loads[-1] <= time <= passed.at:
                series[labels].append(value)
        least = sum(b - a if b >= a else b for each in series.values() for a, b in pairwise(each))
        if not _may_hold((least, inf), comparison, limit):
            yield Contradiction(f"{_describe('the increase', (least, inf))} in {path.name}")


def _samples(path, metric):
    time = 0.0
    for line in gzip.decompress(path.read_bytes()).decode(errors="replace").splitlines():
        if found := re.match(r"# read at ([\d.]+) s", line):
            time = float(found[1])
        elif found := re.match(rf"{metric}(\{{.*\}})?\s+(\S+)", line):
            yield time, found[1], float(found[2])


def _may_hold(values, comparison, limit):
    least, greatest = values[0] - _PRECISION, values[1] + _PRECISION
    if comparison == "==":
        return least <= limit <= greatest
    return any(COMPARISONS[comparison](each, limit) for each in (least, greatest))


def _describe(measure, values):
    least, greatest = values
    if greatest == inf:
        return f"{measure} was at least {least:.4g}"
    return f"{measure} was {least:.4g}" + (f" to {greatest:.4g}" if greatest > least else "")
