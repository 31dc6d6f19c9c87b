"""Comparison of two versions of a workload's settings, which estimates whether the new one is
likely to find more or fewer defects.
"""

from collections.abc import Callable, Mapping
from math import inf
from typing import Any

from planc import model as m
from planc.tools.diff.change import (
    DIFFERENT,
    STRONGER,
    WEAKER,
    Verdict,
    by_set,
    by_size,
    combine_verdicts,
)
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import schema_comparison, stricter_edit_caveats, strictness
from planc.tools.diff.conditions.boundary_values import constant_of

_RARITY_FACTOR = 5
"""The factor by which an operation's share must fall to count as weaker."""
_DEFAULT_KEYS = ("=", "number", 10)
_DEFAULT_STEPS = (("=", "number", 1), ("=", "number", 4))
_SKEWED = ("zipf", "latest")
_NO_SIZE = ("=", "size", 0)


def compare_mixes(old: Mapping[str, float], new: Mapping[str, float]) -> Verdict:
    """Compare two mixes. Removing an operation, or making it much rarer, is weaker."""
    before, after = ({name for name, share in side.items() if share} for side in (old, new))
    if verdict := by_set(before, after, STRONGER):
        return verdict
    rarer = any(old[name] >= _RARITY_FACTOR * new[name] for name in before)
    commoner = any(new[name] >= _RARITY_FACTOR * old[name] for name in before)
    return DIFFERENT if rarer == commoner else WEAKER if rarer else STRONGER


def _compare_keys(differ: Differ, old: m.Keys | None, new: m.Keys | None) -> Verdict | None:
    """Compare key settings. More keys or a more uniform distribution cause fewer conflicts."""
    before, after = differ.forms(old and old.count, new and new.count, Scope())
    skews = [
        (each.parameter or 0.99) if each and each.distribution in _SKEWED else 0.0
        for each in (old, new)
    ]
    steps = (
        strictness.compare_amounts(before or _DEFAULT_KEYS, after or _DEFAULT_KEYS, WEAKER),
        by_size(skews[0], skews[1], STRONGER),
    )
    return _combine(*steps)


def _compare_values(differ: Differ, old: m.Values | None, new: m.Values | None) -> Verdict | None:
    forms = {each.form if each else "unique" for each in (old, new)}
    if old and new and forms in ({"like"}, {"unlike"}):
        wider = schema_comparison.compare_schemas(
            *map(constant_of, differ.forms(old.described, new.described, Scope()))
        )
        return wider and (wider.mirrored if forms == {"like"} else wider)
    if not forms <= {"size", "unique"}:
        return DIFFERENT
    sizes = [each and (each.high or each.low) for each in (old, new)]
    before, after = differ.forms(sizes[0], sizes[1], Scope())
    return strictness.compare_amounts(before or _NO_SIZE, after or _NO_SIZE, STRONGER)


def _compare_steps(
    differ: Differ, old: m.TransactionSteps | None, new: m.TransactionSteps | None
) -> Verdict | None:
    bounds = differ.forms(old and (old.low, old.high), new and (new.low, new.high), Scope())
    pairs = zip(bounds[0] or _DEFAULT_STEPS, bounds[1] or _DEFAULT_STEPS, strict=True)
    steps = [strictness.compare_amounts(a, b, STRONGER) for a, b in pairs]
    if old and new and old.shares and new.shares and dict(old.shares) != dict(new.shares):
        steps.append(compare_mixes(dict(old.shares), dict(new.shares)))
    return _combine(*steps)


def _compare_nodes(
    differ: Differ, old: m.Expression | None, new: m.Expression | None
) -> Verdict | None:
    if old is None or new is None:
        return WEAKER if old is None else STRONGER
    return strictness.compare_node_sets(*differ.forms(old, new, Scope()), differ.sizes)


def compare_subscribers(
    differ: Differ, old: tuple[m.Subscribers, ...], new: tuple[m.Subscribers, ...]
) -> Verdict | None:
    """Compare subscribers. Fewer of them, or fewer reconnections, check fewer deliveries."""
    if differ.same(old, new, Scope()):
        return None
    if len(old) != len(new):
        return by_size(len(old), len(new), STRONGER)
    steps: list[Verdict | None] = []
    for a, b in zip(old, new, strict=True):
        one, other = (each.changed(count=None, reconnect=None) for each in (a, b))
        if not differ.same(one, other, Scope()):
            return DIFFERENT
        steps.append(strictness.compare_amounts(*differ.forms(a.count, b.count, Scope()), STRONGER))
        steps.append(by_size(a.reconnect or inf, b.reconnect or inf, WEAKER))
    return _combine(*steps)


def _combine(*steps: Verdict | None) -> Verdict | None:
    return combine_verdicts(filter(None, steps)) if any(steps) else None


ORDERS: dict[
    str, tuple[Callable[[Differ, Any, Any], Verdict | None], stricter_edit_caveats.Caveat]
] = {
    "keys": (_compare_keys, stricter_edit_caveats.always("less data is stored")),
    "values": (
        _compare_values,
        stricter_edit_caveats.always("the previous values are sent less often"),
    ),
    "steps": (
        _compare_steps,
        stricter_edit_caveats.always("longer transactions commit less often"),
    ),
    "nodes": (_compare_nodes, stricter_edit_caveats.heavier_load),
}
"""For each workload setting, its comparison and how a stronger value can hide a defect."""
