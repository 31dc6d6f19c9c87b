"""Comparison of the `within` blocks that only one version of a block has around its lines."""

from __future__ import annotations

from planc import model as m
from planc.tools.diff.change import STRONGER, WEAKER
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.local_names import Body


def without_own_deadlines(differ: Differ, old: Body, new: Body, scope: Scope) -> tuple[Body, Body]:
    """Report each removed or added deadline, and return the blocks with its lines in its place."""
    before, after = ([e for e in body if isinstance(e, m.Within)] for body in (old, new))
    # The blocks that both versions have come first, so that the surplus is at the end.
    before.sort(key=lambda each: not any(differ.same(each, other, scope) for other in after))
    after.sort(key=lambda each: not any(differ.same(other, each, scope) for other in before))
    removed, added = before[len(after) :], after[len(before) :]
    for each in removed:
        differ.add(WEAKER, "window", "the deadline", each, None)
    for each in added:
        differ.add(STRONGER, "window", "the deadline", None, each)
    return _unwrapped(old, removed), _unwrapped(new, added)


def _unwrapped(body: Body, blocks: list[m.Within]) -> Body:
    lines = (e.body if isinstance(e, m.Within) and e in blocks else (e,) for e in body)
    return tuple(each for some in lines for each in some)
