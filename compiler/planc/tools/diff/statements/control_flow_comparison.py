"""Comparison of two versions of a `for` or `when` statement by the values and cases for which it
executes.
"""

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
from planc.tools.diff.conditions import (
    condition_comparison,
    schema_comparison,
    stricter_edit_caveats,
    strictness,
)
from planc.tools.diff.conditions.boundary_values import RandomRange, constant_of, items
from planc.tools.diff.normalization.canonical_form import Form
from planc.tools.diff.statements.block_comparison import compare_blocks, removal_effect


def compare_concurrency(
    differ: Differ, old: m.For | m.RepeatTimes, new: m.For | m.RepeatTimes
) -> None:
    """Compare whether the rounds start at once. Rounds in order cannot race with each other."""
    before, after = ("at once" if each.together else "in order" for each in (old, new))
    differ.add(
        by_size(old.together, new.together, STRONGER),
        "order",
        "the start of the rounds",
        old,
        new,
        texts=(before, after),
        caveat=stricter_edit_caveats.always("a round no longer follows the end of another"),
    )


def compare_loops(differ: Differ, old: m.For, new: m.For, scope: Scope) -> None:
    compare_concurrency(differ, old, new)
    if old.largest != new.largest:
        # A search passes if one value holds, and a plain loop only if all do.
        verdict = WEAKER if new.largest else STRONGER
        differ.add(verdict, "step", "the search for the largest value", old, new, scope,
                   caveat=stricter_edit_caveats.of_statements(new.body, new))  # fmt: skip
    if old.generated and new.generated and old.generated.form == new.generated.form:
        counts = (old.generated.count, new.generated.count)
        differ.add(
            strictness.compare_amounts(*differ.forms(*counts, scope), STRONGER),
            "step",
            "the number of generated values",
            *counts,
            scope,
            lines=(old.span, new.span),
            caveat=stricter_edit_caveats.of_statements(new.body, new),
        )
    elif old.generated or new.generated:
        differ.add(DIFFERENT, "step", "the generated values", old, new, scope)
    _compare_loop_values(differ, old, new, scope)
    name = differ.new_local()
    compare_blocks(differ, old.body, new.body, scope.inner({old.name: name}, {new.name: name}))


def _compare_loop_values(differ: Differ, old: m.For, new: m.For, scope: Scope) -> None:
    before, after = differ.forms(old.values, new.values, scope)
    if before == after:
        return
    caveat = stricter_edit_caveats.of_statements(new.body, new)
    if not (new.together or _only_appends(before, after)):
        caveat = stricter_edit_caveats.either(caveat, stricter_edit_caveats.longer_round(new))
    forms = {each.generated.form if each.generated else None for each in (old, new)}
    if forms in ({"like"}, {"unlike"}):
        # A more permissive schema has more valid values and fewer invalid ones.
        wider = (
            schema_comparison.compare_schemas(constant_of(before), constant_of(after)) or NEUTRAL
        )
        verdict = wider.mirrored if forms == {"like"} else wider
        caveat = stricter_edit_caveats.always("the same number of values covers more cases")
    elif forms != {None} or not (_affects_verdict(old.body) and _affects_verdict(new.body)):
        verdict = DIFFERENT
    elif old.largest and new.largest:
        verdict = _compare_searches(constant_of(before), constant_of(after))
        caveat = stricter_edit_caveats.always("the search tries other values")
    else:
        verdict = _compare_iterables(differ, before, after)
        if verdict is DIFFERENT and before[0] == after[0] == "ListOf":
            verdict = _compare_replaced_values(
                differ, old, new, (items(before), items(after)), scope
            )
            caveat = stricter_edit_caveats.always(
                "the block no longer runs with the previous value"
            )
    differ.add(
        verdict, "step", "the values of the loop", old.values, new.values, scope, caveat=caveat
    )


def _only_appends(old: Form, new: Form) -> bool:
    """Return whether the previous rounds of a loop still come first."""
    if old[0] == new[0] == "ListOf":
        return items(new)[: len(items(old))] == items(old)
    before, after = strictness.counted(old), strictness.counted(new)
    return bool(before and after and before.start == after.start)


def _affects_verdict(body: tuple[m.Statement, ...]) -> bool:
    """Return whether a block checks, injects or calls something."""
    called = any(isinstance(each, m.Invoke) for each in m.walk(body))
    return called or any(removal_effect(each)[1] is WEAKER for each in body)


