"""Renderer that draws a plan's clusters, timelines and state machines as Mermaid diagrams in
Markdown.

Mermaid interprets `:`, `;`, `#`, `%%` and quotes even inside labels, and a plan may come from an
untrusted fork. Labels therefore contain only characters that Mermaid does not interpret.
"""

import re
from collections.abc import Sequence
from datetime import datetime, timedelta

from planc.markup_escaping import markdown_text
from planc.tools.show.diagram_model import Diagrams, StateMachine, Topology
from planc.tools.show.timeline_builder import Bar, Timeline
from planc_vocabulary.phrases import shorten

_SAFE_CHARACTERS = str.maketrans(
    {":": "꞉", ";": ",", "#": "＃", '"': "'", "`": "'", "<": "‹", ">": "›",
     "{": "(", "}": ")", "[": "(", "]": ")", "\\": "/", "&": "＆"}
)  # fmt: skip
_GANTT_KEYWORD = re.compile(
    r"(call|click|href|title|section|dateformat|axisformat|tickinterval|todaymarker|inclusive|top|"
    r"includes|excludes|weekday|weekend|gantt|vert|acc|[0-9%])",
    re.IGNORECASE,
)
"""Prefixes with which a line of a Gantt diagram would not be parsed as a task."""
_SECTIONS = (("load", "load"), ("fault", "faults"), ("check", "expectations"), ("step", "steps"))
_DAY = 86_400
_FIRST_DAY = datetime(2001, 1, 1)
"""Mermaid uses the reader's time zone, and January has no daylight saving transition."""
_TICK_INTERVALS = (
    *((n / 1000, f"{n}millisecond") for n in (10, 50, 100, 200, 500)),
    *((n, f"{n}second") for n in (1, 2, 5, 10, 20, 30)),
    *((n * 60, f"{n}minute") for n in (1, 2, 5, 10, 20, 30)),
    *((n * 3600, f"{n}hour") for n in (1, 2, 6, 12)),
    *((n * _DAY, f"{n}day") for n in (1, 2, 5, 10)),
)
"""Tick intervals in seconds, with their Mermaid names. An interval that exceeds the next larger
unit would produce a tick at each of those units.
"""
_PADDING = 75
_CHART_WIDTH = 884 - 2 * _PADDING
"""The widths in pixels of Mermaid's margins and of the chart in a GitHub comment."""
_MILESTONE_WIDTH = 20
"""The width of a milestone marker in pixels."""
_CHARACTER_WIDTH = 6.3
"""An upper estimate of the width of a character in pixels."""
_TAGS = {"load": "active", "fault": "crit", "check": "done", "step": "active"}


def render(diagrams: Diagrams) -> str:
    """Return a Markdown document with a heading and a diagram for each element of the plan."""
    parts = [f"## {label(diagrams.title)}", ""]
    if diagrams.clusters:
        parts += ["### Clusters", "", *fenced(topologies(diagrams.clusters))]
    if diagrams.defaults:
        parts += ["### Defaults", "", *(f"- `{each}`" for each in diagrams.defaults), ""]
    for each in diagrams.timelines:
        parts += [f"### {label(each.title)}", ""]
        parts += fenced(gantt(each)) if each.bars else ["No step of this scenario takes time.", ""]
        if each.checklist:
            parts += [*(f"- **{e.role}** {markdown_text(e.text)}" for e in each.checklist), ""]
    for machine in diagrams.machines:
        parts += [f"### State machine {label(machine.name)}", "", *fenced(states(machine))]
    return "\n".join(parts)


def fenced(lines: list[str]) -> list[str]:
    return ["```mermaid", *lines, "```", ""]


def label(text: str) -> str:
    """Return a string that Mermaid treats as plain text."""
    shown = "".join(c if c.isprintable() else " " for c in text).translate(_SAFE_CHARACTERS)
    return " ".join(shown.split()) or "-"


# --- clusters -----------------------------------------------------------------------------------


def topologies(clusters: tuple[Topology, ...]) -> list[str]:
    lines = ["flowchart LR"]
    for number, each in enumerate(clusters):
        lines += topology(each, f"c{number}")
    return lines


