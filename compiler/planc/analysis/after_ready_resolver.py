"""Semantic analysis of `after ready` blocks, the steps that initialize a cluster once it is up."""

from __future__ import annotations

from planc import model as m
from planc.analysis.scope import Local, Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.analysis.statement_placement_rules import StatementContext
from planc.analysis.statement_resolver import StatementResolver
from planc.syntax import nodes as n

_STEPS = (n.CallStatement, n.Wait, n.WaitUntil, n.Broken)


def after_ready(body: SettingsBlock, scope: Scope) -> m.AfterReady | None:
    """Resolve the steps of a service or cluster. Faults and expectations are not allowed."""
    line = body.only(n.AfterReady, "after ready")
    if line is None:
        return None
    for each in line.body:
        if not isinstance(each, _STEPS):
            body.problems.report(
                "misplaced-step",
                each.span,
                "this statement is not allowed inside `after ready`",
                help="only call, http, exec, python and wait are allowed; move other "
                "statements into a scenario",
            )
    steps = tuple(each for each in line.body if isinstance(each, _STEPS))
    inner = scope.inner({"node": Local("loop", "nodes", line.span)})
    inner.in_after_ready = True
    resolved = StatementResolver(body.resolver).block(
        steps, inner, StatementContext("action", block="after ready")
    )
    return m.AfterReady(span=line.span, body=resolved)
