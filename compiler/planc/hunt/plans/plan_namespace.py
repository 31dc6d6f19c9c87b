"""Names by which the plans that `planc hunt` generates refer to declarations and nodes.

A scenario can start a cluster that its plan cannot name, because `use` does not pass on the names
of a library's own libraries. A generated plan then needs a `use` that the original plan lacks.
"""

import posixpath
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from planc import model as m
from planc.analysis.loading.file_path_resolver import ResolvedPath, resolve
from planc.analysis.names.scenario_dependencies import bare_nodes, mentioned_clusters
from planc.analysis.names.symbol_tables import FileSymbols, Symbol
from planc.hunt.plans.syntax_node_helpers import (
    GENERATED,
    name,
    names_in,
    unused_name,
)
from planc.hunt.scenarios.base_scenario import LibraryUse
from planc.hunt.scenarios.compose_stacks import stack_use
from planc.hunt.scenarios.fault_model import FaultModel, clusters_of
from planc.pipeline.build import Build
from planc.syntax import nodes as n
from planc.syntax.printer.generated_nodes import text
from planc.syntax.traversal import substitute, walk, with_fields
from planc.syntax.variables import bound_names
from planc.vocabulary.keywords import TARGET_WORDS


class PlanNamespace:
    """The names for one scenario. It records the libraries that the requested names need."""

    def __init__(self, build: Build, plan: m.Plan, node: n.Scenario, scenario: m.Scenario) -> None:
        self._build = build
        self._scenario = scenario
        self._tree = build.project.load(plan.path)
        self._original = file = build.analyzer.symbols(self._tree)
        self._file = replace(file, used=[*file.used], aliases={**file.aliases})
        self._added: list[LibraryUse] = []
        self._requested: set[str] = set()
        clusters = clusters_of(plan, scenario)
        self._nodes = Counter(each for cluster in clusters for each in cluster.node_names)
        binders = (e for e in walk(node) if isinstance(e, n.Let | n.For | n.Loop | n.Cluster))
        self._locals = {name.id for each in binders for name in bound_names(each.name)}
        self.clusters = {
            e.name: e.name if e in scenario.own_clusters else self.name_of(self._symbol(e.key))
            for e in clusters
        }
        """The name in a generated plan of each cluster, by its name in a run."""

    @property
    def reserved(self) -> set[str]:
        """The names that no variable may hide."""
        return {*self._file.known(), *self.clusters, *self._nodes}

    def workloads_in(self, nodes: Sequence[n.Node]) -> Iterator[Symbol]:
        return filter(
            None, (_symbol_at(each, self._file, "workload") for each in walk(tuple(nodes)))
        )

    def name_of(self, symbol: Symbol) -> str:
        written = self._visible_name(symbol) or self._import(symbol)
        self._requested.add(written.partition(".")[0])
        return written

    def translate(self, part: n.Node, library: FileSymbols) -> n.Node:
        """Return a part of a library's declaration as a generated plan must write it."""

        def translated(node: n.Node) -> n.Node | None:
            match node:
                case n.Call(function=n.Name(id="schema_file"), arguments=(n.Text() as old, *_)):
                    path, *pointer = "".join(map(str, old.parts)).partition("#")
                    found = resolve(self._build.project.root, library.path, path)
                    assert isinstance(found, ResolvedPath)
                    moved = text(found.path, *pointer)
                    return substitute(node, lambda each: moved if each is old else None)
                case n.Setting(word="client", arguments=(written,)):
                    client = _symbol_at(written, library, "client")
                    assert client is not None
                    return with_fields(node, arguments=(name(self.name_of(client)),))
            symbol = _symbol_at(node, library)
            # A service is never a value, so a node can have its name.
            return name(self.name_of(symbol)) if symbol and symbol.kind != "service" else None

        return translated(part) or substitute(part, translated)

    def with_unambiguous_nodes(self, node: n.Scenario) -> n.Scenario:
        """Qualify each node whose bare name becomes ambiguous if a fault names another cluster."""
        qualified = {
            each.span: name(f"{self.clusters[each.cluster.name]}.{each.name}")
            for each in m.walk(self._scenario)
            if isinstance(each, m.NodeReference) and self._nodes[each.name] > 1
        }
        return substitute(node, lambda e: qualified.get(e.span) if isinstance(e, n.Name) else None)

    def fault_models(
        self, models: Iterable[FaultModel], kept: Sequence[n.Node]
    ) -> Iterator[FaultModel]:
        """Replace the names in a run by those that are valid beside the `kept` statements."""
        own = {each.name: self._symbol(each.key) for each in self._scenario.own_clusters}
        labelled = {self._file.label_for(e.name, "cluster"): e for e in own.values()}
        file = replace(self._file, symbols=self._file.symbols | labelled)
        names = (each for each in walk(tuple(kept)) if isinstance(each, n.Name))
        # A trial may see other clusters than the plan does, so none counts as the only one.
        file.clusters = [each for each in self._original.clusters if each.stack]
        mentioned = mentioned_clusters(n.Run(GENERATED, tuple(names), None, None, ()), file)
        keys = [own.get(self._symbol(key).name, self._symbol(key)).key for key in mentioned]
        keys += (each.key for each in own.values())
        bare = bare_nodes(dict.fromkeys(keys), file, self._build.analyzer.registry)
        models, nodes = list(models), {}
        for model in models:
            cluster = self.clusters[model.cluster]
            for each in model.nodes:
                short = each.rpartition(".")[2]
                # A node of a case may not exist in the model of the whole scenario.
                is_bare = each == short and (each in bare or model.cluster in own)
                is_bare &= short not in TARGET_WORDS
                nodes[each] = short if is_bare or short == cluster else f"{cluster}.{short}"
        for model in models:
            yield replace(
                model,
                cluster=self.clusters[model.cluster],
                nodes=tuple(nodes[each] for each in model.nodes),
                neighbours=tuple(nodes[each] for each in model.neighbours),
                dependencies=tuple(self.clusters.get(each, each) for each in model.dependencies),
            )

    def uses(self, roots: tuple[n.Node, ...]) -> Iterator[LibraryUse]:
        """Yield the libraries that some nodes and the requested names need."""
        needed = frozenset((*names_in(roots), *self._requested))
        for use in self._tree.uses:
            alias = use.node.alias.id if use.node.alias else None
            exported = [alias] if alias else self._build.analyzer.symbols(use.file).symbols
            parts = (each for file in use.file.reach() for each in file.tree.declarations)
            is_required = any(isinstance(each, n.UseStack | n.Extend) for each in parts)
            if (names := needed.intersection(exported)) or is_required:
                yield LibraryUse(use.file.path, alias, names, is_required=is_required)
        yield from map(stack_use, self._tree.stacks)
        yield from (replace(each, names=each.names & needed) for each in self._added)

    def unhidden(self, use: LibraryUse) -> LibraryUse:
        """Make a path relative to the plan, if it would name another file in the plan's folder."""
        found = resolve(self._build.project.root, self._file.path, use.path)
        if isinstance(found, ResolvedPath) and found.path != use.path:
            return replace(use, path=posixpath.relpath(use.path, self._file.folder))
        return use

    def _symbol(self, key: str) -> Symbol:
        return self._build.analyzer.registry[key]

    def _visible_name(self, symbol: Symbol) -> str | None:
        for written in (symbol.name, *(f"{alias}.{symbol.name}" for alias in self._file.aliases)):
            if (found := self._file.find(written, symbol.kind)) and found.origin == symbol.origin:
                return written
        return None

    def _import(self, symbol: Symbol) -> str:
        if symbol.stack:
            groups = {e.name: e for e in self._file.groups.values() if e.stack == symbol.stack}
            library = FileSymbols(symbol.stack, groups)
        else:
            library = symbol.versions()[-1].file
        if symbol.stack or self._clashes(library):
            taken = {*self._file.known(), *self._locals, *self._nodes}
            alias = unused_name("stack" if symbol.stack else "lib", taken)
            self._file.aliases[alias] = library
            self._added.append(LibraryUse(library.path, alias, frozenset({alias})))
            return f"{alias}.{symbol.name}"
        self._file.used.append(library)
        self._added.append(LibraryUse(library.path, None, frozenset(library.symbols)))
        return symbol.name

    def _clashes(self, library: FileSymbols) -> bool:
        """Return whether a `use` without an alias could change the meaning of a name."""
        # A fault declaration can name the nodes of a file's only cluster without that cluster.
        has_faults = any(each.kind == "fault" for each in self._file.symbols.values())
        if library.groups or (has_faults and len(self._original.clusters) == 1):
            return True
        taken = {*self._file.known(), *self._locals}
        return any(
            each.name in taken
            or (each.name in self._nodes and each.kind not in ("service", "cluster"))
            for each in library.symbols.values()
        )


def _symbol_at(node: n.Node, file: FileSymbols, kind: str = "") -> Symbol | None:
    match node:
        case n.Name(id=written):
            return file.find(written, kind)
        case n.Attribute(value=n.Name(id=alias), name=inner):
            return file.find(f"{alias}.{inner}", kind)
    return None
