"""Layout of a counterexample diagram: operations as bars in one lane per client.

Operations last milliseconds and are seconds apart, so on a linear axis every bar would be
invisible. A violation depends only on which operations completed before others began. The axis
preserves that order exactly and makes each bar as wide as its label. Long idle periods are drawn as
breaks, labelled with their length. Active faults are shaded behind the bars.
"""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Any

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.report.node_role_timeline import class_of
from planc_runtime.results.fault_summary import FaultSummary
from planc_vocabulary.phrases import shorten

LETTER = 7.0
"""The width of one character of a label, in pixels."""
MAX_LENGTH = 52
"""The maximum number of characters in a bar. The tooltip has the full text."""
LEFT, TOP, LANE, BAR = 150.0, 56.0, 46.0, 28.0
GAP = 18.0
BREAK = 0.05
"""The idle time in seconds from which a break is drawn."""
END = 70.0
"""The margin on the right into which indeterminate operations extend."""


@dataclass(frozen=True, slots=True)
class Bar:
    id: int
    x: float
    y: float
    width: float
    text: str
    title: str
    outcome: str
    culprit: bool
    open: bool
    """Whether the outcome is unknown, so that the operation may take effect at any later time."""
    mark: str = ""
    """The label of this culprit, if it differs from that of the diagram."""


@dataclass(frozen=True, slots=True)
class LaneLabel:
    y: float
    process: str
    node: str


@dataclass(frozen=True, slots=True)
class Tick:
    x: float
    text: str


@dataclass(frozen=True, slots=True)
class Break:
    x: float
    text: str


@dataclass(frozen=True, slots=True)
class Shade:
    x: float
    width: float
    text: str
    row: int
    family: str


@dataclass(frozen=True, slots=True)
class ConflictArrow:
    """The arrow between the culprit and the operation that contradicts it."""

    x: float
    y: float
    to_x: float
    to_y: float


@dataclass(slots=True)
class Diagram:
    width: float
    height: float
    lanes: list[LaneLabel] = field(default_factory=list)
    bars: list[Bar] = field(default_factory=list)
    ticks: list[Tick] = field(default_factory=list)
    breaks: list[Break] = field(default_factory=list)
    shades: list[Shade] = field(default_factory=list)
    accusation: ConflictArrow | None = None
    against: int | None = None
    mark: str = "impossible"
    """The label on culprit operations."""
    omitted: int = 0
    top: float = TOP
    left: float = LEFT

    @property
    def bottom(self) -> float:
        return self.height - 8


def draw(evidence: Mapping[str, Any], faults: Sequence[FaultSummary]) -> Diagram | None:
    """Lay out a verdict's counterexample. Return None if it has no operations to draw."""
    operations = [o for o in evidence.get("operations", ()) if o.get("start") is not None]
    if not operations:
        return None
    places = _places(operations)
    shaded = _shaded(faults, places)
    top = TOP + 18.0 * len(shaded)
    lanes = _lanes(operations)
    right = max(places.values()) + END
    picture = Diagram(right, top + LANE * len(lanes) + 12, omitted=evidence.get("omitted", 0))
    picture.top = top
    for number, (process, node) in enumerate(lanes):
        y = top + LANE * number + LANE / 2
        picture.lanes.append(LaneLabel(y, f"client {process}", node))
    for operation in operations:
        row = [process for process, _ in lanes].index(operation.get("process"))
        picture.bars.append(_bar(operation, places, top + LANE * row, right))
    picture.ticks = [Tick(x, f"{at:.3f} s") for at, x in _spaced(places)]
    picture.breaks = _breaks(places)
    picture.shades = [
        Shade(x, w, fault.label, row, class_of(fault)) for row, (x, w, fault) in enumerate(shaded)
    ]
    picture.against = evidence.get("against")
    picture.mark = str(evidence.get("mark") or picture.mark)
    picture.accusation = _conflict_arrow(picture.bars, evidence.get("against"))
    return picture


def _conflict_arrow(bars: Sequence[Bar], against: Any) -> ConflictArrow | None:
    witness = next((bar for bar in bars if bar.id == against and not bar.open), None)
    culprit = next((bar for bar in bars if bar.culprit), None)
    if witness is None or culprit is None or witness is culprit:
        return None
    first, second = sorted((witness, culprit), key=lambda bar: bar.x)
    return ConflictArrow(first.x + first.width, first.y + BAR / 2, second.x, second.y + BAR / 2)


