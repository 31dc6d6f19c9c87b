"""Symbol tables of the top-level names that each plan file declares or imports.

Declarations may appear in any order, so a symbol is resolved on first use. `Symbol.model` analyses
the declaration once and detects cycles.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cached_property

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.loading.used_stack import UsedStack
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_host.bundled_libraries import is_bundled
from planc_vocabulary.limits import DECLARATION_CHAIN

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

SHARING_KINDS = ("cluster", "client", "workload", "service")
"""The kinds that can have the same name, in the order in which an expression prefers them."""
STAND_INS = {"cluster": "service", "workload": "client"}
"""The kinds that have a default, each with the kind that implies it."""

OWN_NODES_HELP = (
    "in a service's command, variables and files, `{first.ip}` is the address of its cluster's "
    'first node, and `{peers "{ip}" join " "}` lists all nodes'
)


def can_share_name(kind: str, other: str) -> bool:
    return kind != other and kind in SHARING_KINDS and other in SHARING_KINDS


def shared_label(name: str, kind: str) -> str:
    """Return the label of a declaration whose name an earlier one of its file has too."""
    return f"{name}-{kind}"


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
    ports: dict[str, int] = field(default_factory=dict)
    """The ports that a Compose file or an extension gives a cluster."""
    is_implied: bool = False
    """Whether it is a default, which no plan spells out."""
    owner: FileSymbols | None = None
    """The file that declares an adjustment. Its `file` then has the names of the original."""
    _model: m.Declaration | None = None
    _links: tuple[str, ...] | None = None
    _state: str = "new"

    @property
    def kind(self) -> str:
        return KINDS[type(self.node)]

    @property
    def key(self) -> str:
        return (self.owner or self.file).key_of(self.label or self.name)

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
    def is_bundled(self) -> bool:
        return is_bundled(self.file.path)

    @property
    def gives_way(self) -> bool:
        """Whether a plan may use its name too. A new incident in a release must break no plan."""
        return isinstance(self.node, n.FaultDeclaration) and self.is_bundled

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
        if self._state == "new" and self.allows_chain(self.problems.open_declarations + 1):
            self._state = "busy"
            self.problems.open_declarations += 1
            try:
                self._model = self.analyse(self)
            finally:
                self.problems.open_declarations -= 1
            self._state = "done"
        return self._model

    def allows_chain(self, length: int) -> bool:
        """Report a chain of declarations that is so long that recursive passes would overflow."""
        if length > DECLARATION_CHAIN.most:
            message = (
                f"`{self.name}` is in a chain of more than {DECLARATION_CHAIN.most} declarations"
            )
            self.problems.report(
                "nested-too-deeply", self.span, message, help=DECLARATION_CHAIN.fix
            )
        return length <= DECLARATION_CHAIN.most


_Namespaces = dict[tuple[str, str], Symbol]


@dataclass(eq=False)
class FileSymbols:
    """The symbols that are visible in one file."""

    path: str
    symbols: dict[str, Symbol] = field(default_factory=dict)
    """The file's own symbols by their names, or by `shared_label` where that name is taken."""
    used: list[FileSymbols] = field(default_factory=list)
    aliases: dict[str, FileSymbols] = field(default_factory=dict)
    incomplete: bool = False
    """Whether a name may be missing because of a syntax error or an unresolved `use`."""
    groups: dict[str, Symbol] = field(default_factory=dict)
    """The newest version of each Compose service and each extended cluster, by its origin."""
    stacks: dict[str, UsedStack] = field(default_factory=dict)
    """The stacks of this file and of its transitive libraries, by their first Compose file."""
    extension_services: list[Symbol] = field(default_factory=list)
    implied: dict[tuple[str, str], Symbol] = field(default_factory=dict)
    """The default clusters and workloads, by their name in this file and their kind."""
    placed_services: set[str] = field(default_factory=set)
    """The keys of the services that a cluster of this file or of its libraries runs."""
    suffix: str = ""
    """The end of each key, if this is one of a plan's configurations."""
    scenario_lets: tuple[n.Let, ...] = ()
    """If these are the names of a scenario, its `let` lines, which its declarations cannot see."""
    _sorted: dict[str, tuple[list[Symbol], _Namespaces]] = field(default_factory=dict, init=False)
    """The results of `_by_namespace`, each with the symbols from which it was made."""

    def key_of(self, label: str) -> str:
        return f"{self.path}#{label}{self.suffix}"

    def label_for(self, name: str, kind: str) -> str:
        """Return the place in `symbols` of a declaration."""
        first = self.symbols.get(name)
        return shared_label(name, kind) if first and can_share_name(first.kind, kind) else name

    def own(self) -> list[Symbol]:
        """Return the newest versions of the symbols that this file declares."""
        declared = (*self.symbols.values(), *self.groups.values())
        return list(dict.fromkeys(self.newest(each) for each in declared if each.file is self))

    @property
    def folder(self) -> str:
        return self.path.rpartition("/")[0]

    def find(self, name: str, kind: str = "") -> Symbol | None:
        """Find a name of this file, a name imported from a library, or `library.name`.

        Of the declarations that share a name, `kind` selects one. Without it, the name is a value.
        """
        found = self._declared(name)
        if not found:
            return None
        if found[0].kind in SHARING_KINDS:
            for wanted in (kind, *SHARING_KINDS):
                declared = (each for each in found if each.kind == wanted and not each.gives_way)
                if symbol := next(declared, None) or self.implied.get((name, wanted)):
                    return self.newest(symbol)
        return found[0]

    def exactly(self, name: str, kind: str) -> Symbol | None:
        """Find a name only if it has this kind."""
        found = self.find(name, kind)
        return found if found and found.kind == kind else None

    def rival(self, name: str, kind: str) -> Symbol | None:
        """Return the declaration that prevents another one of this kind from having its name."""
        rivals = (each for each in self._declared(name) if not can_share_name(each.kind, kind))
        return next(map(self.newest, rivals), None)

    def is_free_for_node(self, name: str) -> bool:
        """A service is never a value, so a node can share its name."""
        return self.find(name) is None or self.exactly(name, "service") is not None

    def newest(self, symbol: Symbol) -> Symbol:
        """Return the version of a declaration that has all extensions that this file sees."""
        return self.groups.get(symbol.origin, symbol) if self.groups else symbol

    def _declared(self, name: str) -> list[Symbol]:
        """Return the declarations with a name, the nearest first."""
        alias, dot, inner = name.partition(".")
        if dot:
            return self.aliases[alias]._own_named(inner) if alias in self.aliases else []
        imported = (each for file in self.used for each in file._own_named(name))
        return [*self._own_named(name), *sorted(imported, key=lambda each: each.gives_way)]

    def _own_named(self, name: str) -> list[Symbol]:
        if name not in self.symbols:
            return []
        labels = (name, *(shared_label(name, kind) for kind in SHARING_KINDS))
        return [self.symbols[each] for each in labels if each in self.symbols]

    def visible(self, shared_kind: str = "") -> list[Symbol]:
        """Return the declared symbols that are visible without an alias, the file's own first.

        One of the `SHARING_KINDS` selects only the symbols of that kind.
        """
        found = own = self._by_namespace(shared_kind)
        for file in self.used:
            found = file._by_namespace(shared_kind) | found
        return [self.newest(symbol) for symbol in (own | found).values()]

    def _by_namespace(self, shared_kind: str) -> _Namespaces:
        """Each call of a plan asks for the clusters, so the result is kept while it is valid."""
        symbols = list(self.symbols.values())
        if shared_kind not in self._sorted or self._sorted[shared_kind][0] != symbols:
            chosen = (each for each in symbols if shared_kind in ("", each.kind))
            found = {(e.name, e.kind if e.kind in SHARING_KINDS else ""): e for e in chosen}
            self._sorted[shared_kind] = symbols, found
        return self._sorted[shared_kind][1]

    def all_clusters(self) -> dict[str, Symbol]:
        """Return the declared and the implied clusters, by their names in this file."""
        implied = (name for name, kind in self.implied if kind == "cluster")
        names = (*self.of_kind("cluster"), *implied)
        return {name: each for name in names if (each := self.exactly(name, "cluster"))}

    @cached_property
    def clusters(self) -> list[Symbol]:
        """The clusters that are visible without an alias.

        Those of bundled libraries count only if the project declares or extends no cluster, and
        the implied ones only if none is declared at all.
        """
        found = [each for name, each in self.all_clusters().items() if "." not in name]
        found = [each for each in found if not each.is_implied] or found
        return [each for each in found if not each.is_bundled] or found

    def of_kind(self, kind: str) -> list[str]:
        """Return the names of all symbols of one kind, qualified with an alias where needed."""
        visible = self.visible(kind if kind in SHARING_KINDS else "")
        found = [symbol.name for symbol in visible if symbol.kind == kind]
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
