"""Comparison of the `within` blocks that only one version of a block has around its lines."""

from planc import model as m
from planc.tools.diff.change import STRONGER, WEAKER
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions.stricter_edit_caveats import wait_for_starts
from planc.tools.diff.normalization.canonical_form import Form
from planc.tools.diff.normalization.model_fields import has_only
from planc.tools.diff.statements.local_names import Body


def without_own_deadlines(differ: Differ, old: Body, new: Body, scope: Scope) -> tuple[Body, Body]:
    """Report each removed or added deadline, and return the blocks with its lines in its place."""
    before, after = (
        [e for e in body if isinstance(e, m.Within) and has_only(e, "within body")]
        for body in (old, new)
    )
    if len(before) == len(after):
        return old, new
    olds = [differ.old_canon.of(each, scope.old) for each in before]
    news = [differ.new_canon.of(each, scope.new) for each in after]
    shared = set(olds) & set(news)

    def surplus(blocks: list[m.Within], forms: list[Form], kept: int) -> list[m.Within]:
        # The blocks that both versions have come first, so that the surplus is at the end.
        order = sorted(range(len(blocks)), key=lambda at: forms[at] not in shared)
        return [blocks[at] for at in order[kept:]]

    removed, added = surplus(before, olds, len(after)), surplus(after, news, len(before))
    for each in removed:
        differ.add(WEAKER, "window", "the deadline", each, None)
    for each in added:
        differ.add(STRONGER, "window", "the deadline", None, each, caveat=wait_for_starts(each))
    return _unwrapped(old, removed), _unwrapped(new, added)


def _unwrapped(body: Body, blocks: list[m.Within]) -> Body:
    chosen = set(map(id, blocks))
    lines = (e.body if isinstance(e, m.Within) and id(e) in chosen else (e,) for e in body)
    return tuple(each for some in lines for each in some)
