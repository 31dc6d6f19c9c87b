"""What a run has been through: which fault struck whom, and in which states the cluster was."""

from __future__ import annotations

import json
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

NO_ROLE = "in no role"
Event = Mapping[str, Any]
_BRIEFEST = 200
"""Milliseconds; what is quicker cannot be aimed at by who looks at nodes from outside."""


@dataclass
class Visited:
    """Of one run, or of all runs of a hunt together."""

    strikes: Counter[tuple[str, str]] = field(default_factory=Counter)
    """How often a kind of fault struck a node in a role."""
    roles: Counter[str] = field(default_factory=Counter)
    """In how many runs a node was seen in a role."""
    states: set[str] = field(default_factory=set)
    """The roles of all nodes together: with the fields of the status in which nodes differed when a
    role changed, or with the faults that were in force."""

    def add(self, other: Visited) -> None:
        self.strikes += other.strikes
        self.roles += other.roles
        self.states |= other.states

    def never(self, roles: Mapping[str, frozenset[str]]) -> Iterator[str]:
        """Yield what did not occur, of the roles that there are with the faults they may meet."""
        for role, kinds in roles.items():
            if not self.roles[role]:
                yield f"no node was seen as {role}"
            elif missed := sorted(kind for kind in kinds if not self.strikes[kind, role]):
                yield f"no {role} met {', '.join(each.replace('_', ' ') for each in missed)}"


def visited(events: Sequence[Event]) -> Visited:
    found = Visited()
    roles: dict[str, str] = {}
    fields: dict[str, dict[str, Any]] = defaultdict(dict)
    faults: dict[object, str] = {}
    for event in events:
        match event:
            case {"kind": "status", "node": str(node), "role": told, "fields": status}:
                for name, value in status.items() if isinstance(status, dict) else ():
                    fields[name][node] = value
                if status is not None and roles.get(node) != (role := str(told or NO_ROLE)):
                    roles[node], found.roles[role] = role, 1
                    split = (name for name, of in fields.items()
                             if len(set(map(str, of.values()))) > 1)  # fmt: skip
                    found.states.add(" ".join([*sorted(roles.values()), "differ in", *split]))
            case {
                "kind": "fault",
                "phase": "start",
                "trouble": str(kind),
                "targets": [_, *_] as struck,
            }:
                found.strikes.update((kind, roles.get(node, NO_ROLE)) for node in struck)
                faults[event.get("id")] = kind
                found.states.add(
                    " ".join([*sorted(roles.values()), "under", *sorted(faults.values())])
                )
            case {"kind": "fault", "phase": "end"}:
                faults.pop(event.get("id"), None)
    return found


@dataclass(frozen=True)
class Failover:
    takes: int
    """Milliseconds from the first fault until another node leads."""
    fields: tuple[str, ...]
    """Numbers of the status that changed with it and hardly else: a term, an epoch, a view."""


def failover(events: Sequence[Event]) -> Failover | None:
    """Return how the cluster replaced the leader that the first fault struck, if it did."""
    fault = next((each for each in events if each["kind"] == "fault" and each["targets"]), None)
    if fault is None:
        return None
    told = [
        each for each in events if each["kind"] == "status" and each["node"] not in fault["targets"]
    ]
    heir = next(
        (each for each in told if each["t"] > fault["t"] and each["role"] == "leader"), None
    )
    if heir is None:
        return None
    before: dict[str, int] = {}
    after: dict[str, set[int]] = defaultdict(set)
    for each in told:
        if each["node"] == heir["node"] and isinstance(each["fields"], dict):
            for name, value in each["fields"].items():
                if type(value) is int and each["t"] <= fault["t"]:
                    before[name] = value
                elif type(value) is int and each["t"] >= heir["t"]:
                    after[name].add(value)
    steps = (
        name for name, values in after.items() if len(values) < 3 and before.get(name) not in values
    )
    return Failover(max(_BRIEFEST, int(round((heir["t"] - fault["t"]) * 1000, -2))), tuple(steps))


def story(events: Sequence[Event]) -> Iterator[str]:
    """Yield whom each fault struck, and who came to lead, in the order of time."""
    roles: dict[str, str] = {}
    for event in events:
        match event:
            case {"kind": "status", "node": str(node), "role": str(role)}:
                if role == "leader" and roles.get(node) != role:
                    yield f"{event['t']:6.2f} s  {node} leads"
                roles[node] = role
            case {
                "kind": "fault",
                "phase": "start",
                "trouble": str(kind),
                "targets": [_, *_] as struck,
            }:
                known = f" ({roles[struck[0]]})" if len(struck) == 1 and struck[0] in roles else ""
                yield f"{event['t']:6.2f} s  {kind.replace('_', ' ')} {', '.join(struck)}{known}"


def events_in(folder: Path) -> Iterator[Event]:
    """Yield what a scenario's folder tells of it, in the order of time."""
    try:
        with (folder / "events.jsonl").open(encoding="utf-8") as lines:
            for line in lines:
                yield json.loads(line)
    except (OSError, ValueError):
        # Of a run that was killed the last line may be torn.
        return
