"""Comparison of two versions of a flow, step by step."""

from itertools import zip_longest
from typing import NamedTuple

from planc import model as m
from planc.tools.diff.change import DIFFERENT, NEUTRAL, STRONGER, WEAKER, Verdict
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import stricter_edit_caveats, strictness
from planc.tools.diff.conditions.boundary_values import UNKNOWN, constant_of
from planc.tools.diff.conditions.condition_comparison import compare_conditions, subjects
from planc.tools.diff.normalization import statement_pairing
from planc.tools.diff.normalization.canonical_form import Form, contains, flat
from planc.tools.diff.statements.block_comparison import removal_effect
from planc.tools.diff.statements.block_deadlines import without_own_deadlines
from planc.tools.diff.statements.expanded_form import expand_alike
from planc.tools.diff.statements.known_bug_comparison import compare_known_bugs
from planc.tools.diff.statements.local_names import Body

_STATUS = {("name", "code"), ("name", "status")}
_FEWER_CHECKED = stricter_edit_caveats.always("a flow that stops early skips its later `expect`")


class _Step(NamedTuple):
    """The parts of a statement that are ranked separately."""

    call: m.FlowCall | None = None
    check: m.Expression | m.Expectation | None = None
    until: m.Expression | None = None
    within: m.Expression | None = None
    duration: m.Expression | None = None
    """For how long the check must hold."""
    rest: object = None
    """What can only be the same or different."""
    bodies: tuple[Body, ...] = ()


def _parts(step: m.Statement) -> _Step:
    match step:
        case m.Bind(poll=m.WaitUntil() as wait):
            polled = _parts(wait)
            return polled._replace(rest=(step.name, polled.rest))
        case m.Bind(call=m.FlowCall() as call):
            return _Step(call, rest=(step.name, None))
        case m.Invoke(call=m.FlowCall() as call):
            return _Step(call)
        case m.WaitUntil(condition=m.CallOutcome(call=m.FlowCall() as call) as poll):
            return _Step(call, until=poll.has, within=step.within, rest=poll.interval)
        case m.Expect(expectation=m.ExpectCondition(condition=condition)):
            return _checking(condition)
        case m.Expect():
            return _Step(check=step.expectation)
        case m.Eventually():
            return _checking(step.condition)._replace(within=step.within)
        case m.Stays():
            return _checking(step.condition)._replace(duration=step.duration)
        case m.When():
            return _Step(rest=step.condition, bodies=(step.body, step.otherwise))
        case m.For():
            return _Step(rest=(step.name, step.values), bodies=(step.body,))
        case m.RepeatTimes():
            return _Step(rest=step.times, bodies=(step.body,))
        case m.RepeatUntil():
            return _Step(within=step.within, rest=step.condition, bodies=(step.body,))
        case m.Within():
            return _Step(within=step.within, bodies=(step.body,))
        case m.Pick():
            weights = tuple(each.weight for each in step.choices)
            return _Step(rest=(step.count, weights), bodies=tuple(e.body for e in step.choices))
    return _Step(rest=_with_name(step))


def _checking(condition: m.Condition) -> _Step:
    if not isinstance(condition, m.CallOutcome):
        return _Step(check=condition)
    assert isinstance(condition.call, m.FlowCall)
    ending = condition.form if condition.form in ("fails", "late") else None
    return _Step(condition.call, condition.has, rest=ending)


def _with_name(step: m.Statement) -> tuple[m.Statement, str]:
    """The canonical form of a `let` lacks its name."""
    return step, step.name if isinstance(step, m.Bind) else ""


def compare_flows(differ: Differ, old: m.Flow, new: m.Flow, name: str) -> None:
    """Add a change for each step that differs. `name` describes the flow."""
    if differ.same(old, new, Scope()):
        return
    if not differ.same(old.changed(steps=()), new.changed(steps=()), Scope()):
        differ.add(DIFFERENT, "client", name, old, new)
    if expand_alike(differ, old.steps, new.steps, Scope(), is_concurrent=False):
        differ.add(NEUTRAL, "client", f"the spelling of {name}", old, new)
    else:
        _compare_bodies(differ, old.steps, new.steps, name, (old, new))


