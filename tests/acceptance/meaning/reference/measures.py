"""The measures of measures.md, the windows of expectations.md, and the runs that they cover."""

import itertools
import math
from dataclasses import dataclass
from fractions import Fraction

from planc.syntax import nodes as n

from .expressions import UNITS
from .ideal_system import Unspecified
from .truth import ORDERINGS

REQUEST_TIME = 40
"""A bound on the milliseconds that the simulated network adds to an operation."""
AFTERMATH, LONGEST_WAIT = 1000, 500
SHARES = ("availability", "error rate")
HIGHER_IS_BETTER = ("availability", "throughput", "goodput")
WINDOWS_OF_A_FAULT = ("during faults", "before faults")
RELATIONS = ORDERINGS | {"==": lambda value, limit: value == limit}


@dataclass
class Measured:
    """The manual leaves open which value between `low` and `high` planc measures."""

    low: Fraction | float
    high: Fraction | float
    is_lower_bound: bool = False
    """Whether planc itself knows only that the true value is no smaller."""
    lacks_service: bool = False
    """Whether it has a window in which no request was both sent and served."""

    def result(self, name, symbol, limit):
        holds = RELATIONS[symbol](self.low, limit)
        if self.low < self.high and self.low <= limit <= self.high:
            raise Unspecified
        if self.is_lower_bound and RELATIONS[symbol](math.inf, limit) != holds:
            return "inconclusive"
        worst = 0 if name in HIGHER_IS_BETTER else 1 if name in SHARES else math.inf
        if self.lacks_service and self.low != worst:
            if claims_bad_service(name, symbol) or RELATIONS[symbol](worst, limit):
                raise Unspecified
            return "inconclusive" if holds else "failed"
        return "passed" if holds else "failed"


def claims_bad_service(name, symbol):
    return symbol.startswith("<" if name in HIGHER_IS_BETTER else ">")


@dataclass
class Judgement:
    is_of_nodes: bool
    workload: str | None
    runs_before: int

    def counts_for(self, other):
        workloads = {self.workload, other.workload} - {None}
        is_earlier = self.runs_before < other.runs_before
        return is_earlier and self.is_of_nodes == other.is_of_nodes and len(workloads) < 2


