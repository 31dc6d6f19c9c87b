"""Comparison of the old and new version of one scenario statement, which classifies the edit as
weaker, stronger or different.
"""

from collections.abc import Callable
from typing import Any

from planc import model as m
from planc.tools.diff.change import (
    DIFFERENT,
    NEUTRAL,
    STRONGER,
    WEAKER,
    Verdict,
    by_set,
    by_size,
    combine_verdicts,
)
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import stricter_edit_caveats, strictness
from planc.tools.diff.declarations import declaration_comparison
from planc.tools.diff.normalization.canonical_form import Form
from planc.tools.diff.normalization.side_effects import injects_fault
from planc.tools.diff.normalization.statement_pairing import pair
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc.tools.diff.statements import (
    call_comparison,
    control_flow_comparison,
    expectation_comparison,
    fault_comparison,
)
from planc.tools.diff.statements.block_comparison import compare_blocks
from planc.tools.diff.statements.known_bug_comparison import compare_known_bugs
from planc.tools.diff.statements.overlap_comparison import compare_overlaps


def compare_statements(differ: Differ, old: m.Statement, new: m.Statement, scope: Scope) -> None:
    """Compare two paired statements. Any difference results in at least one change."""
    with differ.completed("step", "the step", old, new, scope):
        _compare_by_rules(differ, old, new, scope)


def _compare_by_rules(differ: Differ, old: m.Statement, new: m.Statement, scope: Scope) -> None:
    before = len(differ.found)
    compare = _COMPARATORS.get(type(new))
    if compare is not None and compare is _COMPARATORS.get(type(old)):
        compare(differ, old, new, scope)
    elif injects_fault(old):
        fault_comparison.compare_injected_kinds(differ, old, new, scope)
    elif not isinstance(new, m.Play):
        differ.different("step", "the step", old, new, scope)
    declared = [getattr(each, "invariant", False) for each in (old, new)]
    if declared[0] != declared[1]:
        texts = ["declared" if each else "not declared" for each in declared]
        verdict, subject = by_size(declared[0], declared[1], STRONGER), "the invariant for hunts"
        differ.add(verdict, "expectation", subject, old, new, texts=(texts[0], texts[1]))
    if isinstance(old, m.Markable) and isinstance(new, m.Markable):
        compare_known_bugs(differ, old, new)
    nested = compare is not None and any(name in new.__dict__ for name in ("body", "choices"))
    if len(differ.found) == before and not nested and not differ.same(old, new, scope):
        differ.add(DIFFERENT, "step", "the step", old, new, scope)


def compare_runs(differ: Differ, old: m.Run, new: m.Run, scope: Scope) -> None:
    loads = [[side.identity(each.key) for each in part.workloads]
             for side, part in ((differ.old, old), (differ.new, new))]  # fmt: skip
    lines = (old.span, new.span)
    verdict = by_set(loads[0], loads[1], STRONGER)
    caveat: stricter_edit_caveats.Caveat = stricter_edit_caveats.heavier_load
    if verdict is DIFFERENT and len(old.workloads) == len(new.workloads) == 1:
        verdict, caveat = compare_replacement(differ, old.workloads[0], new.workloads[0])
    shown = [", ".join(each.name for each in part.workloads) for part in (old, new)]
    differ.add(verdict, "load", "the load", texts=(shown[0], shown[1]), lines=lines, caveat=caveat)
    has_suite = any(isinstance(differ.old.declarations.get(e.key), m.Suite) for e in old.workloads)
    if has_suite and (old.duration is None) != (new.duration is None):
        # With a duration, the failures of a test command under faults no longer count.
        verdict = WEAKER if old.duration is None else DIFFERENT
        differ.add(verdict, "expectation", "the run of the test command", old, new, scope)
    elif old.until is not None and new.until is not None:
        verdict = strictness.compare_amounts(
            *differ.forms(old.duration, new.duration, scope), WEAKER
        )
        differ.add(verdict, "window", "the deadline", old.duration, new.duration,
                   scope, lines=lines)  # fmt: skip
        expectation_comparison.compare_condition(
            differ,
            old.until,
            new.until,
            scope,
            caveat=stricter_edit_caveats.longer_load,
            is_check=False,
        )
    elif old.until is not new.until:
        # A run with `until` may end before its faults and load have had any effect.
        differ.add(
            WEAKER if new.until else STRONGER,
            "duration",
            "the end condition of the run",
            old,
            new,
            scope,
            caveat=stricter_edit_caveats.always("its condition is no longer required"),
        )
    else:
        _compare_amount(
            differ,
            "duration",
            "the run",
            old.duration,
            new.duration,
            scope,
            lines,
            stricter_edit_caveats.longer_load,
        )
    compare_run_rates(differ, old, new, scope)
    _compare_timelines(differ, old, new, scope)


