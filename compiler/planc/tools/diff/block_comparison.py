"""Comparison of two versions of a statement block, which reports removed, added, changed and
reordered statements.
"""

from __future__ import annotations

from bisect import bisect
from collections import defaultdict
from collections.abc import Iterable, Sequence
from functools import partial
from itertools import islice
from typing import Any

from planc import model as m
from planc.tools.diff import (
    condition_comparison,
    fault_comparison,
    stricter_edit_caveats,
    strictness,
)
from planc.tools.diff.canonical_form import FLOATING, Form
from planc.tools.diff.change import (
    DIFFERENT,
    NEUTRAL,
    STRONGER,
    WEAKER,
    Verdict,
)
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.expanded_form import expand_alike
from planc.tools.diff.moved_checks import Swap, report_moved_checks, swaps_in_time
from planc.tools.diff.statement_pairing import find_inversions, pair
from planc_vocabulary.faults import HEALING_FAULTS
from planc_vocabulary.measures import MEASURES

Body = tuple[m.Statement, ...]
_CHECKS = (
    *(m.Always, m.Never, m.Eventually, m.Stays, m.Expect, m.WaitUntil),
    *(m.Explore, m.ExploreTogether, m.Play),
)


def compare_blocks(
    differ: Differ, old: Body, new: Body, scope: Scope, *, is_concurrent: bool = False
) -> None:
    """Compare two blocks."""
    from planc.tools.diff.statement_comparison import (
        compare_statements,  # Statements contain blocks.
    )

    scope = match_locals(differ, old, new, scope)
    before, after = (
        without_constants(differ.old_canon, old),
        without_constants(differ.new_canon, new),
    )
    forms = ([differ.old_canon.of(each, scope.old) for each in before],
             [differ.new_canon.of(each, scope.new) for each in after])  # fmt: skip
    are_alike = partial(expand_alike, differ, scope=scope, is_concurrent=is_concurrent)
    if forms[0] == forms[1] or are_alike(old, new):
        return
    kinds = ([kind_of(each) for each in before], [kind_of(each) for each in after])
    pairs = pair(
        forms[0],
        forms[1],
        kinds,
        lambda i, j: _similarity_bonus(differ, before[i], after[j], scope),
    )
    for i, j in pairs.changed:
        if _is_grace_period(before, i) and _is_grace_period(after, j):
            _compare_grace_periods(differ, before[i], after[j], scope)
        elif not are_alike([before[i]], [after[j]]):
            compare_statements(differ, before[i], after[j], scope)
    removed = _by_gap(pairs.removed, (i for i, _ in (*pairs.same, *pairs.changed)))
    added = _by_gap(pairs.added, (j for _, j in (*pairs.same, *pairs.changed)))
    for gap in sorted({*removed, *added}):
        # Statements that are written out in another place have moved.
        if are_alike([before[i] for i in removed[gap]], [after[j] for j in added[gap]]):
            continue
        for i in removed[gap]:
            report_removed(differ, before[i], grace=_is_grace_period(before, i))
        for j in added[gap]:
            report_added(differ, after[j], grace=_is_grace_period(after, j))
    moved = find_inversions(
        [*pairs.same, *pairs.changed], lambda i: isinstance(before[i], FLOATING)
    )
    report_reordering(differ, moved, before, after)
    paired = [(before[i], after[j]) for i, j in (*pairs.same, *pairs.changed)]
    report_moved_checks(differ, swaps_in_time(differ, paired, scope))


_EARLIER_CHECK_CAVEAT = stricter_edit_caveats.always("later failures are no longer observed")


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
        reported[DIFFERENT] = (old[0], new[0])
    for verdict, (one, other) in reported.items():
        if verdict is DIFFERENT:
            text = "the order of the steps"
            differ.add(verdict, "order", text, tuple(old), tuple(new), texts=("", ""))
        else:
            checked = ("including the steps that now follow it", "excluding them")
            if isinstance(other, m.Always | m.Never):
                checked = ("from an earlier step on", "from a later step on")
            texts = checked if verdict is WEAKER else checked[::-1]
            check = differ.new.text(other.span)
            differ.add(verdict, "order", f"the scope of `{check}`", one, other, texts=texts,
                       caveat=stricter_edit_caveats.other_load)  # fmt: skip


