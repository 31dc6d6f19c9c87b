"""Renderer that draws a plan's clusters, timelines and state machines in one self-contained SVG
file.
"""

import textwrap
from collections.abc import Sequence

from planc.tools.show.diagram_model import Diagrams, Node, StateMachine, Topology
from planc.tools.show.svg_canvas import WIDTH, Canvas, text_width, truncate
from planc.tools.show.text_formatting import seconds
from planc.tools.show.timeline_builder import Bar, Timeline, span_text

_LEFT, _RIGHT = 24.0, WIDTH - 24.0
_ROW_HEIGHT = 22.0
_NODE_SIZE = (92.0, 40.0)
_STATE_SIZE = (112.0, 34.0)
_SCALE_START = 430.0
"""The x coordinate at which a timeline's scale starts. Labels are to the left of it."""


def render(diagrams: Sequence[Diagrams]) -> str:
    canvas = Canvas()
    for each in diagrams:
        canvas.y += 12
        canvas.text(_LEFT, canvas.y, truncate(each.title, WIDTH - 48, 8.5), "h")
        canvas.text(_LEFT, canvas.y + 18, each.path, "q m")
        canvas.y += 36
        for cluster in each.clusters:
            topology(canvas, cluster)
        for default in each.defaults:
            canvas.text(_LEFT, canvas.y, truncate(f"default: {default}", WIDTH - 48, 7.2), "q m")
            canvas.y += 18
        for timeline in each.timelines:
            scenario(canvas, timeline)
            checklist(canvas, timeline)
        for machine in each.machines:
            states(canvas, machine)
    return canvas.svg(", ".join(each.title for each in diagrams))


# --- clusters -----------------------------------------------------------------------------------


def topology(canvas: Canvas, cluster: Topology) -> None:
    """Draw the workloads on the left, the nodes in their zones on the right."""
    top = canvas.y
    left = 300.0 if cluster.loads else _LEFT
    network = f", network {cluster.network}" if cluster.network else ""
    head = f"{cluster.name}: {cluster.size}{network}"
    canvas.text(left + 12, top + 20, truncate(head, _RIGHT - left - 24, 7.2), "s")
    bottom = top + 34
    zones = dict.fromkeys(node.zone for node in cluster.nodes)
    first = len(canvas.elements)
    for zone in zones:
        nodes = [node for node in cluster.nodes if node.zone == zone]
        bottom = _nodes(canvas, nodes, zone, left + 12, bottom) + 10
    bottom = max(bottom, top + 40 + 40 * len(cluster.loads))
    canvas.box(left, top, _RIGHT - left, bottom - top, "box")
    canvas.elements.insert(first - 1, canvas.elements.pop())
    for number, load in enumerate(cluster.loads):
        y = top + 8 + 40 * number
        canvas.box(_LEFT, y, 190, 34, "node")
        canvas.text(_LEFT + 8, y + 14, truncate(load.name, 176))
        canvas.text(_LEFT + 8, y + 28, truncate(load.pace, 176, 6.2), "q m")
        canvas.path(f"M{_LEFT + 190} {y + 17} L{left - 2} {y + 17}", arrow=True)
        canvas.text(
            (_LEFT + 190 + left) / 2, y + 12, truncate(load.client, 80, 6.2), "q m", "middle"
        )
    canvas.y = bottom + 20


