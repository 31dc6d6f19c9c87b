"""Resolve `after ready`: the steps that make a cluster fit for use."""

from __future__ import annotations

from planc import model as m
from planc.analysis.bodies import Body
from planc.analysis.places import Place
from planc.analysis.scope import Local, Scope
from planc.analysis.statements import Statements
from planc.syntax import nodes as n

_STEPS = (n.CallStatement, n.Wait, n.WaitUntil, n.Broken)


def after_ready(body: Body, scope: Scope) -> m.AfterReady | None:
    """Read those of a service or a cluster. Faults and expectations are a scenario's."""
    line = body.only(n.AfterReady, "after ready")
    if line is None:
        return None
    for each in line.body:
        if not isinstance(each, _STEPS):
            body.problems.report(
                "misplaced-step",
                each.span,
                "this cannot stand inside `after ready`",
                help="it takes call, http, exec, python and wait; put the rest into a scenario",
            )
    steps = tuple(each for each in line.body if isinstance(each, _STEPS))
    inner = scope.inner({"node": Local("loop", "nodes", line.span)})
    made = Statements(body.of).block(steps, inner, Place("action", block="after ready"))
    return m.AfterReady(span=line.span, body=made)
