"""The folder through which an `explore together` gets further stacks from the session's scheduler.

The scenario's own stack has the number 1. It says how many stacks it can use, and the scheduler
says how the scenario has ended on each of them.
"""

import json
import os
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from planc_host.system_calls.resources import usable_cpus

COUNT_VARIABLE = "PLANC_STACKS"
"""Fixes the number of stacks, whatever the load of the host is."""


class StackEnd(NamedTuple):
    has_passed: bool = False
    failure: str = ""
    """The reason, if a check of the scenario has failed. It is empty after any other end."""


@dataclass(frozen=True, slots=True)
class StackPool:
    folder: Path

    @property
    def socket(self) -> Path:
        return self.folder / "socket"

    @property
    def wanted(self) -> int:
        """The number of stacks, including the first, that the remaining trials can use."""
        file = self.folder / "wanted"
        return int(file.read_bytes()) if file.exists() else 1

    def want(self, stacks: int) -> None:
        self._write("wanted", stacks)

    def keep_only(self, numbers: Sequence[int]) -> None:
        """Have the other further stacks stopped, and no more of them started."""
        self._write("kept", numbers)

    def keep_all(self) -> None:
        (self.folder / "kept").unlink(missing_ok=True)

    def keeps(self, number: int) -> bool:
        file = self.folder / "kept"
        return not file.exists() or number in json.loads(file.read_bytes())

    def note_end(self, number: int, end: StackEnd) -> None:
        self._write(str(number), end)

    def end_of(self, number: int) -> StackEnd | None:
        """Return None until the scenario has ended on that stack."""
        file = self.folder / str(number)
        return StackEnd(*json.loads(file.read_bytes())) if file.exists() else None

    def _write(self, name: str, value: object) -> None:
        draft = self.folder / f"{name}.draft"
        draft.write_text(json.dumps(value), "utf-8")
        draft.replace(self.folder / name)


def stacks_to_fill_host() -> int:
    """Return how many stacks keep all cores busy with overlaps, which seldom wait for long."""
    return len(usable_cpus()) + 1


def required_stacks() -> range | None:
    """Return the numbers of the further stacks, unless the room on the host decides."""
    text = os.environ.get(COUNT_VARIABLE, "")
    return range(2, int(text) + 1) if text.isdecimal() else None