def compare_run_rates(differ: Differ, old: m.Run, new: m.Run, scope: Scope) -> None:
    """Compare the rates of two runs. A run's own rate overrides those of its workloads."""
    lines = (old.span, new.span)
    if (old.rate is None) == (new.rate is None):
        _compare_amount(
            differ,
            "load",
            "the rate",
            old.rate,
            new.rate,
            scope,
            lines,
            stricter_edit_caveats.heavier_load,
        )
        return
    rates = [_rates(side, part) for side, part in ((differ.old, old), (differ.new, new))]
    paired = [(a, b) for a, b in zip(*rates, strict=False)]
    steps = [declaration_comparison.compare_rates(differ, a, b, scope) for a, b in paired]
    texts = [", ".join(dict.fromkeys(side.text(each.span).removeprefix("rate ").strip() if each
                                     else "closed loop" for each in side_rates))
             for side, side_rates in ((differ.old, rates[0]), (differ.new, rates[1]))]  # fmt: skip
    differ.add(
        combine_verdicts(each or NEUTRAL for each in steps),
        "load",
        "the rate",
        old,
        new,
        scope,
        texts=(texts[0], texts[1]),
        lines=lines,
        caveat=stricter_edit_caveats.heavier_load,
    )


def _rates(side: Revision, run: m.Run) -> list[m.Rate | None]:
    """Return the effective rate of each workload of a run."""
    if run.rate is not None:
        return [m.Rate(span=run.rate.span, start=run.rate)] * len(run.workloads)
    declared = [side.declarations.get(each.key) for each in run.workloads]
    return [each.rate if isinstance(each, m.Workload) else None for each in declared]


def compare_replacement(
    differ: Differ, old: m.Reference, new: m.Reference
) -> tuple[Verdict, stricter_edit_caveats.Caveat]:
    """Return the verdict and the caveat of replacing one declaration with another."""
    one, other = differ.old.declarations.get(old.key), differ.new.declarations.get(new.key)
    if one is None or other is None:
        return DIFFERENT, stricter_edit_caveats.either()
    nested_diff = differ.part()
    declaration_comparison.compare(nested_diff, one, other)
    return nested_diff.verdict, nested_diff.caveat


def _compare_amount(
    differ: Differ,
    kind: str,
    subject: str,
    old: m.Expression | None,
    new: m.Expression | None,
    scope: Scope,
    lines: tuple[Any, Any],
    caveat: stricter_edit_caveats.Caveat | None = None,
) -> None:
    """Compare two durations or amounts for which an increase is stronger."""
    before, after = differ.forms(old, new, scope)
    verdict = strictness.compare_amounts(before, after, STRONGER)
    differ.add(verdict, kind, subject, old, new, scope, lines=lines, caveat=caveat)


def compare_over(differ: Differ, old: m.Over, new: m.Over, scope: Scope) -> None:
    lines, later = (old.span, new.span), stricter_edit_caveats.longer_step(new)
    _compare_amount(
        differ, "duration", "the timeline", old.duration, new.duration, scope, lines, later
    )
    _compare_timelines(differ, old, new, scope)


def _compare_timelines(
    differ: Differ, old: m.Run | m.Over, new: m.Run | m.Over, scope: Scope
) -> None:
    differ.lengths = differ.forms(old.duration, new.duration, scope)
    compare_blocks(differ, old.body, new.body, scope, is_concurrent=True)


def compare_at(differ: Differ, old: m.At, new: m.At, scope: Scope) -> None:
    if not differ.same(old.when, new.when, scope):
        starts = differ.forms(old.when, new.when, scope)
        active_for = [fault_comparison.longest(canon, each.body, env) for canon, each, env in (
            (differ.old_canon, old, scope.old), (differ.new_canon, new, scope.new))]  # fmt: skip
        before, after = map(_effective_duration, starts, active_for, differ.lengths, strict=False)
        # A fault that is moved towards the end of its block is cut short by that end.
        same_lengths = active_for[0] == active_for[1] and differ.lengths[0] == differ.lengths[1]
        verdict = (same_lengths and by_size(before, after, STRONGER)) or DIFFERENT
        differ.add(verdict, "fault-rhythm", "the start time", old.when, new.when, scope,
                   lines=(old.span, new.span),
                   caveat=stricter_edit_caveats.always(
                       "less has happened before the fault"))  # fmt: skip
    compare_blocks(differ, old.body, new.body, scope)


