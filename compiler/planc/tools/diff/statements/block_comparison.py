"""Comparison of two versions of a statement block, which reports removed, added, changed and
reordered statements.
"""

from bisect import bisect
from collections import defaultdict
from collections.abc import Iterable, Sequence
from functools import cache
from itertools import islice

from planc import model as m
from planc.tools.diff.change import (
    DIFFERENT,
    NEUTRAL,
    STRONGER,
    WEAKER,
    Verdict,
)
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import (
    condition_comparison,
    stricter_edit_caveats,
    strictness,
)
from planc.tools.diff.normalization.model_fields import has_only
from planc.tools.diff.normalization.side_effects import can_swap, injects_fault
from planc.tools.diff.normalization.statement_pairing import find_inversions, pair
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc.tools.diff.statements.block_deadlines import without_own_deadlines
from planc.tools.diff.statements.block_guards import without_own_guard
from planc.tools.diff.statements.changed_names import report_at_definitions
from planc.tools.diff.statements.expanded_form import expand_alike
from planc.tools.diff.statements.local_names import Body, NamedBlock, match_locals
from planc.tools.diff.statements.moved_checks import Swap, report_moved_checks, swaps_in_time
from planc.tools.diff.statements.single_uses import with_single_uses_in_place
from planc_vocabulary.faults import HEALING_FAULTS
from planc_vocabulary.measures import MEASURES

_CHECKS = (
    *(m.Always, m.Never, m.Eventually, m.Stays, m.Expect, m.WaitUntil, m.RepeatUntil),
    *(m.Explore, m.ExploreTogether, m.Play, m.Within),
)


def compare_blocks(
    differ: Differ,
    old: Body,
    new: Body,
    scope: Scope,
    *,
    is_concurrent: bool = False,
    is_together: bool = False,
) -> None:
    """Compare two blocks."""
    if not is_concurrent:
        old, new = without_own_deadlines(differ, old, new, scope)
        old, new = without_own_guard(differ, old, new, scope)
        old, new = with_single_uses_in_place(differ, old, new)
    names = match_locals(differ, old, new, scope)
    one = NamedBlock(differ.old_canon, old, scope.old, names[0], is_together=is_together)
    other = NamedBlock(differ.new_canon, new, scope.new, names[1], is_together=is_together)
    before, after = one.statements, other.statements
    if one.forms == other.forms:
        return
    if not is_together and expand_alike(differ, old, new, scope, is_concurrent=is_concurrent):
        return

    old_env, new_env = cache(one.env_at), cache(other.env_at)

    def scope_at(i: int, j: int) -> Scope:
        return Scope(old_env(i), new_env(j))

    def are_alike(olds: Sequence[int], news: Sequence[int]) -> bool:
        if not (olds and news):
            return False
        parts = [before[i] for i in olds], [after[j] for j in news]
        if one.exports(olds) or other.exports(news):
            return False
        return expand_alike(differ, *parts, scope_at(olds[0], news[0]), is_concurrent=is_concurrent)

    def bonus(i: int, j: int) -> float:
        if isinstance(before[i], m.Bind):
            return 0.5 if one.targets[i] == other.targets[j] else 0.0
        return _similarity_bonus(differ, before[i], after[j], scope_at(i, j))

    kinds = ([kind_of(each) for each in before], [kind_of(each) for each in after])
    pairs = pair(one.forms, other.forms, kinds, bonus)
    first = len(differ.found)
    for i, j in pairs.changed:
        if _is_grace_period(before, i) and _is_grace_period(after, j):
            _compare_grace_periods(differ, before[i], after[j], scope_at(i, j))
        elif _are_assignments(before[i], after[j]) and one.targets[i] != other.targets[j]:
            differ.add(DIFFERENT, "step", "the step", before[i], after[j], scope_at(i, j))
        elif not are_alike([i], [j]):
            differ.compare_statements(before[i], after[j], scope_at(i, j))
    report_at_definitions(differ, first, one, other)
    new_lines = [after[j] for j in pairs.added]
    removed = _by_gap(pairs.removed, (i for i, _ in (*pairs.same, *pairs.changed)))
    added = _by_gap(pairs.added, (j for _, j in (*pairs.same, *pairs.changed)))
    for gap in sorted({*removed, *added}):
        # Statements that are written out in another place have moved.
        if are_alike(removed[gap], added[gap]):
            continue
        for i in removed[gap]:
            report_removed(differ, before[i], grace=_is_grace_period(before, i))
        for j in added[gap]:
            report_added(differ, after[j], new_lines, grace=_is_grace_period(after, j))
    if is_together:
        return
    moved = find_inversions(
        [*pairs.same, *pairs.changed], lambda i, k: can_swap(differ.old, before[i], before[k])
    )
    report_reordering(differ, moved, before, after)
    paired = [(before[i], after[j]) for i, j in (*pairs.same, *pairs.changed)]
    report_moved_checks(differ, swaps_in_time(differ, paired, scope.inner(*names)))


