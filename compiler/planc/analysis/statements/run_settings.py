"""The settings of a `run`, which adjust its workloads for that statement only."""

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Local, Scope
from planc.analysis.names.symbol_tables import Symbol
from planc.analysis.workloads.adjustment_merging import merged, setting_of
from planc.analysis.workloads.workload_resolver import workload
from planc.model.base import Part
from planc.model.rewriting import rewritten
from planc.syntax import nodes as n
from planc.syntax.traversal import substitute, walk, with_fields, written_name
from planc_vocabulary.measures import WORD_MEASURES


def with_measures_named(
    resolver: ExpressionResolver, run: n.Run, scope: Scope
) -> tuple[n.Run, tuple[m.Bind, ...]]:
    """Put a variable of `scope` in the place of each setting that only a statement can evaluate.

    Return the `run`, and the `let`s that must come before it.
    """
    lets: list[m.Bind] = []

    def needs_statement(part: n.Node) -> bool:
        if isinstance(part, n.Name):
            return part.id in WORD_MEASURES and not scope.declares(part.id)
        return isinstance(part, n.Measure | n.PythonCall)

    def named(part: n.Node) -> n.Node | None:
        if not isinstance(part, n.Expr) or isinstance(part, n.Range):
            return None
        if not any(map(needs_statement, walk(part))):
            return None
        name, value = f"setting {len(lets) + 1}", resolver.analyse(part, scope)
        scope.names[name] = Local("variable", value.type, part.span)
        lets.append(m.Bind(span=run.span, name=name, value=value))
        return n.Name(part.span, name)

    # A `mix` has constants, and its operations may have the names of measures.
    settings = tuple(e if isinstance(e, n.Mix) else substitute(e, named) for e in run.settings)
    return with_fields(run, settings=settings), tuple(lets)


def adjusted_by_run(
    resolver: ExpressionResolver, run: n.Run, load: m.Reference, scope: Scope
) -> m.Reference:
    """Return a workload with the settings of a `run`, which can use the variables of its block."""
    names, lines, cluster = resolver.names, [], None
    for line in run.settings:
        if setting_of(line) == "nodes" and (named := _cluster_in(line, scope)) and not cluster:
            cluster = named
        else:
            lines.append(line)
    if run.rate and any(isinstance(e, n.Setting) and e.word == "think" for e in lines):
        lines.append(n.Rate(run.rate.span, run.rate))  # The resolver reports the two together.

    def constant(part: Part) -> Part:
        """Show `lint` and `diff` the value of a variable, which they cannot look up from here."""
        if isinstance(part, m.Reference) and not part.key:
            return value if constant_folding.known(value := names.value_of(part)) else part
        return part

    def analyse(symbol: Symbol) -> m.Declaration | None:
        found = workload(resolver, symbol, inner)
        changed = found and found.changed(adjusts=load.key, is_own=True, is_inline=True)
        return changed and rewritten(changed, constant)

    original = names.registry[load.key]
    given = n.Workload(load.span.to(run.settings[-1].span), original.node.name, cluster, (*lines,))
    node, inner = merged(resolver, original, given, scope)
    label = f"{load.span.start}/{original.name}"
    symbol = Symbol(
        original.name, node, inner.file, resolver.problems, analyse, label, owner=scope.file
    )
    names.registry[symbol.key] = symbol
    return load.changed(key=symbol.key) if symbol.model else load


def _cluster_in(line: n.Node, scope: Scope) -> n.Name | n.Attribute | None:
    value = line.arguments[0] if isinstance(line, n.Setting) else None
    if isinstance(value, n.Name | n.Attribute) and not scope.find(name := written_name(value)):
        return value if scope.file.exactly(name, "cluster") else None
    return None
