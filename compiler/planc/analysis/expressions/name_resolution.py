"""Resolution of names in expressions to local variables, nodes and declarations."""

import re
from collections.abc import Iterable

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.expression_checks import ExpressionChecks
from planc.analysis.loading.project_loader import Project
from planc.analysis.names.scope import Scope
from planc.analysis.names.symbol_tables import OWN_NODES_HELP, STAND_INS, FileSymbols, Symbol
from planc.diagnostics import Edit, nearest
from planc.model.changes import has_choice, reads_system
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import written_name
from planc.syntax.variables import bound_names
from planc_vocabulary.limits import CONSTANT_SIZE
from planc_vocabulary.measures import MEASURES
lazy from planc.analysis.names.name_hints import Hint, hint_for_declaration, hint_for_value

_NODE_NAME = re.compile(r"n[1-9]\d*")
_MAX_LIBRARY_SEARCHES = 100
"""The number of diagnostics after which no files are read for a hint."""
_MEASURE_NAMES = [word.name for word in MEASURES.values() if word.name.isidentifier()]
"""Measure keywords, which are suggested for a misspelling such as `expect availabilty >= 99%`."""


class NameResolver:
    """Resolves names. `registry` holds the declarations of all files by key."""

    def __init__(
        self,
        resolver: ExpressionChecks,
        problems: DiagnosticSink,
        registry: dict[str, Symbol],
        project: Project | None,
    ) -> None:
        self.resolver = resolver
        self.problems = problems
        self.registry = registry
        self.project = project
        self.unsure: set[str] = set()
        """The name prefixes (`n` or a label) of node groups whose count is unknown."""
        self.sizes: dict[str, int] = {}
        """The size of each `let` of a file, by its key."""
        self._values: dict[Span, m.Expression] = {}
        """What each use of a local name stands for."""
        self.unfinished: dict[tuple[str, int], m.Cluster] = {}
        """A cluster whose `after ready` is being resolved, by its key and the depth of the
        analysis. Those steps can name it, but the declarations that they use cannot."""

    def name(self, node: n.Name, scope: Scope) -> m.Expression:
        local = scope.find(node.id)
        if local is not None and (whole := local.part_of):
            position = max(at for at, each in enumerate(whole.parts) if each.id == node.id)
            return self.part(whole, position, node.span, scope)
        if local is not None and local.field_of:
            return m.Member(
                span=node.span,
                type=local.type,
                value=m.Reference(span=node.span, type="any", name=local.field_of, means="word"),
                field=node.id,
                is_http_status=local.is_http_status,
            )
        if local is not None:
            if local.value is not None:
                self._values[node.span] = local.value
            return m.Reference(
                span=node.span,
                type=local.type,
                name=node.id,
                means=local.means,
                is_http_status=local.is_http_status,
            )
        if owners := scope.owners(node.id):
            return self.node(node, owners, scope)
        symbol = scope.file.find(node.id)
        if symbol is not None:
            return self.reference(symbol, node.span)
        if node.id == "history":
            return m.Reference(span=node.span, type="history", name="history", means="history")
        if node.id == "project":
            return m.Apply(span=node.span, type="text", function="project", arguments=())
        if owners := self.clusters_with(node.id, scope):
            return self.node(node, owners, scope)
        self.unknown_name(node, scope)
        return self.resolver.placeholder(node.span)

    def part(self, whole: n.Unpacking, position: int, span: Span, scope: Scope) -> m.Expression:
        """Resolve one of several names. It has the type of its item if the list is written out."""
        value = self.name(n.Name(span, whole.id), scope)
        source = self.value_of(value)
        is_written = isinstance(source, m.ListOf) and len(source.items) == len(whole.parts)
        kind = "nodes" if source.type in ("nodes", "cluster") else "any"
        if isinstance(source, m.ListOf) and is_written and kind == "any":
            item = source.items[position]
            kind = "any" if isinstance(item, m.Interval | m.Spread) else item.type
        return m.Unpacked(
            span=span,
            type=kind,
            value=value,
            position=position,
            count=len(whole.parts),
            written=whole.parts[position].id,
        )

    def unknown_name(self, node: n.Name, scope: Scope, what: str = "name") -> None:
        if scope.is_incomplete() or scope.file.incomplete or self.problems.is_full(node.span.path):
            return
        if node.id.rstrip("0123456789") in self.unsure:
            return
        message = f"there is no {what} `{node.id}` here"
        if not self.problems.gives_suggestions:
            self.problems.report("unknown-name", node.span, message)
            return
        for let in (each for each in scope.file.scenario_lets if node in bound_names(each.name)):
            self.problems.report(
                "unknown-name",
                node.span,
                f"`{node.id}` has no value yet, because a scenario's declarations apply before "
                "its first line runs",
                help="write the expression itself here, or move the `let` out of the scenario",
                first=let.name.span,
            )
            return
        if any(node.id in each.concurrent for each in scope.chain()):
            help = "the lines of `together` run at the same time; use the name after the block"
            self.problems.report("unknown-name", node.span, message, help=help)
            return
        if node.id == "TODO":
            help = "replace `TODO` with what your system uses"
            self.problems.report("unknown-name", node.span, "this line is not filled in", help=help)
            return
        if any(each.in_service for each in scope.chain()) and _is_own_node(node.id, scope.file):
            self.problems.report("unknown-name", node.span, message, help=OWN_NODES_HELP)
            return
        if _report_host_name(self.problems, "unknown-name", node, message, scope.file):
            return
        if hint := hint_for_value(node, scope) or self.library_hint(node, scope, scope.known()):
            self.problems.report("unknown-name", node.span, message, help=hint.help, fix=hint.fix)
            return
        self.problems.unknown(
            "unknown-name",
            node.span,
            message,
            node.id,
            (
                each
                for each in scope.known()
                if not (scope.owners(each) and is_another_node(node.id, each))
            ),
            also=_MEASURE_NAMES,
            help="no cluster of this file has such a node; `nodes 3 of SERVICE` names n1 to n3"
            if _NODE_NAME.fullmatch(node.id)
            else "",
        )

    def library_hint(self, node: n.Name, scope: Scope, known: list[str]) -> Hint | None:
        """Return the missing `use` line or alias, unless the name is more likely misspelt."""
        if self.problems.total > _MAX_LIBRARY_SEARCHES or nearest(node.id, known) is not None:
            return hint_for_declaration(node, scope.file, None)
        return hint_for_declaration(node, scope.file, self.project)

    def clusters_with(self, name: str, scope: Scope) -> list[str]:
        """Return the keys of the file's clusters that have a node with this name."""
        clusters = scope.file.clusters
        if any(each.in_service for each in scope.chain()):
            if _is_own_node(name, scope.file):
                return []
            # Resolving another cluster could lead back to this service.
            clusters = [e for e in clusters if {name, _label_of(name)} & _labels([e.node])]
        free = (each for each in clusters if not each.busy and not _busy_members(each))
        models = ((each.key, each.model) for each in free)
        keys = [key for key, e in models if isinstance(e, m.Cluster) and e.node_called(name)]
        # The clusters that the scenario names come first for `w1`, as they do for `w`.
        return [key for key in scope.owners(name.removesuffix("1")) if key in keys] or keys

    def size(self, value: m.Expression, scope: Scope) -> int:
        """Return the size of a value in characters and items, and report one above the limit."""
        size = 0
        for part in m.walk(value):
            size += 1
            if isinstance(part, m.Reference):
                local = None if part.key else scope.find(part.name)
                size += local.size if local else self.sizes.get(part.key, 0)
            elif isinstance(part, m.Constant | m.Template):
                pieces = part.parts if isinstance(part, m.Template) else (part.value,)
                size += sum(len(piece) for piece in pieces if isinstance(piece, str))
        if message := CONSTANT_SIZE.violation(size):
            self.problems.report("limit-exceeded", value.span, message, help=CONSTANT_SIZE.fix)
            return 1
        return size

    def check_one_owner(self, node: n.Name, owners: list[str]) -> None:
        if len(owners) > 1:
            names = [self.short(owner) for owner in owners]
            listed = " and ".join(f"`{name}`" for name in names)
            self.problems.report(
                "ambiguous-node",
                node.span,
                f"{listed} each have a node `{node.id}`",
                help=f"qualify it with a cluster: `{names[0]}.{node.id}`",
            )

    def node(self, node: n.Name, owners: list[str], scope: Scope) -> m.Expression:
        """Resolve a node name that is not qualified with its cluster."""
        self.check_one_owner(node, owners)
        cluster = m.Reference(
            span=node.span,
            type="cluster",
            name=self.short(owners[0]),
            means="cluster",
            key=owners[0],
        )
        model = self.cluster(cluster)
        name = (model and model.node_called(node.id)) or node.id
        return m.NodeReference(span=node.span, type="nodes", cluster=cluster, name=name)

    def short(self, key: str) -> str:
        symbol = self.registry.get(key)
        return symbol.name if symbol else key.rpartition("#")[2]

    def reference(self, symbol: Symbol, span: Span) -> m.Expression:
        """Return a reference whose type is the declaration's kind, or the type of a `let`."""
        kind = symbol.kind
        model = self._model_of(symbol)
        if kind == "fault":
            self.problems.report(
                "fault-as-value",
                span,
                f"`{symbol.name}` is a fault and cannot be used as a value",
                help=f"invoke it as a statement: {symbol.name}(...)",
            )
            return self.resolver.placeholder(span)
        if model is None:
            return self.resolver.placeholder(span)
        if isinstance(model, m.Let):
            value = model.value
            known = constant_folding.known(value)
            return m.Reference(
                span=span,
                type=value.type,
                name=symbol.name,
                means="let",
                key=symbol.key,
                value=constant_folding.value_of(value) if known else None,
                known=known,
                reads_system=reads_system(value, surely=True),
                has_choice=has_choice(value),
            )
        return m.Reference(
            span=span, type=kind, name=symbol.name, means=_REFERENCE_KINDS[kind], key=symbol.key
        )

    def declared(self, node: n.Name | n.Attribute, scope: Scope, kind: str) -> m.Reference | None:
        """Resolve a name or `alias.name` that must refer to a declaration of the given kind."""
        symbol = self.symbol(node, scope, kind)
        if symbol is None:
            return None
        if symbol.kind != kind:
            written = "service" if symbol.is_implied else symbol.kind
            self.problems.report(
                "wrong-kind",
                node.span,
                f"`{symbol.name}` is a {written}, not a {kind}",
                help=_nearest_of_kind(scope.file, kind),
            )
            return None
        return (
            m.Reference(
                span=node.span,
                type=kind,
                name=symbol.name,
                means=_REFERENCE_KINDS[kind],
                key=symbol.key,
            )
            if symbol.model is not None
            else None
        )

    def symbol(self, node: n.Name | n.Attribute, scope: Scope, kind: str) -> Symbol | None:
        if isinstance(node, n.Attribute):
            if kind == "fault" and report_operation(self.problems, node, scope):
                return None
            return resolve_qualified(self.problems, node, scope, kind)
        symbol = scope.file.find(node.id, kind)
        if symbol is None and not scope.file.incomplete and not scope.is_incomplete():
            known, message = scope.file.of_kind(kind), f"there is no {kind} `{node.id}`"
            known = known or scope.file.of_kind(STAND_INS.get(kind, kind))
            if kind == "cluster" and _report_host_name(
                self.problems, "unknown-cluster", node, message, scope.file
            ):
                return None
            if hint := self.library_hint(node, scope, known):
                code = f"unknown-{kind}"
                self.problems.report(code, node.span, message, help=hint.help, fix=hint.fix)
                return None
            self.problems.unknown(
                f"unknown-{kind}",
                node.span,
                message,
                node.id,
                known,
                help="" if known else f"no {kind} is declared here",
            )
        return symbol

    # --- queries about declarations ---------------------------------------------------------------

    def model(self, key: str) -> m.Declaration | None:
        symbol = self.registry.get(key)
        return self._model_of(symbol) if symbol else None

    def _model_of(self, symbol: Symbol) -> m.Declaration | None:
        return self.unfinished.get((symbol.key, self.problems.open_declarations)) or symbol.model

    def is_range(self, value: m.Expression, scope: Scope) -> bool:
        """Return whether a value is a range, which has the type of its ends."""
        local = scope.find(value.name) if isinstance(value, m.Reference) else None
        return isinstance(self.value_of(value), m.Interval) or bool(local and local.is_range)

    def is_complete(self, key: str) -> bool:
        """Return whether a declaration has no syntax errors, so that nothing in it was lost."""
        symbol = self.registry.get(key)
        body = getattr(symbol.node, "body", ()) if symbol else ()
        return not any(isinstance(line, n.Broken) for line in body)

    def value_of(self, expression: m.Expression) -> m.Expression:
        """Return the expression behind a name, so that a check sees what a `let` holds."""
        while isinstance(expression, m.Reference):
            declared = self.model(expression.key) if expression.means == "let" else None
            if isinstance(declared, m.Let):
                expression = declared.value
            elif not expression.key and expression.span in self._values:
                expression = self._values[expression.span]
            else:
                break
        return expression

    def members(self, target: m.Expression) -> list[m.Expression]:
        """Return the parts of a list or a sum of nodes, however it is nested or named."""
        match found := self.value_of(target):
            case m.ListOf(items=parts) | m.Apply(function="group" | "joined", arguments=parts):
                return [*self.members(part) for part in parts]
        return [found]

    def cluster(self, expression: m.Expression | None) -> m.Cluster | None:
        """Return the cluster if the expression is a name of one."""
        named = expression and self.value_of(expression)
        if isinstance(named, m.Reference) and named.means == "cluster":
            found = self.model(named.key)
            return found if isinstance(found, m.Cluster) else None
        return None

    def services(self, target: m.Expression) -> list[m.Service]:
        """Return the services of a target's nodes, or an empty list if they are not known."""
        each = [self._services(member) for member in self.members(target)]
        return [*found for found in each] if all(each) else []

    def _services(self, target: m.Expression) -> list[m.Service]:
        match target:
            case m.NodeReference():
                return self.service_of(target)
            case m.Comprehension(item=item, type="nodes"):
                return self.services(item)
            case m.Apply(population=nodes, type="nodes") | m.Element(value=nodes):
                return self.services(nodes) if nodes and target.type == "nodes" else []
        cluster = self.cluster(target)
        keys = [member.service.key for member in cluster.members] if cluster else []
        if not all(map(self.is_complete, keys)):
            return []
        found = [self.model(key) for key in keys]
        return [service for service in found if isinstance(service, m.Service)]

    def roles(self) -> set[str]:
        """Return every role that a service declares."""
        services = [each.node for each in self.registry.values()
                    if isinstance(each.node, n.Service)]  # fmt: skip
        return {item.name.id for service in services for item in service.body
                if isinstance(item, n.Role)}  # fmt: skip

    def service_of(self, node: m.NodeReference) -> list[m.Service]:
        """Return the service that one node runs, if it is known."""
        cluster = self.cluster(node.cluster)
        if cluster is None or node.name not in cluster.node_names:
            return []
        key = cluster.node_services[cluster.node_names.index(node.name)]
        found = self.model(key)
        return [found] if isinstance(found, m.Service) and self.is_complete(key) else []

    def may_be_node(self, name: str) -> bool:
        return _NODE_NAME.fullmatch(name) is not None