def _effective_duration(when: Form, active_for: float, length: Form) -> float:
    """Return how long a fault lasts before its block ends, as far as the plan specifies it."""
    start, end = strictness.numbers(when), strictness.numbers(length)
    return min(active_for, end[0] - start[0]) if start and end else active_for


def compare_steps(
    differ: Differ, old: m.Invoke | m.Bind, new: m.Invoke | m.Bind, scope: Scope
) -> None:
    if old.call is None or new.call is None:
        return
    before, after = (each.poll if isinstance(each, m.Bind) else None for each in (old, new))
    if before and after:
        compare_deadlines(differ, before, after, scope)
        return
    if before or after:
        differ.add(WEAKER if before else DIFFERENT, "condition", "the `until`", old, new, scope)
    if type(old) is not type(new):
        # A call whose result is assigned to a name may have any outcome.
        verdict = WEAKER if isinstance(new, m.Bind) else STRONGER
        differ.add(verdict, "step", "whether the call must succeed", old, new, scope)
    call_comparison.compare_calls(differ, old.call, new.call, scope)


def compare_repeat_times(
    differ: Differ, old: m.RepeatTimes, new: m.RepeatTimes, scope: Scope
) -> None:
    control_flow_comparison.compare_concurrency(differ, old, new)
    _compare_amount(
        differ,
        "fault-rhythm",
        "the number of repetitions",
        old.times,
        new.times,
        scope,
        (old.span, new.span),
        stricter_edit_caveats.of_statements(new.body, new),
    )
    compare_blocks(differ, old.body, new.body, scope)


def compare_repeat_every(
    differ: Differ, old: m.RepeatEvery, new: m.RepeatEvery, scope: Scope
) -> None:
    verdict = strictness.compare_amounts(*differ.forms(old.every, new.every, scope), WEAKER)
    differ.add(
        verdict,
        "fault-rhythm",
        "the interval",
        old.every,
        new.every,
        scope,
        lines=(old.span, new.span),
        caveat=stricter_edit_caveats.of_statements(new.body, new),
    )
    compare_blocks(differ, old.body, new.body, scope)


def compare_picks(differ: Differ, old: m.Pick, new: m.Pick, scope: Scope) -> None:
    if not differ.same(old.count, new.count, scope):
        _compare_amount(differ, "fault-rhythm", "the number of picks", old.count, new.count, scope,
                 (old.span, new.span), stricter_edit_caveats.of_statements(new, new))  # fmt: skip
    forms = ([differ.old_canon.block(each.body, scope.old) for each in old.choices],
             [differ.new_canon.block(each.body, scope.new) for each in new.choices])  # fmt: skip
    pairs = pair(*forms, ([0] * len(forms[0]), [0] * len(forms[1])))
    for i, j in [*pairs.same, *pairs.changed]:
        weights = (old.choices[i].weight, new.choices[j].weight)
        if not differ.same(*weights, scope):
            lines = (old.choices[i].span, new.choices[j].span)
            # A higher weight for an empty choice makes the faults less likely.
            is_empty = not old.choices[i].body and not new.choices[j].body
            verdict = (
                strictness.compare_amounts(*differ.forms(*weights, scope), WEAKER)
                if is_empty
                else DIFFERENT
            )
            differ.add(verdict, "fault-rhythm", "the weight", *weights, scope, lines=lines,
                       caveat=stricter_edit_caveats.more_faults)  # fmt: skip
    for i, j in pairs.changed:
        compare_blocks(differ, old.choices[i].body, new.choices[j].body, scope)
    for i in pairs.removed:
        _report_choice(differ, old.choices[i], None)
    for j in pairs.added:
        _report_choice(differ, None, new.choices[j])


