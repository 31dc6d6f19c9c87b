"""Renderer that draws a plan's clusters, timelines and state machines as text for the terminal."""

from planc.tools.show.diagram_model import Diagrams, StateMachine, Topology
from planc.tools.show.text_formatting import seconds
from planc.tools.show.timeline_builder import Bar, Timeline, span_text

_WIDTH = 44
"""The width of the scale in columns."""
_BAR_CHARACTERS = {"load": "=", "fault": "#", "check": "-", "step": "."}


def render(diagrams: Diagrams) -> str:
    lines = [f"{diagrams.path}  {diagrams.title}", ""]
    for cluster in diagrams.clusters:
        lines += [*topology(cluster), ""]
    if diagrams.defaults:
        lines += ["defaults", *(f"  {each}" for each in diagrams.defaults), ""]
    for each in diagrams.timelines:
        lines += [*timeline(each), ""]
        if each.checklist:
            lines += [*(f"  {entry.role:<8}  {entry.text}" for entry in each.checklist), ""]
    for machine in diagrams.machines:
        lines += [*states(machine), ""]
    return "\n".join(visible(line) for line in lines)


def visible(text: str) -> str:
    return "".join(c if c.isprintable() else f"<U+{ord(c):04X}>" for c in text)


def topology(cluster: Topology) -> list[str]:
    network = f", network {cluster.network}" if cluster.network else ""
    lines = [f"cluster {cluster.name}: {cluster.size}{network}"]
    for service, zone, spare in dict.fromkeys((n.service, n.zone, n.spare) for n in cluster.nodes):
        names = [n.name for n in cluster.nodes if (n.service, n.zone, n.spare) ==
                 (service, zone, spare)]  # fmt: skip
        where = f" in zone {zone}" if zone else ""
        lines.append(f"  {' '.join(names)}  {service}{where}{', spare' if spare else ''}")
    for load in cluster.loads:
        lines.append(f"  <- {load.name} through {load.client}: {load.pace}")
    return lines


def timeline(result: Timeline) -> list[str]:
    lines = [f'"{result.title}"']
    if not result.bars:
        return [*lines, "  no step takes time"]
    length = result.length
    end = seconds(length) if result.certain else f"about {seconds(length)}"
    lines.append(f"  0{end:>{_WIDTH - 1}}")
    for bar in sorted(result.bars, key=lambda bar: (bar.start, bar.end)):
        lines.append(f"  {scale(bar, length)}  {span_text(bar.start, bar.end)}  {bar.label}")
    return lines


def scale(bar: Bar, length: float) -> str:
    first = min(round(bar.start / length * _WIDTH), _WIDTH - 1)
    last = min(max(round(bar.end / length * _WIDTH), first + 1), _WIDTH)
    inner = "|" if bar.is_moment else _BAR_CHARACTERS[bar.kind] * (last - first)
    return (" " * first + inner).ljust(_WIDTH)


def states(machine: StateMachine) -> list[str]:
    start = f", initial state {machine.initial}" if machine.initial else ""
    lines = [f"machine {machine.name}{start}"]
    lines += [f"  {edge.source} -> {edge.target} by {edge.event}" for edge in machine.edges]
    return lines
