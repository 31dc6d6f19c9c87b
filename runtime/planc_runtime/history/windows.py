"""Time windows, such as "during faults" or "after heal", that select the operations to check.

Each window is a set of intervals on the controller's clock, derived from the scenario's faults and
marks. An operation lasts from its *intended* start to its completion:

- It is *during faults* if that span touches an active fault.
- It is *outside faults* if it touches no fault. Each fault is extended by `settle` seconds,
  because a cluster needs time to recover after a heal.
- It is *before faults* if it completed before the first fault began.
- It is *after heal* if it was due at or after the end of the last fault. In a run without faults
  this window is empty.
- It is *between* two moments if it was due at or after the first and before the second.

An operation that only crosses the edge of a window belongs to it, but is not evidence for it. A
windowed expectation passes only if some request was both sent and served inside the window.

The gap between "during" and "outside" is deliberate. The settling period counts neither as
behaviour under faults nor as normal behaviour.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from math import inf
from typing import Literal

from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import FaultWindow

NO_RESPONSE = "no request was both sent and served {}; lengthen that window, or raise the rate"
SETTLE = 1.0
"""The settling period after a fault, in seconds, which does not count as outside faults."""
CONVERGENCE = 10.0
"""Seconds that replicas get to agree, and a queue to deliver."""
SINGLE_NODE = 2.0
"""The convergence time in seconds for a single node, which has no replication lag but may still be
loading its data.
"""


class WindowKind(StrEnum):
    ALL = "all"
    DURING_FAULTS = "during faults"
    OUTSIDE_FAULTS = "outside faults"
    BEFORE_FAULTS = "before faults"
    AFTER_HEAL = "after heal"
    BETWEEN = "between"


@dataclass(frozen=True, slots=True)
class Edge:
    """The start of the first fault, or the end of the last one."""

    name: Literal["faults", "heal"]


@dataclass(frozen=True, slots=True)
class Time:
    """The moment at which a block that began at `origin` had lasted some seconds."""

    seconds: float
    origin: float = 0.0


Moment = str | Time | Edge
"""A string is the name of a mark."""


def moment_text(moment: Moment) -> str:
    match moment:
        case Time():
            return f"{moment.seconds:g}s"
        case Edge():
            return moment.name
    return repr(moment)


def period_text(first: str, last: str) -> str:
    """Describe the window between two moments, of which one may be missing."""
    if first and last:
        return f"between {first} and {last}"
    return f"after {first}" if first else f"before {last}"


@dataclass(frozen=True, slots=True)
class Window:
    """The part of the run that an expectation applies to."""

    kind: WindowKind = WindowKind.ALL
    first: Moment | None = None
    """Where a `between` window starts. It ends at `last`. None leaves that side open."""
    last: Moment | None = None

    def __str__(self) -> str:
        if self.kind is WindowKind.BETWEEN:
            ends = (self.first, self.last)
            return period_text(*("" if each is None else moment_text(each) for each in ends))
        return "over the whole run" if self.kind is WindowKind.ALL else self.kind.value


@dataclass(frozen=True, slots=True)
class Intervals:
    """Disjoint closed intervals in ascending order; an interval may be a single instant."""

    spans: tuple[tuple[float, float], ...] = ()

    @classmethod
    def union(cls, spans: Iterable[tuple[float, float]]) -> Intervals:
        """Return the union of spans in any order, merging those that touch."""
        merged: list[tuple[float, float]] = []
        for start, end in sorted(spans):
            if merged and start <= merged[-1][1]:
                merged[-1] = (merged[-1][0], max(end, merged[-1][1]))
            else:
                merged.append((start, end))
        return cls(tuple(merged))

    def within(self, start: float, end: float) -> Intervals:
        """Return the intersection with [start, end]."""
        cut = ((max(a, start), min(b, end)) for a, b in self.spans)
        return Intervals(tuple((a, b) for a, b in cut if a <= b))

    def outside(self, start: float, end: float) -> Intervals:
        """Return the complement within [start, end], without zero-length pieces."""
        edges = [start, *(edge for span in self.within(start, end).spans for edge in span), end]
        pieces = zip(edges[::2], edges[1::2], strict=True)
        return Intervals(tuple((a, b) for a, b in pieces if a < b))

    def shared(self, other: Intervals) -> Intervals:
        """Return the intersection with another set of intervals."""
        parts = [*self.within(a, b).spans for a, b in other.spans]
        return Intervals.union(parts)

    def touches(self, start: float, end: float) -> bool:
        """Return whether [start, end] and any interval have a point in common."""
        position = bisect_left(self.spans, start, key=lambda span: span[1])
        return position < len(self.spans) and self.spans[position][0] <= end

    def contains(self, moment: float) -> bool:
        position = bisect_right(self.spans, moment, key=lambda span: span[0])
        return position > 0 and moment <= self.spans[position - 1][1]

    def covers(self, operation: Operation) -> bool:
        """Return whether an operation was both sent and completed inside one interval."""
        position = bisect_right(self.spans, operation.invoked, key=lambda span: span[0])
        done = inf if operation.completed is None else operation.completed
        return position > 0 and done <= self.spans[position - 1][1]

    @property
    def duration(self) -> float:
        return sum(end - start for start, end in self.spans)


@dataclass(frozen=True, slots=True)
class Load:
    """The client and cluster of a workload, and the time at which it last ended."""

    client: str = ""
    cluster: str = ""
    end: float = inf


@dataclass(frozen=True, slots=True)
class Timeline:
    """The times of a run's load, faults and marks."""

    start: float
    end: float
    faults: Sequence[FaultWindow] = ()
    marks: Mapping[str, float] = field(default_factory=dict)
    settle: float = SETTLE
    loads: Intervals | None = None
    """The intervals in which the measured load ran, if it paused between `start` and `end`."""
    workloads: Mapping[str, Load] = field(default_factory=dict)
    """The measured workloads by name, where they are known."""
    links: Collection[tuple[str, str]] = ()
    """The pairs of clusters of which one uses the other."""
    clock: Callable[[float], float] = float
    """Converts a recorded time, if the times of this timeline have been corrected."""

    def linked_to(self, clusters: Iterable[str]) -> frozenset[str]:
        """Return some clusters with all those that links connect them to, in either direction."""
        found = set(clusters)
        while more := {c for pair in self.links if found.intersection(pair) for c in pair} - found:
            found |= more
        return frozenset(found)

    def intervals(self, window: Window) -> Intervals:
        """Return the time spans that a window covers, which may be none.

        Raises KeyError if the window names a mark that was never set.
        """
        spans = self._intervals(window)
        return spans if self.loads is None else spans.shared(self.loads)

    def _intervals(self, window: Window) -> Intervals:
        match window.kind:
            case WindowKind.ALL:
                return Intervals(((self.start, self.end),))
            case WindowKind.DURING_FAULTS:
                return self._fault_intervals(0.0).within(self.start, self.end)
            case WindowKind.OUTSIDE_FAULTS:
                return self._fault_intervals(self.settle).outside(self.start, self.end)
            case WindowKind.BEFORE_FAULTS:
                return self._span(self.start, min((f.start for f in self.faults), default=self.end))
            case WindowKind.AFTER_HEAL:
                return self._span(self.healed, self.end)
            case WindowKind.BETWEEN:
                return self._span(*self.ends_of(window))

    def ends_of(self, window: Window) -> tuple[float, float]:
        """Return the times of the two moments of a `between` window. Raises KeyError."""
        first = -inf if window.first is None else self._time_of(window.first)
        if window.first is None and isinstance(window.last, Time):
            first = self.clock(window.last.origin)
        return first, inf if window.last is None else self._time_of(window.last)

    def _time_of(self, moment: Moment) -> float:
        match moment:
            case Time():
                return self.clock(moment.origin + moment.seconds)
            case Edge(name="heal"):
                return self.healed
            case Edge():
                return min((fault.start for fault in self.faults), default=inf)
        return self.marks[moment]

    def select(self, history: History, window: Window) -> History:
        """Return the operations that belong to a window, as defined in the module docstring."""
        spans = self.intervals(window)
        match window.kind:
            case WindowKind.ALL:
                return history
            case WindowKind.DURING_FAULTS:
                return history.where(lambda o: spans.touches(o.intended, self._last_moment(o)))
            case WindowKind.OUTSIDE_FAULTS:
                faulty = self._fault_intervals(self.settle)
                return history.where(
                    lambda o: not faulty.touches(o.intended, self._last_moment(o)),
                )
            case WindowKind.BEFORE_FAULTS:
                first = min((fault.start for fault in self.faults), default=inf)
                return history.where(lambda o: self._last_moment(o) < first)
            case WindowKind.AFTER_HEAL:
                return history.where(lambda o: self.healed <= o.intended)
            case WindowKind.BETWEEN:
                first, last = self.ends_of(window)
                return history.where(lambda o: first <= o.intended < last)

    def lacks_responses(self, operations: Iterable[Operation], window: Window) -> bool:
        """Return whether no request was both sent and served inside a named window."""
        spans = self.intervals(window)
        named = window.kind is not WindowKind.ALL
        return named and not any(o.served and spans.covers(o) for o in operations)

    @property
    def load_spans(self) -> Sequence[tuple[float, float]]:
        """The spans in which the measured load ran."""
        return ((self.start, self.end),) if self.loads is None else self.loads.spans

    @property
    def disturbed(self) -> Intervals:
        """The intervals in which a fault was active or the system was settling after one."""
        return self._fault_intervals(self.settle)

    @property
    def healed(self) -> float:
        """The end of the last fault. It is infinite if a fault is active or there was none."""
        ends = [inf if fault.end is None else fault.end for fault in self.faults]
        return max(ends, default=inf)

    def _fault_intervals(self, settle: float) -> Intervals:
        return Intervals.union(
            (fault.start, inf if fault.end is None else fault.end + settle) for fault in self.faults
        )

    def _span(self, start: float, end: float) -> Intervals:
        return Intervals(((start, end),)).within(self.start, self.end)

    def _last_moment(self, operation: Operation) -> float:
        """Return an operation's completion time, or the end of the run if it got no response."""
        return self.end if operation.completed is None else operation.completed
