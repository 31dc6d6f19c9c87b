"""Resolution of measures, such as `p99 latency of write on n1 after 5s`, and of windows."""

import re

from planc import model as m
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.analysis.names.scope import Scope
from planc.syntax import nodes as n
from planc.syntax.traversal import written_name
from planc_vocabulary.measures import LIVE_MEASURES, MEASURES, STATISTICS

PERCENTILE = re.compile(r"p(\d{1,2}(\.\d+)?|100)")


def measure(resolver: ResolverBase, node: n.Measure, scope: Scope) -> m.Measure:
    row, report = MEASURES[node.name], resolver.problems.report
    is_percentile = row.has_percentiles and node.stat not in STATISTICS
    if node.stat and is_percentile and not PERCENTILE.fullmatch(node.stat):
        message, help = f"`{node.stat}` is not a percentile", "write p50, p99 or p99.9, up to p100"
        report("unknown-percentile", node.span, message, help=help)
    if (node.of or node.operation) and not row.per_operation:
        message = f"{node.name} is not measured per operation"
        help = f"remove `of {node.of or '...'}`"
        report("measure-of-operation", node.span, message, help=help)
    is_watched = any(each.is_watched for each in scope.chain())
    if is_watched and node.window is None and node.name not in LIVE_MEASURES:
        message = f"{node.name} has no value over a few seconds, so watching it needs a window"
        help = f"add one, such as `after 0s`, or watch one of {', '.join(LIVE_MEASURES)}"
        report("bad-abort", node.span, message, help=help)
    if not any(each.statements for each in scope.chain()) and scope.outer is not None:
        message = "a measure has a value only in a statement of a scenario or of `steps`"
        report("not-constant", node.span, message, help="take it there with `let`")
    workload, nodes = _coverage(resolver, node, scope)
    target, labels = node.target, node.labels
    operation = _operation(resolver, node, scope)
    return m.Measure(
        span=node.span,
        type=row.type,
        name=node.name,
        stat=node.stat,
        of=operation if isinstance(operation, str) else None,
        operation=None if isinstance(operation, str) else operation,
        workload=workload,
        target=resolver.typed(target, scope, "nodes", "the target of a measure")
        if target
        else None,
        metric=resolver.text(node.metric, scope, "the metric") if node.metric else None,
        labels=resolver.typed(labels, scope, "record", "the labels") if labels else None,
        window=window(resolver, node.window, scope) if node.window else None,
        nodes=nodes,
        is_watched=is_watched,
    )


def _operation(resolver: ResolverBase, node: n.Measure, scope: Scope) -> m.Expression | str | None:
    """Return what follows `of`: the name of an operation, or an expression that gives one."""
    written = node.operation
    if node.of is not None:
        if (kind := _type_of_value(resolver, node.of, scope)) not in ("text", "any"):
            return node.of
        written = n.Name(node.span, node.of)
        if _is_operation(resolver, node.of):
            if kind == "text":
                message = f"`{node.of}` is an operation, and also a name for a string"
                help = f'write `of "{node.of}"` for the operation, or rename the string'
                resolver.problems.report("two-readings", node.span, message, help=help)
            return node.of
    if written is None:
        return None
    found = resolver.text(written, scope, "the name of an operation")
    return found.value if isinstance(found, m.Constant) and isinstance(found.value, str) else found


def _type_of_value(resolver: ResolverBase, name: str, scope: Scope) -> str | None:
    if local := scope.find(name):
        return local.type
    symbol = scope.file.find(name)
    is_let = symbol is not None and symbol.kind == "let"
    return resolver.names.reference(symbol, symbol.span).type if symbol and is_let else None


def _is_operation(resolver: ResolverBase, name: str) -> bool:
    clients = (e.node for e in resolver.names.registry.values() if isinstance(e.node, n.Client))
    return any(isinstance(e, n.Operation) and e.name.id == name for c in clients for e in c.body)


def _coverage(
    resolver: ResolverBase, node: n.Measure, scope: Scope
) -> tuple[m.Reference | None, m.Expression | None]:
    """Return the workload and the nodes that follow `on`."""
    workloads, nodes = [], []
    for each in node.on:
        if isinstance(each, n.Name | n.Attribute) and _is_workload(resolver, each, scope):
            workloads.append(resolver.names.declared(each, scope, "workload"))
        else:
            nodes.append(resolver.typed(each, scope, "nodes", "what follows `on`"))
    if len(workloads) > 1 or len(nodes) > 1 or (nodes and MEASURES[node.name].of_nodes):
        message = "a measure covers at most one workload and one set of nodes"
        help = "write several nodes as a list, and one measure for each workload"
        resolver.problems.report("measure-of-operation", node.span, message, help=help)
    return next(iter(workloads), None), next(iter(nodes), None)


def _is_workload(resolver: ResolverBase, node: n.Name | n.Attribute, scope: Scope) -> bool:
    """An unknown name counts as a workload, for the sake of its error."""
    name = written_name(node)
    if symbol := scope.file.find(name, "workload"):
        return symbol.kind not in ("cluster", "let") and not scope.find(name)
    is_known = scope.declares(name) or resolver.names.clusters_with(name, scope)
    return isinstance(node, n.Name) and not is_known


def window(resolver: ResolverBase, node: n.Window, scope: Scope) -> m.Window:
    (start, since), (end, until) = (_moment(resolver, e, scope) for e in (node.start, node.end))
    first, last = (e.value if isinstance(e, m.Constant) else None for e in (since, until))
    if isinstance(last, int | float) and isinstance(first, int | float) and first >= last:
        resolver.problems.report("empty-range", node.span, "the window ends before it begins")
    return m.Window(span=node.span, form=node.kind, start=start, end=end, since=since, until=until)


def _moment(
    resolver: ResolverBase, node: n.Expr | str | None, scope: Scope
) -> tuple[str | None, m.Expression | str | None]:
    """Return the name of a mark, or else a time or an edge of the faults."""
    if node is None or isinstance(node, str):
        return None, node
    if isinstance(node, n.Text):
        return resolver.known_text(node, scope, "the name of a mark"), None
    found = resolver.analyse(node, scope)
    if found.type == "text":
        return resolver.known_text(node, scope, "the name of a mark"), None
    if found.type not in ("duration", "any"):
        resolver.mismatch(node, found.type, "duration", "the time in a window")
    return None, resolver.required(found, "duration")