def _nodes(canvas: Canvas, nodes: list[Node], zone: str, left: float, top: float) -> float:
    """Draw nodes in rows, and return the y coordinate of the bottom edge."""
    width, height = _NODE_SIZE
    nodes_per_row = int((_RIGHT - left - 12) // (width + 8))
    rows = -(-len(nodes) // nodes_per_row)
    inset = 16 if zone else 0
    for index, node in enumerate(nodes):
        x = left + 6 + (index % nodes_per_row) * (width + 8)
        y = top + inset + (index // nodes_per_row) * (height + 8)
        canvas.box(x, y, width, height, "spare" if node.spare else "node")
        canvas.text(x + width / 2, y + 17, truncate(node.name, width - 8), "s", "middle")
        canvas.text(x + width / 2, y + 31, truncate(node.service, width - 8, 6.2), "q m", "middle")
    bottom = top + inset + rows * (height + 8)
    if zone:
        across = min(len(nodes), nodes_per_row) * (width + 8) + 6
        canvas.box(left, top - 2, across, bottom - top + 4, "zone")
        canvas.text(left + 8, top + 10, f"zone {zone}", "q m")
    return bottom


# --- time ---------------------------------------------------------------------------------------


def checklist(canvas: Canvas, timeline: Timeline) -> None:
    left = _LEFT + 70
    for entry in timeline.checklist:
        canvas.text(_LEFT, canvas.y, entry.role, "q m")
        for line in textwrap.wrap(entry.text, int((_RIGHT - left) / 7.2)):
            canvas.text(left, canvas.y, line, "q m")
            canvas.y += 16
    canvas.y += 12 if timeline.checklist else 0


def scenario(canvas: Canvas, timeline: Timeline) -> None:
    """Draw a scale, and below it one row for each bar in chronological order."""
    canvas.text(_LEFT, canvas.y + 14, truncate(timeline.title, WIDTH - 48, 7.2), "s")
    canvas.y += 26
    if not timeline.bars:
        canvas.text(_LEFT, canvas.y + 10, "no step takes time", "q")
        canvas.y += 30
        return
    bars = sorted(timeline.bars, key=lambda bar: (bar.start, bar.end))
    bottom = canvas.y + 18 + _ROW_HEIGHT * len(bars)
    takes_time = any(not bar.is_moment for bar in bars)
    if takes_time:
        for tick in ticks(timeline.length):
            x = place(tick, timeline.length)
            canvas.path(f"M{x:.1f} {canvas.y + 14} L{x:.1f} {bottom:.1f}", "grid")
            canvas.text(x, canvas.y + 10, seconds(tick), "q m", "middle")
    canvas.y += 18
    for bar in bars:
        _row(canvas, bar, timeline.length)
    canvas.y += 22


def _row(canvas: Canvas, bar: Bar, length: float) -> None:
    y = canvas.y
    left, right = place(bar.start, length), place(bar.end, length)
    text = bar.label if bar.certain else f"{bar.label} (until done)"
    canvas.text(_LEFT, y + 15, truncate(text, _SCALE_START - _LEFT - 12, 6.7), "m")
    tip = f"{span_text(bar.start, bar.end)}: {text} (line {bar.line})"
    if bar.is_moment:
        x = left
        canvas.path(f"M{x - 6:.1f} {y + 11} L{x:.1f} {y + 5} L{x + 6:.1f} {y + 11} "
                    f"L{x:.1f} {y + 17} Z", bar.kind)  # fmt: skip
    else:
        canvas.box(left, y + 4, max(right - left, 3), 14, bar.kind, tip)
    canvas.y += _ROW_HEIGHT


def place(at: float, length: float) -> float:
    return _SCALE_START + (at / length) * (_RIGHT - _SCALE_START - 14)


def ticks(length: float) -> list[float]:
    """Return about six round times from 0 to the end."""
    raw = length / 6
    base = 10.0 ** len(str(int(raw))) / 10 if raw >= 1 else 0.1
    while base * 10 < raw:
        base *= 10
    while base > raw:
        base /= 10
    step = next(base * factor for factor in (1, 2, 5, 10) if base * factor >= raw)
    return [step * number for number in range(int(length / step + 1e-9) + 1)]


# --- state machines ---


def states(canvas: Canvas, machine: StateMachine) -> None:
    """Draw the states in a row, with forward transitions above and backward transitions below."""
    names = machine.states
    width, height = _STATE_SIZE
    gap = max((_RIGHT - _LEFT - width * len(names)) / max(len(names), 1), 24.0)
    across = {name: _LEFT + 20 + index * (width + gap) for index, name in enumerate(names)}
    depth = 26.0 + 22.0 * max(len(names) - 1, 1)
    canvas.text(_LEFT, canvas.y + 14, f"machine {machine.name}", "s")
    top = canvas.y + 24 + depth
    for name, x in across.items():
        canvas.box(x, top, width, height, "node")
        canvas.text(x + width / 2, top + 21, truncate(name, width - 8), "", "middle")
    if machine.initial:
        x = across[machine.initial]
        canvas.path(f"M{x - 18:.1f} {top + height / 2} L{x - 2:.1f} {top + height / 2}", arrow=True)
    merged: dict[tuple[str, str], list[str]] = {}
    for edge in machine.edges:
        merged.setdefault((edge.source, edge.target), []).append(edge.event)
    for (source, target), events in merged.items():
        _edge(canvas, across[source], across[target], top, ", ".join(events))
    canvas.y = top + height + depth + 10


def _edge(canvas: Canvas, source: float, target: float, top: float, label: str) -> None:
    width, height = _STATE_SIZE
    forward = target >= source
    steps = max(round(abs(target - source) / (width + 24)), 1)
    rise = 18.0 + 20.0 * min(steps, 5)
    y = top if forward else top + height
    bend = y - rise if forward else y + rise
    x1, x2 = source + width * 0.62, target + width * 0.38
    if target == source:
        x1, x2 = source + width * 0.35, source + width * 0.65
    canvas.path(f"M{x1:.1f} {y:.1f} C{x1:.1f} {bend:.1f} {x2:.1f} {bend:.1f} {x2:.1f} {y:.1f}",
                arrow=True)  # fmt: skip
    middle = y + (bend - y) * 0.75
    half = text_width(label, 6.2) / 2
    canvas.elements.append(
        f'<rect x="{(x1 + x2) / 2 - half - 2:.1f}" y="{middle - 8:.1f}" '
        f'width="{2 * half + 4:.1f}" height="13" fill="#fff"/>'
    )
    canvas.text((x1 + x2) / 2, middle + 2, label, "m", "middle")