def _compare_bodies(
    differ: Differ, old: Body, new: Body, name: str, owners: tuple[m.Item, m.Item]
) -> None:
    old, new = without_own_deadlines(differ, old, new, Scope())
    before, after = differ.forms(tuple(map(_with_name, old)), tuple(map(_with_name, new)), Scope())
    kinds = [_kind(each) for each in old], [_kind(each) for each in new]
    pairs = statement_pairing.pair(before, after, kinds, least=0.0)
    for i, j in pairs.changed:
        with differ.completed("client", f"a step of {name}", old[i], new[j], Scope()):
            _compare_steps(differ, old[i], new[j], name)
    for i in pairs.removed:
        differ.add(_without(old[i]), "client", f"a step of {name}", old[i], None,
                   caveat=_FEWER_CHECKED)  # fmt: skip
    for step in (new[j] for j in pairs.added):
        caveat = None if isinstance(step, m.Expect) and not _parts(step).call else _FEWER_CHECKED
        differ.add(
            _without(step).mirrored, "client", f"a step of {name}", None, step, caveat=caveat
        )
    if statement_pairing.find_inversions([*pairs.same, *pairs.changed], lambda *_: False):
        differ.add(DIFFERENT, "order", f"the order of the steps of {name}", *owners)


def _kind(step: m.Statement) -> object:
    call = _parts(step).call
    return call.operation if call and not isinstance(step, m.RepeatUntil) else type(step)


def _without(step: m.Statement) -> Verdict:
    """Return the verdict on removing a step."""
    return STRONGER if isinstance(step, m.Wait) else removal_effect(step)[1]


def _compare_steps(differ: Differ, old: m.Statement, new: m.Statement, name: str) -> None:
    def add(verdict: Verdict | None, kind: str, what: str) -> None:
        differ.add(verdict, kind, f"{what} of {name}", old, new, caveat=_FEWER_CHECKED)

    if isinstance(old, m.Wait) and isinstance(new, m.Wait):
        add(_compare_times(differ, old.duration, new.duration, WEAKER), "client", "a pause")
        return
    one, other = _parts(old), _parts(new)
    before, after = differ.forms(one.check, other.check, Scope())
    if before and after:
        waits_longer = _FEWER_CHECKED if other.within else None
        differ.add(_compare_checks(before, after), "condition", f"an `expect` of {name}", old, new,
                   caveat=waits_longer)  # fmt: skip
    elif before or after:
        add(WEAKER if before else STRONGER, "condition", "an `expect`")
    if isinstance(old, m.Markable) and isinstance(new, m.Markable):
        compare_known_bugs(differ, old, new)
    until = differ.forms(one.until, other.until, Scope())
    add(_compare_untils(*until), "condition", "an `until`")
    if (one.within and other.within) or (before and after):
        add(_compare_times(differ, one.within, other.within, WEAKER), "window", "a deadline")
    add(_compare_times(differ, one.duration, other.duration, STRONGER), "window", "a duration")
    fixed = ((each.call, each.rest) for each in (one, other))
    if not differ.same(next(fixed), next(fixed), Scope()):
        what = "a block" if one.bodies else "a step"
        differ.add(DIFFERENT, "client", f"{what} of {name}", old, new)
    for bodies in zip_longest(one.bodies, other.bodies, fillvalue=()):
        _compare_bodies(differ, *bodies, name, (old, new))


def _compare_times(
    differ: Differ, old: m.Expression | None, new: m.Expression | None, longer: Verdict
) -> Verdict | None:
    """Compare two durations. A line that states none takes no time."""
    if old and new:
        return strictness.compare_amounts(*differ.forms(old, new, Scope()), longer)
    return longer if new else longer.mirrored if old else None


def _compare_untils(old: Form, new: Form) -> Verdict | None:
    if old and new:
        return _compare_checks(old, new)
    return _without_until(old) if old else _without_until(new).mirrored if new else None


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
