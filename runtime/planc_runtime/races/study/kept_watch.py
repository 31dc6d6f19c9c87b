"""What a stack has learned by watching for jobs and timers, for further stacks and later runs."""

import json
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

from planc_host.atomic_files import write_atomically
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.jobs import Kind, RowMarks
from planc_runtime.races.study.periodic_writes import PeriodicWrites, Recurrence


class IdleWatch(NamedTuple):
    periodic_writes: PeriodicWrites
    other_parts: Collection[Place]
    """What has changed after a response, and is no periodic write."""


class Watched(NamedTuple):
    needs_closer_look: bool
    idle: IdleWatch | None = None
    prompt_calls: Sequence[str] = ()
    """The names of the calls without a job."""
    has_slow_work: bool = False
    """Whether a job has come so late that a brief watch may miss it."""


@dataclass(frozen=True, slots=True)
class KeptWatch:
    """It is only an aid, so a missing, damaged or read-only file is no error."""

    file: Path

    def read(self) -> Watched | None:
        with suppress(OSError, ValueError, TypeError, KeyError):
            data = json.loads(self.file.read_bytes())
            idle = _idle_watch(data["idle"]) if data["idle"] else None
            prompt, is_slow = list(map(str, data["prompt_calls"])), bool(data.get("has_slow_work"))
            return Watched(bool(data["needs_closer_look"]), idle, prompt, is_slow)
        return None

    def idle_watch(self) -> IdleWatch | None:
        watched = self.read()
        return watched.idle if watched else None

    def has_no_slow_work(self) -> bool:
        """Return False also if there is no watch yet."""
        watched = self.read()
        return watched is not None and not watched.has_slow_work

    def prompt_calls(self) -> Sequence[str]:
        watched = self.read()
        return watched.prompt_calls if watched else ()

    def write(self, watched: Watched) -> None:
        idle = _data_of(watched.idle) if watched.idle else None
        with suppress(OSError):
            self.file.parent.mkdir(parents=True, exist_ok=True)
            write_atomically(self.file, json.dumps(watched._asdict() | {"idle": idle}))


def _data_of(watch: IdleWatch) -> dict[str, object]:
    """The values of a timer's rows are left out, because they may be secrets."""
    periodic = watch.periodic_writes
    return {
        "places": list(periodic.places),
        "new_rows": list(periodic.marks),
        "statements": list(periodic.idle),
        "renewed": list(periodic.renewed),
        "recurrences": [(at, list(e.kinds), e.times) for at, e in periodic.recurrences.items()],
        "other_parts": list(watch.other_parts),
    }


def _idle_watch(data: dict[str, Any]) -> IdleWatch:
    periodic = PeriodicWrites(
        set(map(_place, data["places"])),
        {table: RowMarks({}) for table in data["new_rows"]},
        set(map(Kind._make, data["statements"])),
        {(table, column) for table, column in data["renewed"]},
        {
            _place(part): Recurrence(frozenset(map(Kind._make, kinds)), int(times))
            for part, kinds, times in data["recurrences"]
        },
    )
    return IdleWatch(periodic, set(map(_place, data["other_parts"])))


def _place(data: list[Any]) -> Place:
    aspect, table, row, column = data
    return Place(Aspect(aspect), table, row, column)
