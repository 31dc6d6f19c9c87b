"""The in-memory log: a snapshot and the entries after it.

Indices start at 1 and never change: entry `index` is at position `index - snapshot.index - 1`. The
log tracks the lowest index that changed since it was last persisted, so that storage can write only
the difference.
"""

from __future__ import annotations

from collections.abc import Iterable

from .messages import Command, Entry, Snapshot


class Log:
    def __init__(self, snapshot: Snapshot, entries: Iterable[Entry] = ()) -> None:
        self.snapshot = snapshot
        self.entries = list(entries)
        self._configs = [entry for entry in self.entries if _configures(entry)]
        self.changed_from: int | None = None
        """The first index that differs from the stored log, or None if none does."""
        self.rewritten = False
        """The start of the log changed too, so the stored log must be rewritten."""

    @property
    def last_index(self) -> int:
        return self.snapshot.index + len(self.entries)

    @property
    def last_term(self) -> int:
        return self.entries[-1].term if self.entries else self.snapshot.term

    def term(self, index: int) -> int | None:
        """Return the term of an entry, or None if it is past the end or compacted."""
        if index == self.snapshot.index:
            return self.snapshot.term
        at = index - self.snapshot.index - 1
        return self.entries[at].term if 0 <= at < len(self.entries) else None

    def slice(self, first: int, limit: int) -> list[Entry]:
        """Return at most `limit` entries from `first` on. `first` must be after the snapshot."""
        at = first - self.snapshot.index - 1
        return self.entries[at : at + limit]

    def get(self, index: int) -> Entry:
        return self.entries[index - self.snapshot.index - 1]

    def append(self, term: int, command: Command) -> Entry:
        entry = Entry(self.last_index + 1, term, command)
        self.extend([entry])
        return entry

    def truncate(self, index: int) -> None:
        """Remove `index` and everything after it."""
        del self.entries[max(0, index - self.snapshot.index - 1) :]
        self._configs = [entry for entry in self._configs if entry.index < index]
        self._touch(index)

    def extend(self, entries: list[Entry]) -> None:
        self.entries.extend(entries)
        self._configs += [entry for entry in entries if _configures(entry)]
        if entries:
            self._touch(entries[0].index)

    def first_of_term(self, index: int) -> int:
        """Return the first index of the run of equal terms that ends at `index`."""
        term = self.term(index)
        while index > self.snapshot.index + 1 and self.term(index - 1) == term:
            index -= 1
        return index

    def members(self, upto: int | None = None) -> tuple[int, list[str] | None]:
        """Return the latest configuration up to `upto`, with its index."""
        for entry in reversed(self._configs):
            if upto is None or entry.index <= upto:
                return entry.index, entry.command["members"]
        return self.snapshot.index, self.snapshot.members

    def compact(self, snapshot: Snapshot, *, keep_tail: bool = True) -> None:
        """Replace the entries that the snapshot covers with the snapshot."""
        tail = self.entries[max(0, snapshot.index - self.snapshot.index) :] if keep_tail else []
        self.snapshot, self.entries = snapshot, tail
        self._configs = [entry for entry in tail if _configures(entry)]
        self.rewritten = True

    def install(self, snapshot: Snapshot) -> None:
        """Install the leader's snapshot. Keep later entries only if the log matches it."""
        agrees = self.term(snapshot.index) == snapshot.term
        self.compact(snapshot, keep_tail=agrees)

    def stored(self) -> None:
        self.changed_from, self.rewritten = None, False

    def _touch(self, index: int) -> None:
        self.changed_from = index if self.changed_from is None else min(self.changed_from, index)


def _configures(entry: Entry) -> bool:
    return bool(entry.command["op"] == "config")