_REFERENCE_KINDS: dict[str, m.ReferenceKind] = {
    kind: kind
    for kind in ("cluster", "client", "workload", "service", "mock", "machine", "schedule")
}


def _busy_members(cluster: Symbol) -> list[n.Nodes]:
    """Return the lines of a cluster whose service is being resolved, and so cannot name it."""
    return [
        line
        for line in getattr(cluster.node, "body", ())
        if isinstance(line, n.Nodes)
        and isinstance(line.service, n.Name)
        and (service := cluster.file.find(line.service.id, "service")) is not None
        and service.busy
    ]


def _is_own_node(name: str, file: FileSymbols) -> bool:
    """Return whether a name in a service probably means a node of the cluster that runs it."""
    labels = _labels(each.node for each in file.clusters if _busy_members(each))
    # The cluster of a library's service is in another file.
    return _label_of(name) in labels if labels else bool(_NODE_NAME.fullmatch(name))


def _labels(clusters: Iterable[n.Node]) -> set[str]:
    lines = (line for each in clusters if isinstance(each, n.Cluster) for line in each.body)
    return {each.label.id if each.label else "n" for each in lines if isinstance(each, n.Nodes)}


def _label_of(node: str) -> str:
    return node.rstrip("0123456789")


def _nearest_of_kind(file: FileSymbols, kind: str) -> str:
    names = [f"`{name}`" for name in file.of_kind(kind)]
    return f"{kind}s in this file: {', '.join(names)}" if names else f"no {kind} is declared here"


