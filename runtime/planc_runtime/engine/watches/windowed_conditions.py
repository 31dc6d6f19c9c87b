"""The check of a plain condition in a window of the run."""

from collections.abc import Awaitable, Callable
from typing import Any

from planc_runtime.engine.judge.selection import no_mark
from planc_runtime.engine.record.claims import InWindow, Look, Looked, Observed, Seen
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.plan.declarations.entities import Cluster, Mock
from planc_runtime.plan.expressions.expr import NamedValue, describe, evaluate, subexpressions
from planc_runtime.plan.expressions.node_targets import InRole, NamedNode, OneNode
from planc_runtime.plan.functions.builtin_functions import CountBy
from planc_runtime.plan.statements.expectations import HistoryOf, RequestsOf
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import NodeSet
lazy from planc_runtime.plan.expressions.empty_lists import vacuous_part


async def condition_in_window(
    condition: Any,
    window: Window,
    context: EvalContext,
    oplog: OperationLog,
    phases: RunPhases,
    check_now: Callable[[], Awaitable[Looked]],
) -> Observed | InWindow:
    """Check a condition in a window; `check_now` checks it against the present state.

    `history` means the operations of the window. Past states of nodes are not kept, so a condition
    on nodes can only be checked while its window is open.
    """
    wanted, timeline = describe(condition), phases.whole_run()
    try:
        spans = timeline.intervals(window)
    except KeyError as missing:
        return Seen(Verdict(Result.INCONCLUSIVE, no_mark(missing), wanted))
    if not spans.spans:
        return Seen(Verdict(Result.INCONCLUSIVE, f"the run has no part that is {window}", wanted))
    is_open = spans.contains(timeline.end)
    inside = timeline.select(oplog.history, window)
    if not is_open and _reads_nodes(condition):
        advice = "check it inside the block, as in `at 3s expect ...` or `at 3s stays for 2s ...`"
        reason = f"the nodes can only be checked now, which is not {window}; {advice}"
        return Seen(Verdict(Result.INCONCLUSIVE, reason, wanted))
    if not any(isinstance(part, HistoryOf | RequestsOf) for part in subexpressions(condition)):
        claim = await check_now()
        return claim if is_open else InWindow(claim, window)
    scope = context.scope(names={"history": inside})
    try:
        holds = await evaluate(condition, scope)
    except Missing as missing:
        return Looked(Look(None, evidence=(missing.message,)), wanted=wanted)
    if holds and (part := vacuous_part(condition, scope)):
        reason = f"`{part}` checked nothing, because its list was empty {window}; widen the window"
        return Seen(Verdict(Result.INCONCLUSIVE, reason, wanted))
    seen = f"it {'holds' if holds else 'does not hold'} for the {len(inside):,} operations {window}"
    return InWindow(Looked(Look(bool(holds), (seen,)), wanted=wanted), window)


def _reads_nodes(condition: Any) -> bool:
    """Return whether a condition depends on the running system, and not only on recorded values."""
    return any(
        isinstance(part, Cluster | Mock | OneNode | NamedNode | InRole | CountBy)
        or (isinstance(part, NamedValue) and isinstance(part.known, NodeSet))
        for part in subexpressions(condition)
    )
