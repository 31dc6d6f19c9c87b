"""Comparison of two versions of a client's routing and operations, in particular of which responses
count as failures.
"""

from __future__ import annotations

from planc import model as m
from planc.diff import condition_comparison, stricter_edit_caveats
from planc.diff.canonical_form import Form
from planc.diff.change import (
    DIFFERENT,
    NEUTRAL,
    STRONGER,
    WEAKER,
    Verdict,
    by_size,
    combine_verdicts,
)
from planc.diff.change_collector import Differ, Scope

NOT_CHECKED = stricter_edit_caveats.always(
    "a response that counts as a failure is not checked in the history"
)
OTHER_ROUTE = stricter_edit_caveats.always("a client no longer stays with one node")

_NEVER: Form = ("=", "bool", False)
_ROUTE_RANKS = {"leader": 0, "sticky": 1, "any": 2, "each": 2}
"""A rank for the number of nodes that one client's requests reach."""


def compare_routes(old: str | None, new: str | None) -> Verdict | None:
    """Compare two routes. A client that calls fewer nodes observes fewer inconsistencies."""
    return by_size(
        _ROUTE_RANKS.get(old or "sticky", 1), _ROUTE_RANKS.get(new or "sticky", 1), STRONGER
    )


def holds_more(
    differ: Differ, old: m.Expression | None, new: m.Expression | None, more: Verdict
) -> Verdict | None:
    """Return `more` if an optional condition holds for more responses than before."""
    before, after = differ.forms(old, new, Scope())
    wider = condition_comparison.compare_conditions(before or _NEVER, after or _NEVER)
    return wider and (wider if more is WEAKER else wider.mirrored)


def compare_operations(differ: Differ, old: m.Client, new: m.Client) -> None:
    before, after = ({each.name: each for each in part.operations} for part in (old, new))
    for name in sorted({*before, *after}):
        a, b = before.get(name), after.get(name)
        if not differ.same(a, b, Scope()):
            verdict = _compare_operation(differ, a, b) if a and b else DIFFERENT
            failure_condition_changed = (
                a and b and not differ.same(a.fails_when, b.fails_when, Scope())
            )
            differ.add(verdict, "client", f"an operation of `{new.name}` ({name})", a, b,
                       caveat=NOT_CHECKED if failure_condition_changed else None)  # fmt: skip


def _compare_operation(differ: Differ, old: m.Operation, new: m.Operation) -> Verdict:
    one, other = (e.changed(returns=None, fails_when=None, unknown_when=None) for e in (old, new))
    if isinstance(old.action, m.Flow) and isinstance(new.action, m.Flow):
        checks = [
            {side.of(s, Scope().new) for s in flow.steps if isinstance(s, m.FlowExpect)}
            for side, flow in ((differ.old_canon, old.action), (differ.new_canon, new.action))
        ]
        if checks[0] - checks[1] and len(checks[1]) < len(checks[0]):
            return WEAKER
    if not differ.same(one, other, Scope()):
        return DIFFERENT
    verdicts = (
        _compare_returns(*differ.forms(old.returns, new.returns, Scope())),
        holds_more(differ, old.fails_when, new.fails_when, STRONGER),
        holds_more(differ, old.unknown_when, new.unknown_when, WEAKER),
    )
    verdict = combine_verdicts(filter(None, verdicts))
    return DIFFERENT if verdict is NEUTRAL else verdict


def _compare_returns(old: Form, new: Form) -> Verdict | None:
    """Compare `returns` clauses. No clause, a constant or `or none` checks less of the response."""
    if old == new:
        return None
    for one, other, verdict in ((old, new, WEAKER), (new, old, STRONGER)):
        reads_response = one is not None and one[0] != "="
        if reads_response and (other is None or other[0] == "=" or other == ("or_none", one)):
            return verdict
    return DIFFERENT