def _report_host_name(
    problems: DiagnosticSink, code: str, node: n.Name, message: str, file: FileSymbols
) -> bool:
    """Report an unknown name if it is an alias, `hostname` or `container_name` of a service."""
    service = file.host_names().get(node.id)
    if service is not None:
        help = f"`{node.id}` is a host name of a Compose service, which a plan calls `{service}`"
        problems.report(code, node.span, message, help=help, fix=(Edit(node.span, service),))
    return service is not None


def report_operation(problems: DiagnosticSink, node: n.Attribute, scope: Scope) -> bool:
    """Report `kv.read(...)` without `call`, and return whether it was that."""
    client = written_name(node.value)
    if client in scope.file.aliases or scope.file.exactly(client, "client") is None:
        return False
    operation = written_name(node)
    lines = (line for each in scope.chain() for line in each.statements)
    values = (each.value if isinstance(each, n.Let | n.Assign) else each for each in lines)
    is_whole = any(
        isinstance(each, n.Call | n.FaultCall) and each.span.start == node.span.start
        for each in values
    )
    problems.report(
        "unknown-function",
        node.span,
        f"`{operation}` is an operation, which needs `call`",
        help=f"write `call {operation}(...)`, as a statement or after `let NAME =`",
        fix=(Edit(node.span, f"call {operation}"),) if is_whole else (),
    )
    return True


