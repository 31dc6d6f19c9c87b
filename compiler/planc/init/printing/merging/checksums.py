"""The file beside a learned plan that says which of its lines `planc init` has written.

It is committed, so that a fresh clone can tell a user's edit from a change of the application.
"""

import hashlib
from collections import Counter
from collections.abc import Callable, Container, Iterable
from dataclasses import dataclass, field

from planc.init.printing.merging.plan_items import Author, Item
from planc_formats.migrations import upgrade_checksums

_HEADER = "# Checksums by which `planc init` recognizes your edits of the plan. Commit this file."


def digests(
    declarations: Iterable[Item], key: Callable[[Item], str], first: Container[Item] = ()
) -> dict[Item, str]:
    """Return the digest of each item's key, its declaration, and its rank among equals.

    The items in `first` get the lowest ranks.
    """
    found, seen = {}, Counter[str]()
    for top in declarations:
        for item in sorted(top.walk(), key=lambda item: item not in first):
            seen[text := f"{top.name or top.words} {key(item)}"] += 1
            found[item] = hashlib.sha256(f"{text} {seen[text]}".encode()).hexdigest()[:8]
    return found


def written_lines(declarations: Iterable[Item]) -> set[str]:
    """Return the digests of the lines that are not the user's."""
    found = digests(declarations, lambda item: item.words)
    return {digest for item, digest in found.items() if item.author is Author.INIT}


@dataclass
class Checksums:
    written: set[str] = field(default_factory=set)
    offered: set[str] = field(default_factory=set)
    """What each learned line was about. If the plan has no such line, its user has deleted it."""

    @classmethod
    def read(cls, text: str) -> Checksums:
        """Other lines are ignored, so a file with the marks of a merge conflict is still valid."""
        found = cls()
        for kind, *values in filter(None, map(str.split, upgrade_checksums(text).splitlines())):
            if kind == "init":
                found.written.update(values)
            elif kind == "offered":
                found.offered.update(values)
        return found

    def attribute(self, declarations: Iterable[Item]) -> None:
        for item, digest in digests(declarations, lambda item: item.words).items():
            item.author = Author.INIT if digest in self.written else Author.USER

    def __str__(self) -> str:
        written, offered = " ".join(sorted(self.written)), " ".join(sorted(self.offered))
        return f"{_HEADER}\ninit {written}\noffered {offered}\n"
