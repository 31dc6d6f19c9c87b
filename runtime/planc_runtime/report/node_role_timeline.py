"""Reconstruction of each node's role over time, and of the plan's steps, from the event log.

The log records role changes, node starts and exits, and faults as separate events. A lane combines
them into gapless segments, which the timeline and the fault coverage table share.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.report.jsonl_reader import read_records
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.status_differences import with_whole_statuses
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.faults import FAULTS

ROUNDED = 1e-6
"""The tolerance in seconds between a time in the event log and the same time in a summary."""
DOWN = "down"
RESTARTING = "restarting"
"""An orchestrator is restarting the node, which may already run."""
PAUSED = "paused"
COMPLETED = "completed"
NOT_STARTED = "not started"
RUNNING = "running"
UNKNOWN = "unknown"
"""The role of a running node that has no roles or does not respond."""
_STATES = (DOWN, RESTARTING, PAUSED, COMPLETED)

CLASSES = {
    "node": "process", "pod": "process", "link": "network", "clock": "clock", "disk": "disk",
    "resources": "resource", "names": "resource", "byzantine": "honesty",
}  # fmt: skip
"""The colour class of each fault category."""


@dataclass(frozen=True, slots=True)
class Segment:
    """An interval in which a node had one role, in seconds on the controller's clock."""

    start: float
    end: float
    role: str
    detail: str = ""
    """Details such as the node's term or the evidence that it exited."""


@dataclass(frozen=True, slots=True)
class Moment:
    """An event of the plan at one instant."""

    at: float
    kind: str
    """"step", "mark", "workload", "passed", "failed" or "inconclusive"."""
    text: str
    line: str = ""
    is_start: bool = False
    """Whether a workload starts, rather than ends."""


@dataclass(slots=True)
class Lane:
    node: str
    service: str = ""
    segments: list[Segment] = field(default_factory=list)
    versions: list[tuple[float, float, str]] = field(default_factory=list)
    """The start, end and name of each version, if the node's cluster was upgraded."""
    restarts: list[float] = field(default_factory=list)
    """The times of its automatic restarts."""

    def at(self, time: float) -> Segment | None:
        """Return the node's segment just before a time."""
        before = time - ROUNDED
        return next((s for s in self.segments if s.start < before <= s.end), None)

    def displayed(self) -> list[Segment]:
        """Return the segments with the names that the timeline shows.

        A node that never had a role is simply running, and its first start does not end an outage.
        """
        has_roles = any(s.role not in (*_STATES, UNKNOWN) for s in self.segments)
        found = [
            replace(each, role=RUNNING) if each.role == UNKNOWN and not has_roles else each
            for each in self.segments
        ]
        if found and found[0].role == DOWN and not found[0].detail:
            found[0] = replace(found[0], role=NOT_STARTED)
        return found


@dataclass(slots=True)
class ScenarioEvents:
    """The content of a scenario's event log, prepared for drawing."""

    length: float
    lanes: list[Lane] = field(default_factory=list)
    moments: list[Moment] = field(default_factory=list)
    reached: set[str] = field(default_factory=set)
    """The plan lines that produced an event."""

    def lane(self, node: str | None) -> Lane | None:
        return next((lane for lane in self.lanes if lane.node == node), None)

    def role_under(self, fault: FaultSummary, target: str) -> str | None:
        """Return the role in which a fault has met a target, or None if that is no node.

        A fault may wait for a leader, and then begins at the very time of the node's new status.
        """
        if (lane := self.lane(target)) is None:
            return None
        if target in fault.leaders:
            return "leader"
        before = lane.at(fault.start)
        if before is None or before.role in _STATES:
            return DOWN if before is None else before.role
        since = (each.role for each in lane.segments if abs(each.start - fault.start) <= ROUNDED)
        return next((role for role in since if role not in (*_STATES, UNKNOWN)), before.role)


def class_of(fault: FaultSummary) -> str:
    """Return a fault's colour class: process, network, clock, disk, resource or honesty."""
    return CLASSES[FAULTS[fault.kind].category] if fault.kind in FAULTS else "network"