def _compare_iterables(differ: Differ, old: Form, new: Form) -> Verdict:
    if old[0] == new[0] == "ListOf":
        verdict = by_set(items(old), items(new), STRONGER)
        return verdict or by_size(len(items(old)), len(items(new)), STRONGER) or DIFFERENT
    if (before := strictness.counted(old)) and (after := strictness.counted(new)):
        ends = by_size(before[0], after[0], WEAKER), by_size(before[-1], after[-1], STRONGER)
        return combine_verdicts(filter(None, ends))
    return strictness.compare_node_sets(old, new, differ.sizes) or DIFFERENT


def _compare_replaced_values(
    differ: Differ, old: m.For, new: m.For, values: tuple[tuple[Form, ...], ...], scope: Scope
) -> Verdict:
    """Compare two lists of equal length by the effect of each value on the block."""
    if len(values[0]) != len(values[1]):
        return DIFFERENT
    changed = [(a, b) for a, b in zip(*values, strict=True) if a != b]
    bound = [scope.inner({old.name: a}, {new.name: b}) for a, b in changed]
    name = differ.new_local()
    return by_values(
        differ, old.body, new.body, scope.inner({old.name: name}, {new.name: name}), bound
    )


def by_values(
    differ: Differ,
    old: tuple[m.Statement, ...],
    new: tuple[m.Statement, ...],
    shared: Scope,
    bound: list[Scope],
) -> Verdict:
    """Compare different values for a block's variables by substituting them into the block.

    `shared` binds the variables identically in both revisions. If the block itself changed, the
    result is *different*.
    """
    same_body = differ.old_canon.block(old, shared.old) == differ.new_canon.block(new, shared.new)
    trial = differ.part()
    if same_body and len(bound) <= _MAX_VALUES:
        for scope in bound:
            compare_blocks(trial, old, new, scope)
    return DIFFERENT if trial.verdict is NEUTRAL else trial.verdict


_MAX_VALUES = 100


def _compare_searches(old: object, new: object) -> Verdict:
    """Compare two searches. A search passes if its smallest value holds, and also tries larger
    ones.
    """
    ends = []
    for values in (old, new):
        listed = [values.low, values.high] if isinstance(values, RandomRange) else values
        if not isinstance(listed, list) or {type(each) for each in listed} - {int, float}:
            return DIFFERENT
        ends.append((min(listed, default=0), max(listed, default=0)))
    smallest, largest = (by_size(a, b, STRONGER) for a, b in zip(*ends, strict=True))
    return smallest or largest or DIFFERENT


def compare_repeat_until(
    differ: Differ, old: m.RepeatUntil, new: m.RepeatUntil, scope: Scope
) -> None:
    verdict = strictness.compare_amounts(*differ.forms(old.within, new.within, scope), WEAKER)
    lines = (old.span, new.span)
    differ.add(verdict, "window", "the deadline", old.within, new.within, scope, lines=lines)
    conditions = (old.condition, new.condition)
    verdict = condition_comparison.compare_conditions(
        *differ.forms(*conditions, scope), differ.columns
    )
    caveat = stricter_edit_caveats.always("more rounds leave another state behind")
    differ.add(verdict, "condition", "the end of the loop", *conditions, scope, caveat=caveat)
    compare_blocks(differ, old.body, new.body, scope)


def compare_conditionals(differ: Differ, old: m.When, new: m.When, scope: Scope) -> None:
    wider = condition_comparison.compare_conditions(
        *differ.forms(old.condition, new.condition, scope), differ.columns
    )
    if wider is not None:
        then, otherwise = (
            any(_affects_verdict(getattr(each, branch)) for each in (old, new))
            for branch in ("body", "otherwise")
        )
        # A condition that holds less often executes its block less often.
        verdict = DIFFERENT if then == otherwise else wider.mirrored if then else wider
        differ.add(
            verdict,
            "condition",
            "the condition of `when`",
            old.condition,
            new.condition,
            scope,
            caveat=stricter_edit_caveats.of_statements((*new.body, *new.otherwise), new),
        )
    compare_blocks(differ, old.body, new.body, scope)
    compare_blocks(differ, old.otherwise, new.otherwise, scope)