def resolve_qualified(
    problems: DiagnosticSink, node: n.Attribute, scope: Scope, kind: str
) -> Symbol | None:
    """Resolve `alias.name`, where `alias` comes from `use "path" as alias`."""
    library = scope.file.aliases.get(node.value.id) if isinstance(node.value, n.Name) else None
    if library is None:
        if not scope.file.incomplete:
            problems.report(
                f"unknown-{kind}" if kind != "name" else "unknown-name",
                node.span,
                f"the expression before `.{node.name}` is not a library",
                help='name a library with `use "path" as name`',
            )
        return None
    symbol = scope.file.find(written_name(node), kind)
    if symbol is None and not library.incomplete:
        name = n.Name(name_span(node), node.name)
        message = f"`{library.path}` does not declare `{name.id}`"
        if not _report_host_name(problems, "unknown-name", name, message, library):
            known = dict.fromkeys(each.name for each in library.symbols.values())
            problems.unknown("unknown-name", name.span, message, name.id, known)
    return symbol


def name_span(node: n.Attribute) -> Span:
    """Return the span of the name after the dot."""
    span = node.span
    width = len(node.name)
    if span.line != span.end_line or span.end - span.start < width:
        return span
    return span._replace(start=span.end - width, column=span.end_column - width)


def is_another_node(word: str, node: str) -> bool:
    """Return whether a word names another node instead of misspelling this one, as `lb` and `db`.

    Suggesting this node would send a fault to the wrong place.
    """
    return len(word) <= 3 or word.rstrip("0123456789") == node.rstrip("0123456789")
