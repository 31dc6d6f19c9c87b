"""Semantic analysis of `xfail`, on a scenario or on one check."""

from planc import model as m
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.syntax import nodes as n


def reason_of(resolver: ExpressionResolver, text: n.Text) -> str:
    """Read the reason of a known bug, as one line."""
    if all(isinstance(part, str) and not part.strip() for part in text.parts):
        resolver.problems.report(
            "xfail-without-reason",
            text.span,
            "`xfail` needs a reason",
            help='name the bug: xfail "PROJ-123: a write is lost"',
        )
    return " ".join(resolver.plain(text, "the reason").split())


def with_mark[Step: m.Item](resolver: ExpressionResolver, node: n.Node, step: Step) -> Step:
    """Return a resolved statement with the `xfail` of its syntax node, if that has one."""
    mark: n.KnownBug | None = getattr(node, "xfail", None)
    if mark is None:
        return step
    loads = step.workloads if isinstance(step, m.Run) else ()
    if loads and all(isinstance(resolver.names.model(each.key), m.Workload) for each in loads):
        resolver.problems.report(
            "xfail-without-check",
            mark.span,
            "this `run` has no test command, so it checks nothing that `xfail` could excuse",
            help="put `xfail` after the expectation that fails",
        )
    return step.changed(xfail=reason_of(resolver, mark.reason))