def _report_choice(
    differ: Differ, old: m.WeightedChoice | None, new: m.WeightedChoice | None
) -> None:
    """Report a removed or added choice. Removing an empty choice makes the others more likely."""
    choice = old or new
    is_empty = choice is not None and not choice.body
    verdict = WEAKER if injects_fault(choice) else STRONGER if is_empty else DIFFERENT
    caveat = (
        stricter_edit_caveats.more_faults
        if is_empty
        else stricter_edit_caveats.always("the others are chosen less often")
    )
    differ.add(verdict if old else verdict.mirrored, "fault", "one of the choices", old, new,
               caveat=caveat)  # fmt: skip


def compare_clean_ups(
    differ: Differ, old: m.AfterScenario, new: m.AfterScenario, scope: Scope
) -> None:
    compare_blocks(differ, old.body, new.body, scope)


def compare_together(differ: Differ, old: m.Together, new: m.Together, scope: Scope) -> None:
    compare_blocks(differ, old.body, new.body, scope, is_concurrent=True, is_together=True)


def compare_within(differ: Differ, old: m.Within, new: m.Within, scope: Scope) -> None:
    _compare_deadline(differ, old, new, scope)
    compare_blocks(differ, old.body, new.body, scope)


def _compare_deadline(
    differ: Differ,
    old: m.Eventually | m.WaitUntil | m.Within,
    new: m.Eventually | m.WaitUntil | m.Within,
    scope: Scope,
) -> None:
    verdict = strictness.compare_amounts(*differ.forms(old.within, new.within, scope), WEAKER)
    differ.add(verdict, "window", "the deadline", old.within, new.within, scope,
               lines=(old.span, new.span))  # fmt: skip


def compare_deadlines(
    differ: Differ,
    old: m.Eventually | m.WaitUntil,
    new: m.Eventually | m.WaitUntil,
    scope: Scope,
) -> None:
    _compare_deadline(differ, old, new, scope)
    # A stricter condition is met later.
    expectation_comparison.compare_condition(
        differ,
        old.condition,
        new.condition,
        scope,
        caveat=stricter_edit_caveats.longer_step(new),
        is_check=isinstance(new, m.Eventually),
    )


def compare_stays(differ: Differ, old: m.Stays, new: m.Stays, scope: Scope) -> None:
    _compare_amount(
        differ,
        "window",
        "the time for which it must hold",
        old.duration,
        new.duration,
        scope,
        (old.span, new.span),
        stricter_edit_caveats.longer_step(new),
    )
    expectation_comparison.compare_condition(differ, old.condition, new.condition, scope)


def compare_invariants(
    differ: Differ, old: m.Always | m.Never, new: m.Always | m.Never, scope: Scope
) -> None:
    """Compare two invariants. `never X` is equivalent to `always not X`."""
    never = (isinstance(old, m.Never), isinstance(new, m.Never))
    expectation_comparison.compare_condition(
        differ, old.condition, new.condition, scope, never=never
    )


def compare_expect(differ: Differ, old: m.Expect, new: m.Expect, scope: Scope) -> None:
    expectation_comparison.compare_expectations(differ, old.expectation, new.expectation, scope)


def compare_explore(differ: Differ, old: m.Explore, new: m.Explore, scope: Scope) -> None:
    _compare_amount(
        differ,
        "load",
        "the number of steps",
        old.steps,
        new.steps,
        scope,
        (old.span, new.span),
        stricter_edit_caveats.longer_step(new),
    )


_COMPARATORS: dict[type[m.Statement], Callable[[Differ, Any, Any, Scope], None]] = {
    m.Run: compare_runs,
    m.Over: compare_over,
    m.At: compare_at,
    m.RepeatTimes: compare_repeat_times,
    m.RepeatEvery: compare_repeat_every,
    m.RepeatUntil: control_flow_comparison.compare_repeat_until,
    m.Pick: compare_picks,
    m.For: control_flow_comparison.compare_loops,
    m.When: control_flow_comparison.compare_conditionals,
    m.Invoke: compare_steps,
    m.Bind: compare_steps,
    m.Together: compare_together,
    m.Within: compare_within,
    m.AfterScenario: compare_clean_ups,
    m.Eventually: compare_deadlines,
    m.WaitUntil: compare_deadlines,
    m.Stays: compare_stays,
    m.Always: compare_invariants,
    m.Never: compare_invariants,
    m.Expect: compare_expect,
    m.Explore: compare_explore,
    m.ExploreTogether: compare_overlaps,
    m.FaultInjection: fault_comparison.compare_faults,
    m.FaultUse: fault_comparison.compare_fault_uses,
}