def _bar(o: Mapping[str, Any], places: Mapping[float, float], top: float, right: float) -> Bar:
    is_open = o.get("end") is None
    x = places[_time(o["start"])]
    end = right - 10 if is_open else places[_time(o["end"])]
    full = str(o.get("text", ""))
    text = shorten(full, MAX_LENGTH)
    until = "with unknown outcome" if is_open else f"to {float(o['end']):.4f} s"
    on = f" on {o['node']}" if o.get("node") else ""
    title = f"client {o.get('process')}: {full}{on}, from {float(o['start']):.4f} s {until}"
    return Bar(
        id=int(o.get("id", -1)),
        x=x,
        y=top + (LANE - BAR) / 2,
        width=max(end - x, 4.0),
        text=text,
        title=title,
        outcome=str(o.get("outcome", "")),
        culprit=bool(o.get("culprit")),
        open=is_open,
        mark=str(o.get("mark", "")),
    )


def _time(value: Any) -> float:
    return round(float(value), 9)


def _lanes(operations: Sequence[Mapping[str, Any]]) -> list[tuple[Any, str]]:
    """Return the processes in order of appearance, with the nodes that they sent requests to."""
    nodes_by_process: dict[Any, dict[str, None]] = {}
    for operation in operations:
        nodes = nodes_by_process.setdefault(operation.get("process"), {})
        if operation.get("node"):
            nodes[str(operation["node"])] = None
    return [(process, ", ".join(nodes)) for process, nodes in nodes_by_process.items()]


def _places(operations: Sequence[Mapping[str, Any]]) -> dict[float, float]:
    """Assign an x coordinate to each time, preserving order and leaving room for labels and
    breaks.
    """
    moments = sorted({_time(o[end]) for o in operations for end in ("start", "end")
                      if o.get(end) is not None})  # fmt: skip
    needed: dict[float, list[tuple[float, float]]] = {}
    widths: dict[float, float] = {}
    for operation in operations:
        width = min(len(str(operation.get("text", ""))), MAX_LENGTH) * LETTER + 22
        start = _time(operation["start"])
        if operation.get("end") is None:
            widths[start] = max(widths.get(start, 0.0), width)
        else:
            needed.setdefault(_time(operation["end"]), []).append((start, width))
    places: dict[float, float] = {}
    before: float | None = None
    for moment in moments:
        x = LEFT + 16 if before is None else places[before] + _gap(moment - before)
        for start, width in needed.get(moment, ()):
            x = max(x, places.get(start, x) + width)
        places[moment] = x
        before = moment
    for start, width in widths.items():
        # Extend the last column so that the label of an open-ended bar fits.
        last = moments[-1]
        places[last] = max(places[last], places[start] + width - END + 10)
    return places


def _gap(seconds: float) -> float:
    return GAP + 9.0 * math.log10(1 + seconds / 0.0005) if seconds < BREAK else 64.0


def _breaks(places: Mapping[float, float]) -> list[Break]:
    moments = list(places.items())
    return [
        Break((a_x + b_x) / 2, f"{b - a:.2f} s")
        for (a, a_x), (b, b_x) in pairwise(moments)
        if b - a >= BREAK and b_x - a_x >= 40
    ]


def _spaced(places: Mapping[float, float]) -> list[tuple[float, float]]:
    """Omit ticks whose labels would overlap the previous one."""
    found: list[tuple[float, float]] = []
    for at, x in places.items():
        if not found or x - found[-1][1] >= 66:
            found.append((at, x))
    return found


def _shaded(
    faults: Sequence[FaultSummary], places: Mapping[float, float]
) -> list[tuple[float, float, FaultSummary]]:
    """Return the x ranges of the faults that were active between the first and the last event."""
    first, last = min(places), max(places)
    found = []
    for fault in faults:
        end = last if fault.end is None else fault.end
        if fault.hold is InjectionStatus.SKIPPED or end < first or fault.start > last:
            continue
        x, right = _at(places, fault.start), _at(places, end)
        found.append((x, max(right - x, 3.0), fault))
    return found[:6]


def _at(places: Mapping[float, float], time: float) -> float:
    """Return the x coordinate of any time, by interpolation between events."""
    moments = list(places.items())
    if time <= moments[0][0]:
        return moments[0][1] - 14
    for (a, a_x), (b, b_x) in pairwise(moments):
        if time <= b:
            return a_x + (b_x - a_x) * (time - a) / (b - a)
    return moments[-1][1] + 14
