"""Comparison of two versions of a flow, step by step."""

from __future__ import annotations

from planc import model as m
from planc.tools.diff import statement_pairing, stricter_edit_caveats
from planc.tools.diff.boundary_values import UNKNOWN, constant_of
from planc.tools.diff.canonical_form import Form, contains, flat
from planc.tools.diff.change import DIFFERENT, STRONGER, WEAKER, Verdict, by_size
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.condition_comparison import compare_conditions, subjects
from planc.tools.diff.known_bug_comparison import compare_known_bugs

_STATUS = {("name", "code"), ("name", "status")}
_FEWER_CHECKED = stricter_edit_caveats.always("a flow that stops early skips its later `expect`")


def compare_flows(differ: Differ, old: m.Flow, new: m.Flow, name: str) -> None:
    """Add a change for each step that differs. `name` describes the flow."""
    if not differ.same(old, new, Scope()):
        _compare_bodies(differ, old.steps, new.steps, name, (old, new))


def _compare_bodies(
    differ: Differ,
    old: tuple[m.FlowStep, ...],
    new: tuple[m.FlowStep, ...],
    name: str,
    owners: tuple[m.Item, m.Item],
) -> None:
    before, after = differ.forms(old, new, Scope())
    kinds = [_kind(each) for each in old], [_kind(each) for each in new]
    pairs = statement_pairing.pair(before, after, kinds, least=0.0)
    for i, j in pairs.changed:
        _compare_steps(differ, old[i], new[j], name)
    for i in pairs.removed:
        differ.add(_without(old[i]), "client", f"a step of {name}", old[i], None,
                   caveat=_FEWER_CHECKED)  # fmt: skip
    for step in (new[j] for j in pairs.added):
        caveat = None if isinstance(step, m.FlowExpect) else _FEWER_CHECKED
        differ.add(
            _without(step).mirrored, "client", f"a step of {name}", None, step, caveat=caveat
        )
    if statement_pairing.find_inversions([*pairs.same, *pairs.changed], lambda _: False):
        differ.add(DIFFERENT, "order", f"the order of the steps of {name}", *owners)


def _kind(step: m.FlowStep) -> object:
    return step.operation if isinstance(step, m.FlowCall) else type(step)


def _without(step: m.FlowStep) -> Verdict:
    """Return the verdict on removing a step."""
    if isinstance(step, m.FlowWait):
        return STRONGER
    return WEAKER if any(map(_is_check, m.walk(step))) else DIFFERENT


def _is_check(part: m.Part) -> bool:
    is_poll = isinstance(part, m.FlowCall) and part.until is not None
    return is_poll or isinstance(part, m.FlowExpect | m.FlowRepeatUntil)


def _compare_steps(differ: Differ, old: m.FlowStep, new: m.FlowStep, name: str) -> None:
    match old, new:
        case m.FlowExpect(), m.FlowExpect():
            verdict = _compare_checks(*differ.forms(old.condition, new.condition, Scope()))
            differ.add(verdict, "condition", f"an `expect` of {name}", old, new)
            compare_known_bugs(differ, old, new)
        case m.FlowWait(), m.FlowWait():
            verdict = by_size(old.seconds, new.seconds, WEAKER)
            differ.add(verdict, "client", f"a pause of {name}", old, new, caveat=_FEWER_CHECKED)
        case m.FlowCall(), m.FlowCall():
            _compare_calls(differ, old, new, name)
        case _ if isinstance(old, m.FlowBlock) and isinstance(new, m.FlowBlock):
            _compare_blocks(differ, old, new, name)
        case _:
            differ.add(DIFFERENT, "client", f"a step of {name}", old, new)


def _compare_blocks(differ: Differ, old: m.FlowBlock, new: m.FlowBlock, name: str) -> None:
    if not differ.same(_head(old), _head(new), Scope()):
        differ.add(DIFFERENT, "client", f"a block of {name}", old, new)
    _compare_bodies(differ, old.body, new.body, name, (old, new))
    match old, new:
        case m.FlowWhen(), m.FlowWhen():
            _compare_bodies(differ, old.otherwise, new.otherwise, name, (old, new))
        case m.FlowRepeatUntil(), m.FlowRepeatUntil():
            longer = by_size(old.within, new.within, WEAKER)
            differ.add(longer, "window", f"a deadline of {name}", old, new, caveat=_FEWER_CHECKED)


def _head(block: m.FlowBlock) -> object:
    """Return what decides how often a block runs."""
    if isinstance(block, m.FlowFor):
        return block.name, block.values
    return block.times if isinstance(block, m.FlowRepeat) else block.condition


def _compare_calls(differ: Differ, old: m.FlowCall, new: m.FlowCall, name: str) -> None:
    before, after = differ.forms(old.until, new.until, Scope())
    if before is None or after is None:
        verdict = None if before == after else _without_until(before or after)
        verdict = verdict and (verdict if after is None else verdict.mirrored)
    else:
        verdict = _compare_checks(before, after)
        longer = by_size(old.within or 0.0, new.within or 0.0, WEAKER)
        differ.add(longer, "window", f"a deadline of {name}", old, new, caveat=_FEWER_CHECKED)
    differ.add(verdict, "condition", f"an `until` of {name}", old, new, caveat=_FEWER_CHECKED)
    every = old.every == new.every or before is None or after is None
    if not every or not differ.same((old.arguments, old.name), (new.arguments, new.name), Scope()):
        differ.add(DIFFERENT, "client", f"a step of {name}", old, new)


def _without_until(condition: Form) -> Verdict:
    """Return the verdict on removing an `until`. One that tests only the status merely retries."""
    return STRONGER if subjects(condition) <= _STATUS else WEAKER


def _compare_checks(old: Form, new: Form) -> Verdict | None:
    verdict = compare_conditions(old, new)
    if verdict is not DIFFERENT:
        return verdict
    if _drops_expected_value(old, new):
        return WEAKER
    return STRONGER if _drops_expected_value(new, old) else DIFFERENT


def _drops_expected_value(old: Form, new: Form) -> bool:
    """Return whether an equality with a computed value became a vaguer test of one of its sides.

    `a == f(b)` does not strictly imply `a != none`, but a wrong value now passes.
    """
    removed = [each for each in flat("and", old) if each not in flat("and", new)]
    added = [each for each in flat("and", new) if each not in flat("and", old)]
    if len(removed) != 1 or removed[0][0] != "==" or not added:
        return False
    sides = removed[0][1:]
    if any(constant_of(side) is not UNKNOWN for side in sides):
        return False
    is_replaced = any(each[0] == "==" and not set(sides).isdisjoint(each[1:]) for each in added)
    return not is_replaced and all(any(contains(each, side) for side in sides) for each in added)
