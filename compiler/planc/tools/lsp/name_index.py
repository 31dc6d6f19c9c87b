"""Data types for the language server's index of name definitions and uses in a top-level
declaration.

A name that the chunk cannot resolve is left to the project. `Declared` and `Free` are looked up in
the file and its libraries, and a `Member` is looked up in its owner.
"""

from dataclasses import dataclass, field
from typing import Any

from planc.syntax import nodes as n


@dataclass(frozen=True, slots=True)
class Local:
    """A name that is local to the chunk, identified by the offset of its definition."""

    kind: str
    """One of variable, parameter, loop, column and cluster."""
    start: int


@dataclass(frozen=True, slots=True)
class Declared:
    """A top-level name, or `alias.name` for a declaration in an aliased library."""

    name: str
    kind: str = ""
    """The kind that its place expects, which selects among declarations that share the name."""


@dataclass(frozen=True, slots=True)
class Free:
    """A name in an expression that can refer to a cluster node or a declaration."""

    name: str


@dataclass(frozen=True, slots=True)
class Alias:
    name: str


Owner = Declared | Local
OWNER_KINDS = {"operation": "client"} | dict.fromkeys(("param", "port", "role", "plant"), "service")
"""The kind that declares each group of members, for the kinds that can share a name."""


@dataclass(frozen=True, slots=True)
class Member:
    """A name inside a declaration, resolved in the first owner that defines it.

    Lookup continues from a workload to its client, and from a cluster to its services.
    """

    owners: tuple[Owner, ...]
    group: str
    """One of operation, param, port, role, plant, state and node."""
    name: str


@dataclass(frozen=True, slots=True)
class Undeclared:
    """A name that has no declaration, such as a tag, catalogue row, function or field."""

    group: str
    name: str


Target = Local | Declared | Free | Alias | Member | Undeclared


@dataclass(frozen=True, slots=True)
class Occurrence:
    start: int
    end: int
    name: str
    target: Target
    defines: bool = False


@dataclass(frozen=True, slots=True)
class Declaration:
    kind: str
    node: Any
    start: int
    """The offset of its name."""


@dataclass(frozen=True, slots=True)
class LocalName:
    """A local name and the range in which it is visible."""

    name: str
    kind: str
    start: int
    node: Any
    first: int
    last: int


@dataclass(slots=True)
class NameIndex:
    occurrences: list[Occurrence] = field(default_factory=list)
    declared: dict[str, Declaration] = field(default_factory=dict)
    members: dict[tuple[str, str, str], int] = field(default_factory=dict)
    """The offset of each definition, keyed by (owner name, group, name)."""
    locals: dict[int, LocalName] = field(default_factory=dict)
    uses: list[n.Use] = field(default_factory=list)

    def at(self, offset: int) -> Occurrence | None:
        """Return the name that contains an offset or ends at it."""
        found = [each for each in self.occurrences if each.start <= offset <= each.end]
        return max(found, key=lambda each: each.start, default=None)

    def visible(self, offset: int) -> list[LocalName]:
        """Return the local names that are visible at an offset, innermost last."""
        return [each for each in self.locals.values() if each.first <= offset <= each.last]