def topology(cluster: Topology, name: str) -> list[str]:
    title = ", ".join(part for part in (label(cluster.name), cluster.size, label(cluster.network))
                      if part != "-")  # fmt: skip
    lines = [f'  subgraph {name}["{title}"]']
    zones = list(dict.fromkeys(node.zone for node in cluster.nodes))
    for index, zone in enumerate(zones):
        if zone:
            lines.append(f'    subgraph {name}z{index}["zone {label(zone)}"]')
        for number, node in enumerate(cluster.nodes):
            if node.zone == zone:
                spare = "<br/>spare" if node.spare else ""
                text = f"{label(node.name)}<br/>{label(node.service)}{spare}"
                lines.append(f'      {name}n{number}["{text}"]')
        if zone:
            lines.append("    end")
    lines.append("  end")
    for number, load in enumerate(cluster.loads):
        text = f"{label(load.name)}<br/>{label(load.pace)}"
        lines.append(f'  {name}w{number}(["{text}"]) -- "{label(load.client)}" --> {name}')
    return lines


# --- time ---------------------------------------------------------------------------------------


def gantt(timeline: Timeline) -> list[str]:
    """Draw a scenario, with the axis starting at its first statement.

    Times are written as times of day. Unix timestamps would be displayed in the reader's time zone,
    and some zones have a half-hour offset. A scenario that is longer than a day starts on January
    1.
    """
    days = _spans_days(timeline.length)
    dates = "YYYY-MM-DD HH:mm:ss.SSS" if days else "HH:mm:ss.SSS"
    lines = ["gantt", f"  title {label(timeline.title)}", f"  dateFormat {dates}"]
    lines += [*axis(timeline.length), "  todayMarker off"]
    for kind, title in _SECTIONS:
        bars = [bar for bar in timeline.bars if bar.kind == kind]
        if bars:
            lines.append(f"  section {title}")
            lines += [
                task(bar, f"{kind}{number}", timeline.bars, days=days)
                for number, bar in enumerate(bars)
            ]
    return lines


def _spans_days(seconds: float) -> bool:
    """Return whether a scenario's end, which is also drawn, falls on a later day than its start."""
    return seconds >= _DAY


def axis(seconds: float) -> list[str]:
    """Return the axis settings for five to ten round ticks."""
    step, interval = next(
        (each for each in _TICK_INTERVALS if seconds <= each[0] * 10), _TICK_INTERVALS[-1]
    )
    shown = "%S.%L" if step < 1 else "%M:%S" if seconds < 3600 else "%H:%M:%S"
    if _spans_days(seconds):
        shown = "day %-j" if step >= _DAY else "day %-j, %H:%M"
    return [f"  axisFormat {shown}", f"  tickInterval {interval}"]


def moment(milliseconds: int, *, days: bool = False) -> str:
    since = timedelta(milliseconds=milliseconds)
    form = "%Y-%m-%d %H:%M:%S" if days else "%H:%M:%S"
    return f"{_FIRST_DAY + since:{form}}.{milliseconds % 1000:03}"


def task(bar: Bar, name: str, among: Sequence[Bar], *, days: bool = False) -> str:
    start, end = round(bar.start * 1000), round(bar.end * 1000)
    text = label(bar.label)
    text = f"· {text}" if _GANTT_KEYWORD.match(text) else text
    text += "" if bar.certain else " (until done)"
    text = _fit_label(text, bar, among)
    begins = moment(start, days=days)
    if bar.is_moment:
        return f"    {text} :milestone, {name}, {begins}, 0ms"
    ends = moment(max(end, start + 1), days=days)
    return f"    {text} :{_TAGS[bar.kind]}, {name}, {begins}, {ends}"


def _fit_label(text: str, bar: Bar, among: Sequence[Bar]) -> str:
    """Shorten a label that would extend past the edge of the diagram.

    Mermaid places a label inside its bar, to the right of it, or to the left of it, without
    checking that it fits. The plan and `planc explain` show the full text.
    """
    first, last = min(each.start for each in among), max(each.end for each in among)
    start, end = (
        _CHART_WIDTH * (each - first) / ((last - first) or 1) for each in (bar.start, bar.end)
    )
    available_widths = (
        end - start,
        _CHART_WIDTH - _PADDING / 2 - end,
        start + _PADDING - _MILESTONE_WIDTH,
    )
    max_characters = int(max(available_widths) / _CHARACTER_WIDTH)
    return shorten(text, max_characters)


# --- state machines ---


def states(machine: StateMachine) -> list[str]:
    names = {state: f"s{number}" for number, state in enumerate(machine.states)}
    lines = ["stateDiagram-v2", "  direction LR"]
    lines += [f'  state "{label(state)}" as {name}' for state, name in names.items()]
    if machine.initial:
        lines.append(f"  [*] --> {names[machine.initial]}")
    lines += [f"  {names[e.source]} --> {names[e.target]} : {label(e.event)}"
              for e in machine.edges]  # fmt: skip
    return lines
