"""Comparison of the `when` that only one version of a block has around its checks."""

from planc import model as m
from planc.tools.diff.change import STRONGER, WEAKER
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import stricter_edit_caveats
from planc.tools.diff.normalization.model_fields import has_only
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc.tools.diff.statements.local_names import Body


def without_own_guard(differ: Differ, old: Body, new: Body, scope: Scope) -> tuple[Body, Body]:
    """Report a removed or added guard, and return the blocks with its lines in its place."""
    if sum(isinstance(e, m.When) for e in old) == sum(isinstance(e, m.When) for e in new):
        return old, new
    removed = _own_lines(differ.old, old, differ.new, new)
    added = _own_lines(differ.new, new, differ.old, old)
    if guard := _own_guard(removed, added):
        caveats = (stricter_edit_caveats.of_statements(each, each, added) for each in added)
        fewer_reads = differ.fewer_reads([guard], added, scope)
        texts = f"when {differ.old.text(guard.condition.span)}", ""
        differ.add(STRONGER, "condition", "the guard of a check", guard, None, texts=texts,
                   caveat=stricter_edit_caveats.either(fewer_reads, *caveats))  # fmt: skip
        return _unwrapped(old, guard), new
    if guard := _own_guard(added, removed):
        texts = "", f"when {differ.new.text(guard.condition.span)}"
        differ.add(WEAKER, "condition", "the guard of a check", None, guard, texts=texts)
        return old, _unwrapped(new, guard)
    return old, new


def _own_lines(side: Revision, body: Body, other_side: Revision, other: Body) -> list[m.Statement]:
    """Return the lines of a block that its other version lacks."""
    shared = {tuple(other_side.spelling(each.span)) for each in other}
    return [each for each in body if tuple(side.spelling(each.span)) not in shared]


def _own_guard(lines: list[m.Statement], others: list[m.Statement]) -> m.When | None:
    """Return the `when` around checks of the kinds that the other version has without one."""
    kinds = {type(each) for each in others}
    for each in lines if m.When not in kinds else ():
        if isinstance(each, m.When) and has_only(each, "condition body") and each.body:
            checks = {type(line) for line in each.body}
            if checks <= kinds & {m.Expect, m.Eventually, m.Stays}:
                return each
    return None


def _unwrapped(body: Body, guard: m.When) -> Body:
    return tuple(line for each in body for line in (guard.body if each is guard else (each,)))
