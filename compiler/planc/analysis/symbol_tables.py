"""Symbol tables of the top-level names that each plan file declares or imports.

Declarations may appear in any order, so a symbol is resolved on first use. `Symbol.model` analyses
the declaration once and detects cycles.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cached_property

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.used_stack import UsedStack
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_host import bundled_libraries
from planc_host.bundled_libraries import is_bundled

Declared = (
    n.Let
    | n.Service
    | n.Cluster
    | n.Client
    | n.Workload
    | n.FaultDeclaration
    | n.Mock
    | n.Machine
    | n.Schedule
)

KINDS: dict[type[n.Node], str] = {
    n.Let: "let",
    n.Service: "service",
    n.Cluster: "cluster",
    n.Client: "client",
    n.Workload: "workload",
    n.FaultDeclaration: "fault",
    n.Mock: "mock",
    n.Machine: "machine",
    n.Schedule: "schedule",
}

MAX_DEPTH = 50

OWN_NODES_HELP = (
    "in a service's command, variables and files, `{first.ip}` is the address of its cluster's "
    'first node, and `{peers "{ip}" join " "}` lists all nodes'
)


@dataclass(eq=False)
class Symbol:
    """A declared name. `model` is None if the declaration is invalid, which has been reported."""

    name: str
    node: Declared
    file: FileSymbols
    problems: DiagnosticSink
    analyse: Callable[[Symbol], m.Declaration | None]
    label: str = ""
    """The suffix of the key, if the name is not unique in its file."""
    group: str = ""
    """The `origin` of a cluster that a Compose file or an extension declares."""
    stack: str = ""
    """The Compose file that defines the cluster."""
    hosts: tuple[str, ...] = ()
    """The DNS names of a Compose service, spelled as names in a plan."""
    parent: Symbol | None = None
    """The version of the cluster that this one extends."""
    _model: m.Declaration | None = None
    _links: tuple[str, ...] | None = None
    _state: str = "new"

    @property
    def kind(self) -> str:
        return KINDS[type(self.node)]

    @property
    def key(self) -> str:
        return f"{self.file.path}#{self.label or self.name}"

    @property
    def origin(self) -> str:
        """The identity that all versions of a cluster share."""
        return self.group or self.key

    def versions(self) -> list[Symbol]:
        """Return this version of a cluster and the older ones."""
        found = [self]
        while parent := found[-1].parent:
            found.append(parent)
        return found

    @property
    def gives_way(self) -> bool:
        """Whether a plan may use its name too. A new incident in a release must break no plan."""
        return isinstance(self.node, n.FaultDeclaration) and is_bundled(self.file.path)

    def includes(self, other: Symbol) -> bool:
        """Return whether this version of a cluster has all the extensions of another one."""
        return other.parent is None or other in self.versions()

    @property
    def span(self) -> Span:
        return self.node.name.span

    @property
    def busy(self) -> bool:
        """Whether the declaration is currently being analysed."""
        return self._state == "busy"

    @property
    def links(self) -> tuple[str, ...]:
        """The keys of the declarations that this one refers to directly."""
        if self._links is None:
            self._links = tuple(dict.fromkeys(m.references(self.model)))
        return self._links

    @property
    def model(self) -> m.Declaration | None:
        if self._state == "busy":
            self.problems.report(
                "endless-declaration",
                self.span,
                f"`{self.name}` is defined in terms of itself",
                label=f"this {self.kind} is part of a cycle",
                help=OWN_NODES_HELP if self.kind in ("service", "cluster") else "",
            )
        if self._state == "new" and self._check_depth():
            self._state = "busy"
            self.problems.open_declarations += 1
            try:
                self._model = self.analyse(self)
            finally:
                self.problems.open_declarations -= 1
            self._state = "done"
        return self._model

    def _check_depth(self) -> bool:
        """Check the depth of the chain of declarations, and return whether it is allowed."""
        if self.problems.open_declarations < MAX_DEPTH:
            return True
        self.problems.report(
            "nested-too-deeply",
            self.span,
            f"a chain of more than {MAX_DEPTH} declarations leads to `{self.name}`",
            help="declare things before they are used",
        )
        return False


@dataclass(eq=False)
class FileSymbols:
    """The symbols that are visible in one file."""

    path: str
    symbols: dict[str, Symbol] = field(default_factory=dict)
    used: list[FileSymbols] = field(default_factory=list)
    aliases: dict[str, FileSymbols] = field(default_factory=dict)
    incomplete: bool = False
    """Whether a name may be missing because of a syntax error or an unresolved `use`."""
    groups: dict[str, Symbol] = field(default_factory=dict)
    """The newest version of each Compose service and each extended cluster, by its origin."""
    stacks: dict[str, UsedStack] = field(default_factory=dict)
    """The stacks of this file and of its transitive libraries, by their first Compose file."""
    extension_services: list[Symbol] = field(default_factory=list)

    def own(self) -> list[Symbol]:
        """Return the newest versions of the symbols that this file declares."""
        declared = (*self.symbols.values(), *self.groups.values())
        return list(dict.fromkeys(self.newest(each) for each in declared if each.file is self))

    @property
    def folder(self) -> str:
        return self.path.rpartition("/")[0]

    def find(self, name: str) -> Symbol | None:
        """Find a name of this file, a name imported from a library, or `library.name`."""
        found = self._find(name)
        return found and self.newest(found)

    def newest(self, symbol: Symbol) -> Symbol:
        """Return the version of a declaration that has all extensions that this file sees."""
        return self.groups.get(symbol.origin, symbol) if self.groups else symbol

    def _find(self, name: str) -> Symbol | None:
        if name in self.symbols:
            return self.symbols[name]
        alias, dot, inner = name.partition(".")
        if dot:
            library = self.aliases.get(alias)
            return library.symbols.get(inner) if library else None
        imported = (file.symbols[name] for file in self.used if name in file.symbols)
        return min(imported, key=lambda each: each.gives_way, default=None)

    def visible(self) -> list[Symbol]:
        """Return the symbols that are visible without an alias, the file's own first."""
        found = dict(self.symbols)
        for file in self.used:
            found = {**file.symbols, **found}
        own = self.symbols
        imported = (symbol for name, symbol in found.items() if name not in own)
        return [self.newest(symbol) for symbol in (*own.values(), *imported)]

    @cached_property
    def clusters(self) -> list[Symbol]:
        """The clusters that are visible without an alias.

        Those of bundled libraries count only if the project declares or extends no cluster.
        """
        found = [symbol for symbol in self.visible() if symbol.kind == "cluster"]
        return [each for each in found if not bundled_libraries.is_bundled(each.file.path)] or found

    def of_kind(self, kind: str) -> list[str]:
        """Return the names of all symbols of one kind, qualified with an alias where needed."""
        found = [symbol.name for symbol in self.visible() if symbol.kind == kind]
        for alias, library in self.aliases.items():
            inner = (symbol for symbol in library.symbols.values() if symbol.kind == kind)
            found += [f"{alias}.{symbol.name}" for symbol in inner]
        return found

    def host_names(self) -> dict[str, str]:
        """Return the name in this file of the Compose service that has each DNS name."""
        symbols = {name: self.find(name) for name in self.of_kind("cluster")}
        return {host: name for name, each in symbols.items() if each for host in each.hosts}

    def known(self) -> list[str]:
        return [*(symbol.name for symbol in self.visible()), *self.aliases]
