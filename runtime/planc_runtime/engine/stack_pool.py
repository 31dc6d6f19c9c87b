"""The folder through which an `explore together` gets further stacks from the session's scheduler.

The scenario's own stack has the number 1. It says whether it wants further ones, and the scheduler
says how the scenario has ended on each of them.
"""

from __future__ import annotations

import json
import os
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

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
    def is_wanted(self) -> bool:
        return (self.folder / "wanted").exists()

    def set_wanted(self, is_wanted: bool) -> None:
        if is_wanted:
            (self.folder / "wanted").touch()
        else:
            (self.folder / "wanted").unlink(missing_ok=True)

    def note_end(self, number: int, end: StackEnd) -> None:
        draft = self.folder / "draft"
        draft.write_text(json.dumps(end), "utf-8")
        draft.replace(self.folder / str(number))

    def end_of(self, number: int) -> StackEnd | None:
        """Return None until the scenario has ended on that stack."""
        file = self.folder / str(number)
        return StackEnd(*json.loads(file.read_bytes())) if file.exists() else None


def required_stacks() -> range | None:
    """Return the numbers of the further stacks, unless the room on the host decides."""
    text = os.environ.get(COUNT_VARIABLE, "")
    return range(2, int(text) + 1) if text.isdecimal() else None
