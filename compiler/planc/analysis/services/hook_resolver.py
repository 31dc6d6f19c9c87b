"""Semantic analysis of hooks, which implement faults as commands or requests."""

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.names.scope import Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.diagnostics import nearest
from planc.syntax import nodes as n
from planc.vocabulary.keywords import HOOKS
from planc_vocabulary.faults import HOOKED_FAULTS


def hooks(
    body: SettingsBlock, calls: CallResolver, scope: Scope, ports: tuple[str, ...]
) -> tuple[m.Hook, ...]:
    """Resolve the `hook` lines of a service."""
    lines = body.every(n.Hook)
    body.unique([line.name for line in lines], f"{body.what} declares the hook")
    for line in lines:
        _check(body, line)
    return tuple(
        m.Hook(
            span=line.span,
            name=line.name.id,
            request=calls.request(line.request, scope, ports),
            undo=calls.request(line.undo, scope, ports) if line.undo else None,
            has_undo=line.has_undo,
        )
        for line in lines
    )


def _check(body: SettingsBlock, line: n.Hook) -> None:
    name, problems = line.name.id, body.problems
    for each in (line.request, line.undo):
        if isinstance(each, n.ExecCall) and each.timeout:
            message = "the command of a hook takes no `timeout`: a fault must not be half applied"
            problems.report("bad-hook", each.timeout.span, message, help="remove the `timeout`")
    if name in HOOKS and not line.has_undo:
        return
    if not line.has_undo and nearest(name, HOOKS):
        message = f"no fault uses a hook `{name}`"
        problems.unknown("unknown-hook", line.name.span, message, name, HOOKS)
    elif line.undo is None and name in HOOKED_FAULTS and name != "restart":
        message = f"the hook `{name}` does not say how the node comes back"
        problems.report("bad-hook", line.span, message, help='add `undo exec "COMMAND"`')
    elif not line.has_undo:
        message = f"the hook `{name}` does not say how its fault is healed"
        help = "add `undo REQUEST`, or `undo nothing` if the fault ends by itself"
        problems.report("bad-hook", line.span, message, help=help)
    if line.has_undo:
        for request in (line.request, line.undo):
            if isinstance(request, n.PythonCall):
                message = "a hook is a command or an HTTP request"
                problems.report(
                    "bad-hook", request.span, message, help='write `exec "python FILE"`'
                )
