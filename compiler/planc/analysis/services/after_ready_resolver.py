"""Semantic analysis of `after ready` blocks, the steps that initialize a cluster once it is up."""

from collections.abc import Iterator

from planc import model as m
from planc.analysis.names.scope import Local, Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.analysis.statements.statement_placement_rules import StatementContext
from planc.analysis.statements.statement_resolver import StatementResolver
from planc.syntax import nodes as n

_STEPS = (n.CallStatement, n.Let, n.Assign, n.Wait, n.WaitUntil, n.Broken)
_BLOCKS = (n.For, n.When, n.RepeatTimes, n.RepeatUntil, n.Together, n.Within)


def after_ready(body: SettingsBlock, scope: Scope) -> m.AfterReady | None:
    """Resolve the steps of a service or cluster. Faults and expectations are not allowed."""
    line = body.only(n.AfterReady, "after ready")
    if line is None:
        return None
    for each in _misplaced(line.body):
        body.problems.report(
            "misplaced-step",
            each.span,
            "this statement is not allowed inside `after ready`, which runs before the test begins",
            help="only calls, waits, variables and blocks of these are allowed; move other "
            "statements into a scenario",
        )
    steps = tuple(each for each in line.body if not any(_misplaced((each,))))
    inner = scope.inner({"node": Local("loop", "nodes", line.span)})
    inner.in_after_ready = True
    resolved = StatementResolver(body.resolver).block(
        steps, inner, StatementContext("action", block="after ready")
    )
    return m.AfterReady(span=line.span, body=resolved)


def _misplaced(statements: tuple[n.Node, ...]) -> Iterator[n.Node]:
    for each in statements:
        if isinstance(each, n.When):
            yield from _misplaced((*each.body, *(each.otherwise or ())))
        elif isinstance(each, _BLOCKS):
            yield from _misplaced(each.body)
        elif not isinstance(each, _STEPS):
            yield each