def read_events(folder: Path, summary: ScenarioSummary) -> ScenarioEvents:
    """Read `events.jsonl`. A missing or truncated file gives a partial result."""
    events = list(with_whole_statuses(read_records(folder / "events.jsonl", "t")))
    times = [float(event["t"]) for event in events]
    ends = [fault.end or fault.start for fault in summary.faults]
    scenario_events = ScenarioEvents(max([summary.duration, *times, *ends], default=0.0))
    named = {node.name: node.service for node in summary.nodes}
    mentioned = {e["node"]: "" for e in events if isinstance(e.get("node"), str)}
    pauses = [f for f in summary.faults if _is_pause(f)]
    for name, service in {**mentioned, **named}.items():
        own = [e for e in events if e.get("node") == name]
        length = scenario_events.length
        restarts = [float(e["t"]) for e in own if e.get("automatic")]
        segments = _segments(own, pauses, name, length)
        scenario_events.lanes.append(
            Lane(name, service, segments, _versions(own, length), restarts)
        )
    scenario_events.lanes.sort(key=lambda lane: list({**named, **mentioned}).index(lane.node))
    scenario_events.moments = [moment for event in events if (moment := _moment(event)) is not None]
    scenario_events.reached = {e["line"] for e in events if isinstance(e.get("line"), str)}
    return scenario_events


def _versions(events: Sequence[dict[str, Any]], length: float) -> list[tuple[float, float, str]]:
    changes = [e for e in events if e.get("kind") == "version"]
    starts = [float(each["t"]) if position else 0.0 for position, each in enumerate(changes)]
    names = (str(each.get("name", "")) for each in changes)
    return list(zip(starts, [*starts[1:], length], names, strict=False))


def _is_pause(fault: FaultSummary) -> bool:
    return fault.hold is InjectionStatus.INSTALLED and fault.kind == "pause"


def _segments(
    events: Sequence[dict[str, Any]], pauses: Sequence[FaultSummary], node: str, length: float
) -> list[Segment]:
    """Return a node's segments. Being down overrides being paused, which overrides the role."""
    changes: list[tuple[float, str, str, str]] = []
    for event in events:
        at = float(event["t"])
        if event.get("kind") == "node":
            down = "" if event.get("state") in ("running", "paused") else DOWN
            state = COMPLETED if event.get("completed") else down
            changes.append((at, "state", state, str(event.get("proof", ""))))
        elif event.get("kind") == "restarting":
            changes.append((at, "state", RESTARTING, "it may run before its start is reported"))
        elif event.get("kind") == "status":
            role = event.get("role") or ""
            fields = _fields(event.get("fields"))
            changes.append((at, "role", str(role), fields and f"status at {at:.3f} s: {fields}"))
    for fault in pauses:
        if node in fault.targets:
            changes.append((fault.start, "pause", PAUSED, fault.proof))
            changes.append((length if fault.end is None else fault.end, "pause", "", ""))
    return _merged(sorted(changes, key=lambda change: change[0]), length)


def _merged(changes: Sequence[tuple[float, str, str, str]], length: float) -> list[Segment]:
    now = {"state": DOWN, "role": "", "pause": ""}
    detail = dict.fromkeys(now, "")
    found: list[Segment] = []
    since, shown, shown_detail = 0.0, DOWN, ""
    for at, aspect, value, description in [*changes, (length, "", "", "")]:
        if aspect:
            if aspect == "state":
                now["role"] = detail["role"] = ""
            now[aspect], detail[aspect] = value, description
        by = next((key for key in ("state", "pause", "role") if now[key]), "role")
        role = now[by] or UNKNOWN
        if role != shown or not aspect:
            if at > since:
                found.append(Segment(since, at, shown, shown_detail))
            since, shown, shown_detail = at, role, detail[by]
    return found


def _fields(fields: Any) -> str:
    """Format the scalar fields of a status on one line."""
    if not isinstance(fields, dict):
        return ""
    simple = {k: v for k, v in fields.items() if isinstance(v, int | float | str | bool)}
    return ", ".join(f"{key} {str(value)[:40]}" for key, value in list(simple.items())[:8])


def _moment(event: dict[str, Any]) -> Moment | None:
    at, line = float(event["t"]), str(event.get("line", ""))
    match event.get("kind"):
        case "step":
            return Moment(at, "step", str(event.get("text", "")), line)
        case "mark":
            return Moment(at, "mark", str(event.get("name", "")), line)
        case "workload":
            name, phase = event.get("name"), event.get("phase")
            return Moment(at, "workload", f"{name}: {phase}", line, is_start=phase == "start")
        case "expectation":
            text = f"{event.get('text', '')}: {event.get('measured', '')}"
            return Moment(at, str(event.get("result", "")), text, line)
    return None
