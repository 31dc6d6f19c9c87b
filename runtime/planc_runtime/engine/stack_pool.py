"""The folder through which an `explore together` gets further stacks from the session's scheduler.

The scenario's own stack has the number 1. It says whether it wants further ones, and the scheduler
says how the scenario has ended on each of them.
"""

from __future__ import annotations

import os
from dataclasses import dataclass
from pathlib import Path

COUNT_VARIABLE = "PLANC_STACKS"
"""Fixes the number of stacks, whatever the load of the host is."""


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

    def note_end(self, number: int, *, has_passed: bool) -> None:
        (self.folder / f"{number}-{has_passed}").touch()

    def has_passed(self, number: int) -> bool | None:
        """Return None until the scenario has ended on that stack."""
        return next((e for e in (True, False) if (self.folder / f"{number}-{e}").exists()), None)


def required_stacks() -> range | None:
    """Return the numbers of the further stacks, unless the room on the host decides."""
    text = os.environ.get(COUNT_VARIABLE, "")
    return range(2, int(text) + 1) if text.isdecimal() else None
