"""The changes that a power cut rolls back, and the patterns that limit it to some of them."""

from __future__ import annotations

import fnmatch
import glob
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from enum import StrEnum

from planc_vocabulary.phrases import first_few

FLUSH = "sync"
"""The command that planc performs itself. It then works on `sim` and in an image that lacks the
program, and does not wait for every disk of the host.
"""
_MAX_LISTED = 6


class FileChange(StrEnum):
    WRITTEN = "written"
    """The contents or the size changed."""
    CREATED = "created"
    REMOVED = "removed"
    RENAMED = "renamed"
    REPLACED = "replaced"
    """A new file took the name of another one, usually by a rename from a temporary name."""


@dataclass(frozen=True, slots=True)
class RolledBack:
    """One change that no sync had made durable."""

    path: str
    """The name before the power cut: relative to the data directory, or absolute in a volume."""
    change: FileChange
    source: str = ""
    """The earlier name, for a rename."""
    node: str = ""
    sectors: int = field(default=0, compare=False)
    """The number of the file's sectors that had unsynced data."""
    grew: bool = field(default=False, compare=False)
    truncated: bool = field(default=False, compare=False)
    remainder: str = ""
    """What a partial outcome has left of the writes, in words."""
    outcome: str = ""
    """The partial outcome that repeats this state."""

    def __str__(self) -> str:
        remainder = f" ({self.remainder})" if self.remainder else ""
        return {
            FileChange.WRITTEN: f"the writes to {self.path}{remainder}",
            FileChange.CREATED: f"the creation of {self.path}",
            FileChange.REMOVED: f"the removal of {self.path}",
            FileChange.RENAMED: f"the rename of {self.source} to {self.path}",
            FileChange.REPLACED: f"the replacement of {self.path} by a new file",
        }[self.change]


_BY_HARM = (
    FileChange.RENAMED,
    FileChange.REPLACED,
    FileChange.REMOVED,
    FileChange.WRITTEN,
    FileChange.CREATED,
)
"""A program that renames a file relies on finding it, while many new files are only caches."""


def describe_changes(changes: Sequence[RolledBack], *, is_whole: bool = False) -> str:
    """List changes in words. A long list begins with those that are most likely to do harm."""
    if len(changes) > _MAX_LISTED + 1:
        changes = sorted(changes, key=lambda each: _BY_HARM.index(each.change))
    most = len(changes) if is_whole else _MAX_LISTED
    text = first_few(map(str, changes), most, last=", and ") or "nothing"
    if outcomes := dict.fromkeys(f'"{each.outcome}"' for each in changes if each.outcome):
        text += f", with {' and '.join(outcomes)}"
    return text


def matches(path: str, pattern: str) -> bool:
    """Return whether a path matches one of the globs that `|` separates in a pattern."""
    return any(fnmatch.fnmatchcase(path, each) for each in pattern.split("|"))


def pattern_for(paths: Iterable[str]) -> str:
    """Return the pattern that limits a power cut to some paths."""
    return "|".join(glob.escape(path).replace("|", "?") for path in sorted(set(paths)))
