"""Comparison of two versions of a client call in a plan by required outcome, target nodes and
timeout.
"""

from planc import model as m
from planc.tools.diff.change import DIFFERENT, NEUTRAL, STRONGER, WEAKER, Verdict
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import condition_comparison, stricter_edit_caveats, strictness
from planc.tools.diff.normalization.canonical_form import Form

_REQUEST_TIMEOUT: Form = ("=", "duration", 5)
_FAILURES: tuple[Form, ...] = (
    *(("<=", ("=", "number", 400), ("name", word)) for word in ("code", "status")),
    ("!=", ("=", "number", 0), ("name", "exit")),
    ("!=", ("=", "text", "ok"), ("name", "outcome")),
)
"""Conditions after `has` that imply that the call failed."""
_ERROR_FIELDS = (("name", "error"), ("name", "errors"))


def compare_calls(differ: Differ, old: m.Call, new: m.Call, scope: Scope) -> None:
    """Compare two calls. A change other than the nodes or the timeout is *different*."""
    if differ.same(old, new, scope):
        return
    has_timeouts = all(getattr(each, "timeout", None) for each in (old, new))
    keeps_nodes = differ.same(getattr(old, "on", None), getattr(new, "on", None), scope)
    field = "timeout" if isinstance(new, m.HttpCall) or (has_timeouts and keeps_nodes) else "on"
    alike = type(old) is type(new) and not isinstance(new, m.PythonCall)
    unset = {field: None}
    if not alike or not differ.same(old.changed(**unset), new.changed(**unset), scope):
        differ.add(DIFFERENT, "step", "the step", old, new, scope)
        return
    a, b = getattr(old, field), getattr(new, field)
    before, after = differ.forms(a, b, scope)
    lines = (old.span, new.span)
    if field == "timeout":
        verdict = strictness.compare_amounts(
            before or _REQUEST_TIMEOUT, after or _REQUEST_TIMEOUT, WEAKER
        )
        differ.add(verdict or NEUTRAL, "timeout", "the timeout", a, b, scope, lines=lines,
                   caveat=stricter_edit_caveats.shorter_timeout(new))  # fmt: skip
    else:
        verdict = strictness.compare_node_sets(
            _called_nodes(a, before), _called_nodes(b, after), differ.sizes
        )
        differ.add(verdict or DIFFERENT, "target", "the nodes that are called", a, b, scope,
                   lines=lines, caveat=stricter_edit_caveats.longer_step(new))  # fmt: skip


def _called_nodes(target: m.Expression | None, form: Form) -> Form:
    """Return the called nodes. Without `on`, or with a cluster name, the client picks one node."""
    return strictness.ONE_NODE if target is None or target.type == "cluster" else form


def compare_outcomes(
    differ: Differ,
    old: m.CallOutcome,
    new: m.CallOutcome,
    scope: Scope,
    caveat: stricter_edit_caveats.Caveat | None,
    *,
    forbidden: bool = False,
) -> None:
    """Compare the required outcomes of two calls, or those that `never` forbids."""
    timeouts = (getattr(each.call, "timeout", None) for each in (old, new))
    if forbidden and not differ.same(next(timeouts), next(timeouts), scope):
        # A call that times out sooner shows the forbidden response less often.
        differ.add(DIFFERENT, "step", "the step", old.call, new.call, scope)
    else:
        compare_calls(differ, old.call, new.call, scope)
    before, after = differ.forms(old.has, new.has, scope)
    if before is not None and after is not None:
        if forbidden:
            before, after = ("not", before), ("not", after)
        verdict = condition_comparison.compare_conditions(before, after, differ.columns)
    elif old.form == new.form:
        verdict = None
    elif forbidden:
        verdict = DIFFERENT
    elif _implied_outcome(old.form, before) == new.form:
        verdict = WEAKER
    else:
        verdict = STRONGER if _implied_outcome(new.form, after) == old.form else DIFFERENT
    kind = "condition" if verdict is DIFFERENT else "threshold"
    differ.add(verdict, kind, "the required outcome of the call", old, new, scope, caveat=caveat)


def _implied_outcome(form: str, has: Form) -> str | None:
    """Return the plain outcome, `ok` or `fails`, that a more specific outcome implies."""
    if has is None:
        return "fails" if form == "late" else None
    narrower: tuple[Verdict | None, ...] = (WEAKER, NEUTRAL, None)
    if any(
        condition_comparison.compare_conditions(has, failure) in narrower for failure in _FAILURES
    ):
        return "fails"
    return "ok" if condition_comparison.subjects(has).isdisjoint(_ERROR_FIELDS) else "fails"
