"""The folder in which processes that run scenarios at once keep what they learn about each plan.

It also holds their tenancies, and the `TMPDIR` of each run.
"""

import hashlib
import os
from collections.abc import Iterator
from contextlib import contextmanager
from enum import StrEnum, auto
from pathlib import Path

from planc_host.temporary_folders import parent_of_tmpdirs

_PLANS = "plans"


class Sharing(StrEnum):
    """How the next run of a plan shares the host."""

    GUARDED = auto()
    UNGUARDED = auto()
    """It runs beside others without the guard, which would disturb it."""
    ALONE_FOR_NOW = auto()
    """It runs alone, and the guard shows whether it still has to."""
    ALONE = auto()


class SharedFolder:
    def __init__(self, path: Path) -> None:
        self.path = path
        self._plans = path / _PLANS

    @property
    def has_neighbours(self) -> bool:
        return self._plans.is_dir()

    @property
    def has_turns(self) -> bool:
        alone = (Sharing.ALONE_FOR_NOW, Sharing.ALONE)
        return any(each.read_text("ascii") in alone for each in self._plans.glob("*"))

    def sharing_of(self, plan: str) -> Sharing:
        file = self._file_of(plan)
        return Sharing(file.read_text("ascii")) if file.exists() else Sharing.GUARDED

    def note(self, plan: str, sharing: Sharing) -> None:
        draft = self.path / f"draft-{os.getpid()}"
        draft.write_text(sharing, "ascii")
        draft.replace(self._file_of(plan))

    def note_need(self, subject: str) -> None:
        """Record for what a run has had the host to itself, such as a file that it wrote."""
        (self.path / f"need-{_digest(subject)}").touch()

    def has_need(self, subject: str) -> bool:
        return (self.path / f"need-{_digest(subject)}").exists()

    def _file_of(self, plan: str) -> Path:
        return self._plans / _digest(plan)


def _digest(text: str) -> str:
    return hashlib.sha256(os.fsencode(text)).hexdigest()


@contextmanager
def new_shared_folder(processes: int) -> Iterator[Path]:
    with parent_of_tmpdirs() as path:
        if processes > 1:
            (path / _PLANS).mkdir()
        yield path