def _are_assignments(old: m.Statement, new: m.Statement) -> bool:
    """Return whether both statements assign a value, or one of them is a `set`."""
    binds = [each for each in (old, new) if isinstance(each, m.Bind)]
    return len(binds) == 2 or any(each.is_update for each in binds)


_EARLIER_CHECK_CAVEAT = stricter_edit_caveats.always("later failures are no longer observed")
_LATER_CHECK_CAVEAT = stricter_edit_caveats.always("those steps can dilute or repair a defect")


def _is_grace_period(body: Sequence[m.Statement], position: int) -> bool:
    """Return whether a statement is a `wait` that gives the system time before a check."""
    if not isinstance(body[position], m.Wait):
        return False
    for each in islice(body, position + 1, None):
        if not isinstance(each, m.Bind | m.Invoke | m.Wait | m.Mark):
            return isinstance(each, m.Expect | m.Eventually | m.WaitUntil | m.Stays)
    return False


def _compare_grace_periods(
    differ: Differ, old: m.Statement, new: m.Statement, scope: Scope
) -> None:
    assert isinstance(old, m.Wait)
    assert isinstance(new, m.Wait)
    verdict = strictness.compare_amounts(*differ.forms(old.duration, new.duration, scope), WEAKER)
    differ.add(verdict, "window", "the time before a check", old.duration, new.duration, scope,
               lines=(old.span, new.span), caveat=_EARLIER_CHECK_CAVEAT)  # fmt: skip


def report_reordering(
    differ: Differ,
    moved: Sequence[tuple[tuple[int, int], tuple[int, int]]],
    old: Sequence[m.Statement],
    new: Sequence[m.Statement],
) -> None:
    """Report reordered statements. A check observes only what happened before it."""
    reported: dict[Verdict, tuple[m.Statement, m.Statement]] = {}
    swaps: list[Swap] = []
    for (i, j), (k, n) in moved:
        if _checks_history(old[k]) and _has_load_or_fault(old[i]):
            reported.setdefault(WEAKER, (old[k], new[n]))
        elif _checks_history(old[i]) and _has_load_or_fault(old[k]):
            reported.setdefault(STRONGER, (old[i], new[j]))
        elif isinstance(old[i], m.Always | m.Never) and _has_load_or_fault(old[k]):
            reported.setdefault(WEAKER, (old[i], new[j]))
        elif isinstance(old[k], m.Always | m.Never) and _has_load_or_fault(old[i]):
            reported.setdefault(STRONGER, (old[k], new[n]))
        else:
            swaps.append(((old[i], new[j]), (old[k], new[n])))
    unrelated = report_moved_checks(differ, swaps)
    others = [any(_checks_history(each) for each, _ in swap) for swap in unrelated]
    if others and not (reported and all(others)):  # A moved check has also passed other statements.
        reported[DIFFERENT] = (unrelated[0][0][1], unrelated[0][1][1])
    for verdict, (one, other) in reported.items():
        if verdict is DIFFERENT:
            first, second = (differ.new.text(each.span) for each in (one, other))
            text = f"the order of the steps (`{second}` now precedes `{first}`)"
            differ.add(verdict, "order", text, tuple(old), tuple(new), texts=("", ""))
        else:
            checked = ("including the steps that now follow it", "excluding them")
            if isinstance(other, m.Always | m.Never):
                checked = ("from an earlier step on", "from a later step on")
            texts = checked if verdict is WEAKER else checked[::-1]
            check = differ.new.text(other.span)
            caveat = None if isinstance(other, m.Always | m.Never) else _LATER_CHECK_CAVEAT
            differ.add(verdict, "order", f"the scope of `{check}`", one, other, texts=texts,
                       caveat=caveat)  # fmt: skip


def _checks_history(statement: m.Statement) -> bool:
    """Return whether a check covers everything that happened before it."""
    checked = (
        m.ExpectHistory, m.ExpectMeasure, m.ExpectNoLogLine, m.ExpectReached, m.ExpectTransitions,
        m.ExpectAppears, m.ExpectAgrees,
    )  # fmt: skip
    return isinstance(statement, m.Expect) and isinstance(statement.expectation, checked)


def _has_load_or_fault(statement: m.Statement) -> bool:
    """Return whether a statement runs a load or injects a fault."""
    return injects_fault(statement) or any(
        isinstance(each, m.Run | m.Explore | m.ExploreTogether | m.Play)
        for each in m.walk(statement)
    )


def _by_gap(unpaired: Sequence[int], paired: Iterable[int]) -> dict[int, list[int]]:
    """Group positions by the number of paired statements before them."""
    anchors, groups = sorted(paired), defaultdict(list)
    for position in unpaired:
        groups[bisect(anchors, position)].append(position)
    return groups


# --- pairing ---