class Measures:
    def __init__(self, loads):
        self.loads, self.judgements = loads, []

    def take(self, measure, window, part):
        workload = _workload_of(measure)
        judgement = Judgement(measure.target is not None, workload, len(self.loads.runs))
        earlier = {each.runs_before for each in self.judgements if each.counts_for(judgement)}
        ends = [0, *sorted(earlier), judgement.runs_before]
        groups = [self.loads.runs[first:last] for first, last in itertools.pairwise(ends)]
        measured = self._value(measure, window, self._covered(groups, measure, window, part))
        self.judgements.append(judgement)
        return measured

    def _covered(self, groups, measure, window, part):
        """Choose among the groups into which the earlier measures have divided the runs."""
        if window and window.kind == "between":
            return self.loads.runs
        if part is not None:
            groups = groups + [[run for run in runs if run.part is part] for runs in groups]
        needs_fault = measure.name == "recovery" or (window and window.kind in WINDOWS_OF_A_FAULT)
        for runs in reversed(groups):
            has_fault = any(run.faults for run in runs)
            if (has_fault or not needs_fault) and self._selected(measure, window, runs):
                return runs
        raise Unspecified

    def _selected(self, measure, window, runs):
        return [
            request
            for run in runs
            for request in run.requests
            if (request.operation == measure.of if measure.of else not request.is_step)
            and _workload_of(measure) in (None, request.workload)
            and (not window or self._is_in(window, request, run, runs))
        ]

    def _is_in(self, window, request, run, runs):
        faults = self.loads.faults
        if window.kind == "between":
            first, last = self._ends(window)
            if request.sent < last <= request.ended:
                raise Unspecified  # A share leaves out a request that is served across the edge.
            return first <= request.sent < last
        if window.kind == "during faults":
            return any(_overlaps(request, each.start, each.end) for each in faults)
        if window.kind == "outside faults":
            near = [e for e in faults if _overlaps(request, e.start, e.end + AFTERMATH)]
            # Steps take no time here, so a fault before the run may begin and end at its start.
            near += [each for each in faults if each.end == request.sent]
            if near and not any(each in run.faults for each in near):
                raise Unspecified  # The time between two runs is unknown.
            return not near
        if window.kind == "after heal":
            return bool(faults) and request.sent >= faults[-1].end
        if faults != [each for run in runs for each in run.faults]:
            raise Unspecified  # The first fault is that of the scenario, or that of these runs.
        return request.ended < faults[0].start

    def _ends(self, window):
        origin = self.loads.runs[-1].start

        def time_of(moment, default):
            match moment:
                case None:
                    return default
                case n.Quantity():
                    return origin + moment.value * UNITS[moment.unit]
                case n.Text():
                    return self.loads.marks[moment.parts[0]]
            return self.loads.faults[0].start if moment == "faults" else self.loads.faults[-1].end

        earliest = origin if isinstance(window.end, n.Quantity) else -math.inf
        return time_of(window.start, earliest), time_of(window.end, math.inf)

    def _value(self, measure, window, runs):
        requests = self._selected(measure, window, runs)
        if not requests or (window and measure.name not in (*SHARES, "latency")):
            raise Unspecified
        healed_by_the_end = {run.end for run in runs for e in run.faults if e.end == run.end}
        if any(each.sent < each.ended in healed_by_the_end for each in requests):
            raise Unspecified  # Without the end of its block, that request would still wait.
        served = [each for each in requests if self.loads.is_served(each)]
        match measure.name:
            case "availability" | "error rate":
                share = Fraction(len(served), len(requests))
                share = share if measure.name == "availability" else 1 - share
                measured = Measured(share, share)
            case "throughput":
                measured = _per_second(served, requests, runs)
            case "goodput":
                measured = _per_second([e for e in served if e.code == 200], requests, runs)
            case "latency":
                measured = self._latency(measure.stat, requests)
            case "recovery" | "downtime":
                measured = self._outages(measure.name, requests, runs)
            case _:
                measured = self._increase(runs)
        if window and window.kind == "during faults":
            if 0 < len(served) < len(requests):
                raise Unspecified  # The answers after a pause may count for it, or not.
            measured.lacks_service = True  # The only node serves nothing during its fault.
        elif window and not _on_time(served, runs):
            if served:
                raise Unspecified  # The window may end with the load, or after its last answer.
            measured.lacks_service = True
        return measured

    def _latency(self, stat, requests):
        if any(each.last_step for each in requests):
            raise Unspecified
        refused = [each for each in requests if each.code == "refused"]
        if refused and not any(e.code == 200 and e.sent > refused[-1].sent for e in requests):
            raise Unspecified  # Other requests may show that the service has recovered.
        counted = [each for each in requests if each.code != "refused"]
        times = [each.ended - each.sent for each in counted]
        value = max(times) if stat == "max" else sum(times) / len(times)
        is_lower_bound = not all(map(self.loads.is_served, counted))
        return Measured(value - REQUEST_TIME, value + REQUEST_TIME, is_lower_bound)

    def _outages(self, name, requests, runs):
        """An outage is known only from the requests in it, and from the answers around it."""
        if len(runs) > 1 or len({each.workload for each in requests}) > 1:
            raise Unspecified
        if runs[0] is not self.loads.runs[-1]:
            raise Unspecified  # A later run may show the end of an outage.
        if any((e.code != 200 and self.loads.is_served(e)) or e.is_step for e in runs[0].requests):
            raise Unspecified
        run, lengths = runs[0], []
        answers = sorted(each.ended for each in requests if each.code == 200)
        failed = [each.sent for each in requests if each.code != 200]
        if any(abs(sent - answer) < REQUEST_TIME for sent in failed for answer in answers):
            raise Unspecified  # The request may belong to the outage before that answer.
        for before, after in zip([run.start, *answers], [*answers, math.inf], strict=True):
            waiting = [each.sent for each in requests if before < each.sent < after]
            if not waiting:
                continue
            follows_fault = any(e.start <= waiting[0] <= e.end + AFTERMATH for e in run.faults)
            if name == "downtime" or follows_fault:
                longest = min(after, run.end) - before + REQUEST_TIME
                has_error = any(e.code != 200 and before < e.sent < after for e in requests)
                shortest = 0 if has_error else LONGEST_WAIT
                lengths.append((waiting[-1] - waiting[0], longest, after >= run.end, shortest))
        is_open = any(each[2] for each in lengths)
        if name == "recovery":
            low, high = (max((each[end] for each in lengths), default=0) for end in (0, 1))
        else:
            low, high = (sum(e[end] for e in lengths if e[end] > e[3]) for end in (0, 1))
        return Measured(low - REQUEST_TIME, high + REQUEST_TIME, is_open)

    def _increase(self, runs):
        if any(each.node.process.is_locked for each in self.loads.faults):
            raise Unspecified  # The requests that planc adds get errors too.
        counted = [each for each in self.loads.requests if each.body == "refused"]
        restarts = [each.start for each in self.loads.faults if each.kind != "pause"]
        if counted and any(counted[0].sent < each < counted[-1].sent for each in restarts):
            raise Unspecified  # The new process may seem to have restored the counter.
        errors = sum(each in run.requests for run in runs for each in counted)
        return Measured(errors, errors)


def _workload_of(measure):
    """The ideal system has one node, so naming it selects every request."""
    names = [each.id for each in measure.on if each.id not in ("site", "web")]
    return names[0] if names else None


def _overlaps(request, start, end):
    return request.sent < end and request.ended > start


def _on_time(requests, runs):
    return [e for run in runs for e in requests if e in run.requests and e.ended < run.end]


def _per_second(counted, requests, runs):
    runs = [run for run in runs if any(each in run.requests for each in requests)]
    seconds = sum(run.end - run.start for run in runs) / 1000
    on_time = len(_on_time(counted, runs))
    if counted and not on_time:
        raise Unspecified
    return Measured(0.99 * on_time / seconds, 1.01 * len(counted) / seconds)