def _checks_history(statement: m.Statement) -> bool:
    """Return whether a check covers everything that happened before it."""
    checked = (
        m.ExpectHistory, m.ExpectMeasure, m.ExpectNoLogLine, m.ExpectReached, m.ExpectTransitions,
        m.ExpectAppears, m.ExpectAgrees,
    )  # fmt: skip
    return isinstance(statement, m.Expect) and isinstance(statement.expectation, checked)


def _has_load_or_fault(statement: m.Statement) -> bool:
    """Return whether a statement runs a load or injects a fault."""
    return fault_comparison.injects_fault(statement) or any(
        isinstance(each, m.Run | m.Explore | m.ExploreTogether | m.Play)
        for each in m.walk(statement)
    )


def _by_gap(unpaired: Sequence[int], paired: Iterable[int]) -> dict[int, list[int]]:
    """Group positions by the number of paired statements before them."""
    anchors, groups = sorted(paired), defaultdict(list)
    for position in unpaired:
        groups[bisect(anchors, position)].append(position)
    return groups


def without_constants(canon: Any, body: Body) -> list[m.Statement]:
    """Omit the bindings of constants, which are compared where they are used."""
    return [e for e in body if not (isinstance(e, m.Bind) and canon.inlined(e) is not None)]


def match_locals(differ: Differ, old: Body, new: Body, scope: Scope) -> Scope:
    """Match the local names of two blocks, first by name and then by value."""
    before = [each for each in old if isinstance(each, m.Bind)]
    after = [each for each in new if isinstance(each, m.Bind)]
    names: tuple[dict[str, Form], dict[str, Form]] = ({}, {})
    canons = (differ.old_canon, differ.new_canon)
    for side, binds in enumerate((before, after)):
        for each in list(binds):
            if (constant := canons[side].inlined(each)) is not None:
                names[side][each.name] = constant
                binds.remove(each)
    for one in list(before):
        other = next((each for each in after if each.name == one.name), None)
        if other is not None:
            names[0][one.name] = names[1][other.name] = differ.new_local()
            before.remove(one)
            after.remove(other)
    for same in (True, False):
        _match_renamed_locals(differ, before, after, names, scope, same)
    for side, binds in enumerate((before, after)):
        for each in binds:
            names[side][each.name] = differ.new_local()
    return scope.inner(*names)


def _match_renamed_locals(
    differ: Differ,
    old: list[m.Bind],
    new: list[m.Bind],
    names: tuple[dict[str, Form], dict[str, Form]],
    scope: Scope,
    same: bool,
) -> None:
    """Match the remaining names by value, in order, because a value may use an earlier name."""
    for one in list(old):
        inner = scope.inner(*names)
        form = differ.old_canon.of(one.value or one.call, inner.old)
        for other in new:
            if not same or form == differ.new_canon.of(other.value or other.call, inner.new):
                names[0][one.name] = names[1][other.name] = differ.new_local()
                old.remove(one)
                new.remove(other)
                break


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
        case m.Bind(), m.Bind():
            return 0.5 if scope.old.get(old.name) == scope.new.get(new.name) else 0.0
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
    kind, verdict = ("step", STRONGER) if grace else removal_effect(statement)
    differ.add(
        verdict,
        kind,
        kind,
        statement,
        caveat=_EARLIER_CHECK_CAVEAT if grace else stricter_edit_caveats.more_faults,
    )


def report_added(differ: Differ, statement: m.Statement, *, grace: bool) -> None:
    kind, verdict = ("step", STRONGER) if grace else removal_effect(statement)
    caveat = stricter_edit_caveats.of_statements(statement)
    differ.add(verdict.mirrored, kind, kind, None, statement, caveat=caveat)


def removal_effect(statement: m.Statement) -> tuple[str, Verdict]:
    """Return the kind and the verdict of removing a statement."""
    if isinstance(statement, m.Run | m.Over):
        return ("load", WEAKER)
    if isinstance(statement, _CHECKS):
        return ("expectation", WEAKER)
    if fault_comparison.injects_fault(statement):
        return ("fault", WEAKER)
    if any(isinstance(each, _CHECKS) for each in m.walk(statement)):
        return ("expectation", WEAKER)
    if any(isinstance(each, m.Heal | m.FaultInjection) for each in m.walk(statement)):
        return ("fault", STRONGER)
    return ("step", NEUTRAL if isinstance(statement, m.Mark) else DIFFERENT)