def kind_of(statement: m.Statement) -> object:
    """Return the key that two statements must share to be paired as old and new versions."""
    match statement:
        case m.FaultInjection(name=name):
            return "heals" if name in HEALING_FAULTS else "breaks"
        case m.FaultUse():
            return "breaks"
        case m.Expect(expectation=expectation):
            name = expectation.measure.name if isinstance(expectation, m.ExpectMeasure) else ""
            return (
                "expect",
                expectation.kind,
                name and (MEASURES[name].variant_of or name),
            )
        case m.Bind(call=call) | m.Invoke(call=call):
            return ("call", call is not None)
        case m.Always() | m.Never():
            return "always"
    return statement.kind


def _similarity_bonus(differ: Differ, old: m.Statement, new: m.Statement, scope: Scope) -> float:
    """Return extra similarity for statements that share a fault, a time or a subject."""
    match old, new:
        case m.FaultInjection(name=a), m.FaultInjection(name=b):
            return 0.5 if a == b else 0.0
        case m.FaultUse(key=a), m.FaultUse(key=b):
            return 0.5 if differ.old.identity(a) == differ.new.identity(b) else 0.0
        case m.At(when=a), m.At(when=b):
            return 0.3 if differ.same(a, b, scope) else 0.0
        case m.Run(), m.Run():
            return 0.3
        case m.Expect(), m.Expect():
            if isinstance(old.expectation, m.ExpectNoLogLine):
                patterns = old.expectation.pattern, getattr(new.expectation, "pattern", None)
                return 0.5 if differ.same(*patterns, scope) else 0.0
            if isinstance(old.expectation, m.ExpectReached):
                names = old.expectation.name, getattr(new.expectation, "name", None)
                return 0.5 if differ.same(*names, scope) else 0.0
            if isinstance(old.expectation, m.ExpectCondition):
                return 0.3 if _share_subject(differ, old, new, scope) else 0.0
            measured = isinstance(old.expectation, m.ExpectMeasure)
            return 0.3 if measured or isinstance(old.expectation, m.ExpectHistory) else 0.0
    return 0.0


def _share_subject(differ: Differ, old: m.Expect, new: m.Expect, scope: Scope) -> bool:
    """Return whether two conditions have a common subject."""
    a, b = (getattr(each.expectation, "condition", None) for each in (old, new))
    before, after = (condition_comparison.subjects(form) for form in differ.forms(a, b, scope))
    return bool(before & after)


# --- removed and added statements ---


def report_removed(differ: Differ, statement: m.Statement, *, grace: bool) -> None:
    kind, verdict = _removal_effect_in_block(differ.new, statement, grace=grace)
    caveat = _EARLIER_CHECK_CAVEAT if grace else _LONGER_FAULT_CAVEAT
    differ.add(verdict, kind, kind, statement, caveat=caveat)


def report_added(
    differ: Differ, statement: m.Statement, added: Sequence[m.Statement], *, grace: bool
) -> None:
    """`added` are all new statements of the block."""
    kind, verdict = _removal_effect_in_block(differ.old, statement, grace=grace)
    caveat = stricter_edit_caveats.of_statements(statement, statement, added)
    differ.add(verdict.mirrored, kind, kind, None, statement, caveat=caveat)


_LONGER_FAULT_CAVEAT = stricter_edit_caveats.always("the healed system is no longer checked")


def _removal_effect_in_block(
    without: Revision, statement: m.Statement, *, grace: bool
) -> tuple[str, Verdict]:
    """`without` is the revision that lacks the statement."""
    match statement:
        case _ if grace:
            return "step", STRONGER
        # A call and a `let` fail the scenario if they get no value, so they are checks too.
        case m.Invoke():
            return "step", WEAKER
        case m.Bind() if has_only(statement, "name value call is_mutable poll"):
            return "step", WEAKER
        case m.At(body=(m.Mark() as mark,)):
            return _removal_effect_in_block(without, mark, grace=False)
        case m.Mark() if _may_delimit_window(without, statement):
            return "step", DIFFERENT
    return removal_effect(statement)


def _may_delimit_window(side: Revision, mark: m.Mark) -> bool:
    """Return whether a window of a revision may name a mark, as that of another line."""
    parts = m.walk(tuple(side.snapshot.plans.values()))
    windows = [each for each in parts if isinstance(each, m.Window)]
    if not isinstance(mark.name, m.Constant):
        return bool(windows)
    return any(mark.name.value in (each.start, each.end) for each in windows)


def removal_effect(statement: m.Statement) -> tuple[str, Verdict]:
    """Return the kind and the verdict of removing a statement."""
    if isinstance(statement, m.Run | m.Over):
        return ("load", WEAKER)
    if isinstance(statement, _CHECKS):
        return ("expectation", WEAKER)
    if injects_fault(statement):
        return ("fault", WEAKER)
    if any(isinstance(each, _CHECKS) for each in m.walk(statement)):
        return ("expectation", WEAKER)
    if any(isinstance(each, m.Heal | m.FaultInjection) for each in m.walk(statement)):
        return ("fault", STRONGER)
    return ("step", NEUTRAL if isinstance(statement, m.Mark) else DIFFERENT)
