"""Lexical scopes that track the local variables of scenarios and fault declarations during
analysis.

A name is looked up in the innermost block first, and in the file and its libraries last. A scope
with a syntax error is `incomplete`. Unknown names are not reported there, because the unparsed line
may declare them.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Literal

from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc.syntax.variables import bound_names

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc import model as m
    from planc.analysis.names.symbol_tables import FileSymbols

Means = Literal["let", "variable", "parameter", "column", "loop", "item", "word"]


@dataclass(frozen=True, slots=True)
class Local:
    """A local name. `fields` lists all of its fields, if they are known."""

    means: Means
    type: str = "any"
    span: Span | None = None
    fields: tuple[str, ...] | None = None
    what: str = ""
    """The term for a field in messages, such as "port". For the type `nothing`, the operation's
    name.
    """
    types: Mapping[str, str] = field(default_factory=dict)
    """The types of the fields that have the same type in every system."""
    values: tuple[float, ...] = ()
    """The numbers over which it iterates, if they are known."""
    size: int = 1
    """The size of its value in characters and items, with all names expanded."""
    value: m.Expression | None = None
    """The expression that it stands for, unless `set` can change it."""
    chain: int = 0
    """The most local names that a check passes when it follows `value`."""
    is_http_status: bool = False
    """Whether it is the status of an HTTP response, and both of its names are visible."""
    is_http_response: bool = False
    """Whether its fields are those of an HTTP response, and of no returned value."""
    is_range: bool = False
    """Whether it is a range, which has the type of its ends."""
    is_mutable: bool = False
    """Whether some `set` may change it."""
    is_call_result: bool = False
    """Whether it is the result of a client's operation."""
    field_of: str = ""
    """The name of the record of which it is a field, as `code` is after `has` in a flow."""
    part_of: n.Unpacking | None = None
    """The names after `for` or `let` among which it is one."""
    request_of: m.Reference | None = None
    """The mock or the workload, if it is the name of a loop over its requests."""


@dataclass(slots=True)
class Scope:
    """The names of one block, with the enclosing scope and the file."""

    file: FileSymbols
    names: dict[str, Local] = field(default_factory=dict)
    outer: Scope | None = None
    incomplete: bool = False
    nodes: Mapping[str, list[str]] = field(default_factory=dict)
    """The node names that need no qualifier, each with the keys of the clusters that have it."""
    has_sides: bool = False
    """Whether this is a fault with several sides, in which `others` is a keyword."""
    in_after_ready: bool = False
    in_service: bool = False
    has_cookies: bool = False
    """Whether this is a request or a header of an HTTP client with `cookies`."""
    statements: tuple[n.Node, ...] = ()
    is_together: bool = False
    """Whether this is a `together`, whose names belong to the enclosing block."""
    is_per_item: bool = False
    """Whether this is the condition of `all(...)`, in which a list stands for each of its items."""
    is_watched: bool = False
    """Whether this is a condition that is evaluated again and again."""
    concurrent: dict[str, Local] = field(default_factory=dict)
    """The names of a `together` in this block, which have no value before it has ended."""
    _updated: set[str] | None = None

    def inner(self, names: Mapping[str, Local] | None = None) -> Scope:
        return Scope(self.file, dict(names or {}), self)

    def watching(self) -> Scope:
        return Scope(self.file, outer=self, is_watched=True)

    def begin(self, statements: tuple[n.Node, ...]) -> None:
        """Make this the scope of a block."""
        self.statements = statements
        self.incomplete = any(isinstance(each, n.Broken) for each in statements)

    def chain(self) -> Iterator[Scope]:
        scope: Scope | None = self
        while scope is not None:
            yield scope
            scope = scope.outer

    def owner_of_lets(self) -> Scope:
        """Return the block to which the name of a `let` in this scope belongs."""
        return next(each for each in self.chain() if not each.is_together)

    def updated_names(self) -> set[str]:
        """Return the names after `set` in this block and in its inner blocks."""
        if self._updated is None:
            updates = (each for each in walk(self.statements) if isinstance(each, n.Assign))
            self._updated = {name.id for each in updates for name in bound_names(each.name)}
        return self._updated

    def find(self, name: str) -> Local | None:
        return next((scope.names[name] for scope in self.chain() if name in scope.names), None)

    def owners(self, node: str) -> list[str]:
        """Return the keys of the clusters to which the bare name `node` may refer."""
        return next((scope.nodes[node] for scope in self.chain() if node in scope.nodes), [])

    def declares(self, name: str) -> bool:
        """Return whether the plan declares a name that is visible here."""
        return bool(self.find(name) or self.owners(name) or self.file.find(name))

    def with_sides(self) -> Scope:
        return Scope(self.file, outer=self, has_sides=True)

    def is_incomplete(self) -> bool:
        return any(scope.incomplete for scope in self.chain())

    def known(self) -> list[str]:
        """Return every visible name, for suggestions."""
        found: dict[str, None] = {}
        for scope in self.chain():
            found |= dict.fromkeys((*scope.names, *scope.nodes))
        return [*found, *self.file.known()]
