"""The file beside a learned plan that says which of its lines `planc init` has written.

It is committed, so that a fresh clone can tell a user's edit from a change of the application.
"""

from __future__ import annotations

import hashlib
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field

from planc.commands.init.printing.merging.plan_items import Author, Item

_HEADER = "# Checksums by which `planc init` recognizes your edits of the plan. Commit this file."
_OFFERED = "offered"


def digests(
    declarations: Iterable[Item], key: Callable[[Item], object]
) -> Iterator[tuple[Item, str]]:
    """Yield each item with the digest of its key, its declaration, and its rank among equals."""
    seen: Counter[str] = Counter()
    for top in declarations:
        for each in top.walk():
            seen[text := f"{top.name or top.words} {key(each)}"] += 1
            yield each, hashlib.sha256(f"{text} {seen[text]}".encode()).hexdigest()[:8]


@dataclass
class Checksums:
    authors: dict[str, Author] = field(default_factory=dict)
    offered: set[str] = field(default_factory=set)
    """What each learned line was about. If the plan has no such line, its user has deleted it."""

    @classmethod
    def of(cls, declarations: Iterable[Item], offered: Iterable[str]) -> Checksums:
        found = digests(declarations, lambda each: each.words)
        return cls({digest: each.author for each, digest in found}, set(offered))

    @classmethod
    def read(cls, text: str) -> Checksums:
        """Other lines are ignored, so a file with the marks of a merge conflict is still valid."""
        found = cls()
        for kind, *values in filter(None, map(str.split, text.splitlines())):
            if kind == _OFFERED:
                found.offered.update(values)
            elif kind in (Author.INIT.value, Author.UNKNOWN.value):
                found.authors |= dict.fromkeys(values, Author(kind))
        return found

    def attribute(self, declarations: Iterable[Item]) -> None:
        other = Author.USER if self.authors else Author.UNKNOWN
        for each, digest in digests(declarations, lambda each: each.words):
            each.author = self.authors.get(digest, other)

    def __str__(self) -> str:
        rows = {
            author.value: {digest for digest, each in self.authors.items() if each is author}
            for author in (Author.INIT, Author.UNKNOWN)
        }
        rows[_OFFERED] = self.offered
        lines = (" ".join([kind, *sorted(values)]) for kind, values in rows.items() if values)
        return "\n".join([_HEADER, *lines, ""])
