"""Semantic analysis of `explore together`."""

from collections.abc import Callable

from planc import model as m
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Scope
from planc.analysis.statements.known_bug_resolver import reason_of
from planc.syntax import nodes as n
from planc_vocabulary.overlaps import BOOKKEEPING, JOB, SKIPPED, UNTESTED, Harm, Incident

_STEPS = (n.Let, n.CallStatement, n.Expect, n.Fault, n.Broken)


def explore_together(
    resolver: ExpressionResolver,
    node: n.ExploreTogether,
    scope: Scope,
    resolve_block: Callable[[tuple[n.Node, ...]], tuple[m.Statement, ...]],
) -> m.ExploreTogether:
    seconds = None
    if node.duration is not None:
        what = "the duration of `explore together`"
        seconds = resolver.number(node.duration, scope, "duration", what, least=0)
    steps = tuple(each for each in node.body if not isinstance(each, n.KnownHarm))
    for each in steps:
        _check_step(resolver, each)
    resolved = resolve_block(tuple(e for e in steps if isinstance(e, _STEPS)))
    body = tuple(each for each in resolved if isinstance(each, m.Bind | m.Invoke | m.Expect))
    for step in body:
        if isinstance(step, m.Expect):
            _check_invariant(resolver, step)
    incidents = tuple(each for each in resolved if isinstance(each, m.FaultInjection))
    for incident in incidents:
        _check_incident(resolver, incident, body)
    block = m.ExploreTogether(span=node.span, seconds=seconds, body=body, incidents=incidents)
    if len(body) + len(incidents) < len(steps):
        return block  # A step with an error may be the call that the checks below would miss.
    if not any(each.call for each in block.steps):
        message = "`explore together` has no call to explore"
        help = "add the writes that may overlap: call CLIENT.OPERATION(...)"
        resolver.problems.report("nothing-to-explore", node.span, message, help=help)
    marks = (each for each in node.body if isinstance(each, n.KnownHarm))
    known = (_known_harm(resolver, each, block, scope) for each in marks)
    return block.changed(known=tuple(filter(None, known)))


def _check_step(resolver: ExpressionResolver, step: n.Statement) -> None:
    match step:
        case n.Let(poll=n.Poll()) | n.CallStatement(poll=n.Poll()):
            help = "remove `until`, or put the call into a flow"
        case n.Let(value=n.ClientCall() as own) | n.CallStatement(call=n.ClientCall() as own):
            if own.headers or own.timeout:
                message = "a call inside `explore together` takes no `header` and no `timeout`"
                help = "declare it in the operation"
                resolver.problems.report("misplaced-step", own.span, message, help=help)
            return
        case n.Let(value=call) | n.CallStatement(call=call):
            if not isinstance(call, n.HttpCall | n.ExecCall | n.PythonCall):
                return
            help = "declare it as an operation of a client, or put it before the block"
        case n.Broken() | n.Expect() | n.Fault():
            return
        case _:
            help = "put it before or after the block"
    message = (
        "only `call`, `let`, `expect`, `allow`, `xfail` and faults "
        "are allowed inside `explore together`"
    )
    resolver.problems.report("misplaced-step", step.span, message, help=help)


def _check_incident(
    resolver: ExpressionResolver, fault: m.FaultInjection, body: tuple[m.Statement, ...]
) -> None:
    bound = {step.name for step in body if isinstance(step, m.Bind)}
    uses_result = any(
        isinstance(part, m.Reference) and part.name in bound for part in m.walk(fault)
    )
    has_right_time = (fault.duration is not None) == (fault.name == Incident.PAUSE)
    if (
        fault.name not in tuple(Incident)
        or fault.every
        or fault.trigger
        or fault.port
        or uses_result
        or not has_right_time
    ):
        resolver.problems.report(
            "misplaced-step",
            fault.span,
            "the writes of `explore together` cannot meet this fault",
            help="write `crash NODES`, `restart NODES`, `isolate NODES`, `pause NODES for 3s` or "
            "`upgrade NODES ...`, or put it before or after the block",
        )


def _check_invariant(resolver: ExpressionResolver, step: m.Expect) -> None:
    is_of_state = isinstance(step.expectation, m.ExpectCondition | m.ExpectSchema | m.ExpectPython)
    if not is_of_state or any(isinstance(each, m.Measure | m.Window) for each in m.walk(step)):
        message = "inside `explore together`, an `expect` can only check the state after a trial"
        resolver.problems.report(
            "misplaced-step", step.span, message, help="put it after the block"
        )


def _known_harm(
    resolver: ExpressionResolver, node: n.KnownHarm, block: m.ExploreTogether, scope: Scope
) -> m.KnownHarm | None:
    harm, operation, harms = node.harm.id, node.operation.id, [each.value for each in Harm]
    if node.verb == "allow":
        harms += [UNTESTED, SKIPPED, BOOKKEEPING]
    if harm not in harms and node.verb != "expect":
        message, help = f"there is no harm `{harm}`", f"the harms are {', '.join(harms)}"
        resolver.problems.unknown("unknown-harm", node.harm.span, message, harm, harms, help=help)
    seconds = None
    if node.within is not None:
        seconds = resolver.number(node.within, scope, "duration", "the time of a job", least=0)
        if harm != JOB:
            message = f"only a job can be expected of a call, and not `{harm}`"
            help = f'write `expect {JOB} by CLIENT.OPERATION in "TABLE" within 30s`'
            resolver.problems.unknown(
                "unknown-harm", node.harm.span, message, harm, [JOB], help=help
            )
    client = resolver.names.declared(node.client, scope, "client")
    if client is None:
        return None
    called = [each.operation for each in block.calls if each.client.key == client.key]
    if operation not in called:
        resolver.problems.unknown(
            "xfail-without-call",
            node.operation.span,
            f"this block does not call `{node.client.id}.{operation}`",
            operation,
            called,
            help="name a call of the block, or remove the line",
        )
    reason = reason_of(resolver, node.reason) if node.reason else ""
    return m.KnownHarm(
        span=node.span,
        harm=harm,
        client=client,
        operation=operation,
        table=resolver.known_text(node.table, scope, "the table") if node.table else None,
        seconds=seconds,
        xfail=reason if node.verb == "xfail" else "",
    )
