"""Raft's persistent state: the vote, a snapshot, and the entries that follow it."""

from typing import NamedTuple

from .journal import Journal
from .settings import Settings


class Entry(NamedTuple):
    term: int
    command: list


class Snapshot(NamedTuple):
    last_index: int
    term: int
    members: list[str]
    state: str


class Log:
    def __init__(self, settings: Settings) -> None:
        self.journal = Journal(settings)
        self.term = 0
        self.voted_for = None
        self.floor = [0, 0]
        """The newest position that the node may have acknowledged before it lost its disk."""
        self.snapshot = Snapshot(0, 0, list(settings.addresses)[: settings.founders], "{}")
        self.entries: list[Entry] = []
        self.memberships: dict[int, list[str]] = {}
        for record in self.journal.load():
            match record:
                case ["vote", *fields]:
                    self.term, self.voted_for, self.floor = fields
                case ["snapshot", fields]:
                    self.snapshot = Snapshot(*fields)
                case ["entry", index, fields]:
                    self._place(index, Entry(*fields))

    @property
    def is_blank(self) -> bool:
        return self.journal.file is None

    @property
    def first(self) -> int:
        return self.snapshot.last_index + 1

    @property
    def last(self) -> int:
        return self.snapshot.last_index + len(self.entries)

    @property
    def position(self) -> list[int]:
        """The term and index of the last entry, by which elections compare logs."""
        return [self.term_at(self.last), self.last]

    @property
    def members(self) -> list[str]:
        return self.members_at(self.last)

    def members_at(self, index: int) -> list[str]:
        changes = [each for each in self.memberships if each <= index]
        return self.memberships[max(changes)] if changes else self.snapshot.members

    def entry(self, index: int) -> Entry:
        return self.entries[index - self.first]

    def after(self, index: int) -> list[Entry]:
        return self.entries[index + 1 - self.first :]

    def term_at(self, index: int) -> int:
        return self.snapshot.term if index < self.first else self.entry(index).term

    def holds(self, index: int, term: int) -> bool:
        # A snapshot covers only committed entries, which every later leader shares.
        return index < self.first or (index <= self.last and self.term_at(index) == term)

    def vote(self, term: int, candidate: str | None) -> None:
        self.term = term
        self.voted_for = candidate
        self.journal.append(["vote", term, candidate, self.floor])
        self.journal.sync()

    def put(self, index: int, entry: Entry) -> None:
        """Make this the last entry. It is durable after the journal's next sync."""
        self._place(index, entry)
        self.journal.append(["entry", index, entry])

    def install(self, snapshot: Snapshot) -> None:
        """Drop the entries that a snapshot covers or contradicts, in memory only."""
        agrees = self.holds(snapshot.last_index, snapshot.term)
        self.entries = self.after(snapshot.last_index) if agrees else []
        self.snapshot = snapshot
        self._forget_dropped_memberships()

    def save(self, snapshot: Snapshot) -> None:
        """Rewrite the journal, so that it begins with this snapshot."""
        records = [["vote", self.term, self.voted_for, self.floor], ["snapshot", snapshot]]
        for index in range(snapshot.last_index + 1, self.last + 1):
            records.append(["entry", index, self.entry(index)])
        self.journal.replace(records)

    def _place(self, index: int, entry: Entry) -> None:
        del self.entries[index - self.first :]
        self._forget_dropped_memberships()
        self.entries.append(entry)
        if entry.command[0] == "members":
            self.memberships[index] = entry.command[1]

    def _forget_dropped_memberships(self) -> None:
        for index in list(self.memberships):
            if not self.first <= index <= self.last:
                del self.memberships[index]
