"""Typed reader for `events.jsonl`, the event log of a scenario."""

import json
import os
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from planc_formats.migrations import EVENT_LINES, upgrade
from planc_vocabulary.format_versions import EVENTS, require_known
lazy from planc_runtime.results.status_differences import with_whole_statuses

FILE_NAME = "events.jsonl"
_TAIL = 64 * 1024
"""The number of bytes at the end of a log that are searched for its last complete line."""


@dataclass(frozen=True, slots=True)
class Event:
    """An event of a kind that has no class of its own."""

    kind: str
    t: float
    """Seconds on the controller's clock."""


@dataclass(frozen=True, slots=True)
class StatusEvent(Event):
    """A change of the status that a node reports."""

    node: str
    role: str | None
    fields: Any
    """The status response, usually a dict. It is None if the node stopped responding."""


@dataclass(frozen=True, slots=True)
class FaultEvent(Event):
    id: str
    phase: str
    """"start" or "end"."""
    fault_kind: str
    """For example "crash" or "slow_disk"."""
    name: str
    targets: Sequence[str]


@dataclass(frozen=True, slots=True)
class ScenarioEvent(Event):
    phase: str
    """One of "setup", "drive", "heal", "check" and "done"."""


@dataclass(frozen=True, slots=True)
class WorkloadEvent(Event):
    name: str
    phase: str
    """"start" or "end"."""


@dataclass(frozen=True, slots=True)
class RoundEvent(Event):
    """The end of a round of faults and checks in a scenario with the tag `in-rounds`."""

    recovery: float
    """The seconds from its last heal until the system worked again."""
    checks: int
    """The number of results of expectations so far."""


@dataclass(frozen=True, slots=True)
class DecidedEvent(Event):
    rounds: int
    """The number of rounds, from the first, that have ended and have no open check."""


def read_events(folder: Path) -> Iterator[Event]:
    """Yield a scenario's events in order, and nothing if its log is missing or of a later version.

    Reading stops at the first malformed line, because a killed run may leave a partial one.
    """
    try:
        with (folder / FILE_NAME).open(encoding="utf-8") as lines:
            yield from map(_parse, with_whole_statuses(map(json.loads, lines)))
    except OSError, ValueError, KeyError, TypeError, AttributeError:
        return


def last_event(folder: Path) -> Event | None:
    """Return the last complete event of a scenario without reading its whole log.

    A status that is stored as a difference has no fields here.
    """
    try:
        with (folder / FILE_NAME).open("rb") as file:
            file.seek(max(0, file.seek(0, os.SEEK_END) - _TAIL))
            lines = file.read().decode("utf-8", "replace").splitlines()
    except OSError:
        return None
    for line in reversed(lines):
        try:
            return _parse(json.loads(line))
        except ValueError, KeyError, TypeError:
            continue
    return None


def _parse(values: Any) -> Event:
    kind, t, get = values["kind"], float(values["t"]), values.get
    if "version" in values:
        require_known(FILE_NAME, values, EVENTS)
    upgrade(values, EVENT_LINES)
    match kind:
        case "status":
            return StatusEvent(kind, t, get("node", ""), get("role"), get("fields"))
        case "fault":
            return FaultEvent(
                kind,
                t,
                id=get("id", ""),
                phase=get("phase", ""),
                fault_kind=values["trouble"],
                name=get("name", ""),
                targets=tuple(get("targets") or ()),
            )
        case "scenario":
            return ScenarioEvent(kind, t, get("phase", ""))
        case "workload":
            return WorkloadEvent(kind, t, get("name", ""), get("phase", ""))
        case "round":
            return RoundEvent(kind, t, float(values["recovery"]), int(values["checks"]))
        case "decided":
            return DecidedEvent(kind, t, int(values["rounds"]))
        case _:
            return Event(kind, t)
