"""Comparison of two versions of a plan's expectation, which decides whether the assertion became
weaker or stronger.
"""

import re

from planc import model as m
from planc.tools.diff.change import DIFFERENT, STRONGER, WEAKER, Verdict, by_set, combine_verdicts
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import (
    condition_comparison,
    schema_comparison,
    stricter_edit_caveats,
    strictness,
)
from planc.tools.diff.conditions.boundary_values import MEASURED, UNKNOWN, constant_of
from planc.tools.diff.conditions.measure_limits import demands_good_value
from planc.tools.diff.normalization.canonical_form import Form
from planc.tools.diff.statements import call_comparison, cross_service_comparison
from planc_vocabulary.log_searches import log_pattern
from planc_vocabulary.measures import MEASURES

_SESSIONS = ("read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads")
_LEVELS = (
    "read-uncommitted",
    "read-committed",
    "read-atomic",
    "snapshot-isolated",
    "repeatable-read",
    "serializable",
    "session-serializable",
    "strict-serializable",
)
"""The isolation levels as the checkers define them, from weakest to strongest."""
_DURABLE = "no-lost-writes"
_IMPLIES = {
    *((_LEVELS[high], _LEVELS[low]) for high in range(len(_LEVELS)) for low in range(high)),
    *(("strong-snapshot-isolated", each) for each in _LEVELS[:4]),
    ("strict-serializable", "strong-snapshot-isolated"),
    ("watch-complete", "watch-ordered"),
    ("linearizable", "sequential"),
    ("linearizable", _DURABLE),
    *(("linearizable", each) for each in _SESSIONS),
    *(("sequential", each) for each in _SESSIONS),
    ("exactly-once", "at-least-once"),
}
"""Pairs of a property and a property that it implies (Viotti and Vukolic, 2016)."""

_EASIER_WINDOWS = {
    *(("during faults", each) for each in ("outside faults", "before faults", "after heal")),
    ("outside faults", "before faults"),
    ("outside faults", "after heal"),
    *((None, each) for each in ("outside faults", "before faults", "after heal", "between")),
}
"""Pairs of a window and an easier window, which is a calmer or shorter part of the run."""


_DILUTION_CAVEAT = stricter_edit_caveats.always("other operations dilute the previous ones")


def compare_expectations(
    differ: Differ, old: m.Expectation, new: m.Expectation, scope: Scope
) -> None:
    """Compare two expectations of the same form."""
    match old, new:
        case m.ExpectCondition(), m.ExpectCondition():
            compare_condition(differ, old.condition, new.condition, scope)
            compare_windows(differ, old.window, new.window, scope, (old, new))
        case m.ExpectHistory(), m.ExpectHistory():
            compare_history_checks(differ, old, new, scope)
        case m.ExpectMeasure(), m.ExpectMeasure():
            compare_measure_checks(differ, old, new, scope)
        case m.ExpectNoLogLine(), m.ExpectNoLogLine():
            compare_log_checks(differ, old, new, scope)
        case m.ExpectReached(), m.ExpectReached():
            compare_reached_checks(differ, old, new, scope)
        case m.ExpectAppears(), m.ExpectAppears():
            cross_service_comparison.compare_appears(differ, old, new, scope)
        case m.ExpectAgrees(), m.ExpectAgrees():
            cross_service_comparison.compare_agrees(differ, old, new, scope)
        case m.ExpectSchema(), m.ExpectSchema() if differ.same(old.value, new.value, scope):
            pair = map(constant_of, differ.forms(old.json_schema, new.json_schema, scope))
            differ.add(
                schema_comparison.compare_schemas(*pair),
                "expectation",
                "the schema",
                old,
                new,
                scope,
            )
        case _:
            differ.add(DIFFERENT, "expectation", "the expectation", old, new, scope)


def compare_condition(
    differ: Differ,
    old: m.Condition,
    new: m.Condition,
    scope: Scope,
    *,
    never: tuple[bool, bool] = (False, False),
    caveat: stricter_edit_caveats.Caveat | None = None,
    is_check: bool = True,
) -> None:
    """Compare two conditions. `never` states for each one whether it is negated."""
    if isinstance(old, m.CallOutcome) and isinstance(new, m.CallOutcome) and never[0] == never[1]:
        call_comparison.compare_outcomes(differ, old, new, scope, caveat, forbidden=never[0])
        return
    before, after = (
        ("not", form) if each else form
        for form, each in zip(differ.forms(old, new, scope), never, strict=True)
    )
    verdict = condition_comparison.compare_conditions(
        before, after, differ.columns, is_check=is_check
    )
    kind = "condition" if verdict is DIFFERENT else "threshold"
    texts = None
    if never[0] != never[1]:
        keywords = ["never" if each else "always" for each in never]
        texts = (
            f"{keywords[0]} {differ.old.text(old.span)}",
            f"{keywords[1]} {differ.new.text(new.span)}",
        )
    differ.add(verdict, kind, "the condition", old, new, scope, texts=texts, caveat=caveat)


def compare_windows(
    differ: Differ,
    old: m.Window | None,
    new: m.Window | None,
    scope: Scope,
    around: tuple[m.Item, m.Item],
    *,
    averaged: bool = False,
) -> None:
    if differ.same(old, new, scope):
        return
    forms = (old.form if old else None, new.form if new else None)
    # Over the whole run, calm periods compensate for faults in an average, but hide nothing else.
    easier = {*_EASIER_WINDOWS, ("during faults", None) if averaged else (None, "during faults")}
    verdict = WEAKER if forms in easier else STRONGER if forms[::-1] in easier else DIFFERENT
    contained = forms[1] is None or forms == ("before faults", "outside faults")
    caveat = _DILUTION_CAVEAT if averaged else None
    if not contained:
        caveat = stricter_edit_caveats.always("the previous window is no longer checked")
    shown = [
        side.text(each.span) if each else "the whole run"
        for side, each in ((differ.old, old), (differ.new, new))
    ]
    lines = (around[0].span, around[1].span)
    differ.add(verdict, "window", "the window that is checked", old, new, scope,
               texts=(shown[0], shown[1]), lines=lines, caveat=caveat)  # fmt: skip


def compare_history_checks(
    differ: Differ, old: m.ExpectHistory, new: m.ExpectHistory, scope: Scope
) -> None:
    if differ.same(old, new, scope):
        return
    verdicts: list[Verdict] = []
    if old.property != new.property:
        part_verdict = DIFFERENT
        if (old.property, new.property) in _IMPLIES:
            part_verdict = WEAKER
        elif (new.property, old.property) in _IMPLIES:
            part_verdict = STRONGER
        verdicts.append(part_verdict.mirrored if old.negated else part_verdict)
    if old.negated != new.negated or old.model != new.model:
        verdicts.append(DIFFERENT)
    verdicts += compare_coverage(differ, old.workload, new.workload, scope)
    parts = compare_coverage(differ, old.window, new.window, scope)
    verdicts += [each.mirrored if old.negated else each for each in parts]
    differ.add(
        combine_verdicts(verdicts) if verdicts else DIFFERENT,
        "expectation",
        "the history property",
        old,
        new,
        scope,
        caveat=stricter_edit_caveats.always("nothing is read back")
        if old.property == _DURABLE and new.property != _DURABLE
        else stricter_edit_caveats.longer_step(new),
    )


def compare_log_checks(
    differ: Differ, old: m.ExpectNoLogLine, new: m.ExpectNoLogLine, scope: Scope
) -> None:
    """Compare the forbidden log lines by pattern, nodes and window."""
    compare_windows(differ, old.window, new.window, scope, (old, new))
    verdicts = [*compare_coverage(differ, old.target, new.target, scope)]
    patterns = differ.forms(old.pattern, new.pattern, scope)
    before, after = (
        (
            "matches",
            ("line",),
            _as_pattern(each.search, pattern),
            re.IGNORECASE if each.ignoring_case else 0,
        )
        for pattern, each in zip(patterns, (old, new), strict=True)
    )
    part_verdict = condition_comparison.compare_conditions(before, after)
    if part_verdict is not None:
        verdicts.append(part_verdict.mirrored)
    if not differ.same(old.excepted, new.excepted, scope):
        verdicts.append(compare_exceptions(differ, old, new, scope))
    verdict = combine_verdicts(verdicts) if verdicts else None
    texts = (differ.old.text(old.span), differ.new.text(new.span))
    differ.add(verdict, "expectation", "the forbidden log lines", old, new, scope,
               texts=texts)  # fmt: skip


def _as_pattern(search: str, text: Form) -> Form:
    """Return the form of the regular expression that a search of the logs applies."""
    match text:
        case ("=", "text", str() as known):
            return ("=", "text", log_pattern(search, known))
    return text if search == "matches" else (search, text)


def compare_reached_checks(
    differ: Differ, old: m.ExpectReached, new: m.ExpectReached, scope: Scope
) -> None:
    """Compare the state to reach, the nodes and the window. A shorter window is stronger."""
    verdicts: list[Verdict] = []
    if not differ.same(old.name, new.name, scope):
        verdicts.append(DIFFERENT)
    verdicts += [
        part_verdict.mirrored
        for part_verdict in compare_coverage(differ, old.target, new.target, scope)
    ]
    if not differ.same(old.window, new.window, scope):
        widened = WEAKER if new.window is None else STRONGER if old.window is None else DIFFERENT
        verdicts.append(widened)
    texts = (differ.old.text(old.span), differ.new.text(new.span))
    verdict = combine_verdicts(verdicts) if verdicts else None
    differ.add(verdict, "expectation", "the state that must be reached", old, new, scope,
               texts=texts)  # fmt: skip


def compare_exceptions(
    differ: Differ, old: m.ExpectNoLogLine, new: m.ExpectNoLogLine, scope: Scope
) -> Verdict:
    """Compare the exempt windows. More of them are weaker, and fewer are stronger."""

    def known(one: m.Window, among: tuple[m.Window, ...], flip: bool) -> bool:
        return any(differ.same(*((each, one) if flip else (one, each)), scope) for each in among)

    fewer = all(known(each, old.excepted, True) for each in new.excepted)
    more = all(known(each, new.excepted, False) for each in old.excepted)
    return DIFFERENT if fewer == more else (STRONGER if fewer else WEAKER)


def compare_coverage(differ: Differ, old: object, new: object, scope: Scope) -> list[Verdict]:
    """Compare the subjects of two checks. None means all subjects."""
    if differ.same(old, new, scope):
        return []
    if old is None or new is None:
        return [WEAKER if old is None else STRONGER]
    if isinstance(old, m.TypedExpression) and old.type in ("nodes", "cluster"):
        return [
            strictness.compare_node_sets(*differ.forms(old, new, scope), differ.sizes) or DIFFERENT
        ]
    return [DIFFERENT]


# --- numbers ------------------------------------------------------------------------------------


def compare_measure_checks(
    differ: Differ, old: m.ExpectMeasure, new: m.ExpectMeasure, scope: Scope
) -> None:
    before = len(differ.found)
    shown = measure_text(differ, new)
    compare_measures(differ, old, new, scope)
    compare_windows(
        differ,
        old.measure.window,
        new.measure.window,
        scope,
        (old, new),
        averaged=_averaged(old, new),
    )
    verdict = compare_limits(differ, old, new, scope)
    texts = (limit_text(differ, old, 0), limit_text(differ, new, 1))
    values = (old.amount or old.value, new.amount or new.value)
    differ.add(verdict, "threshold", f"the limit of {shown}", *values, scope,
               texts=texts, lines=(old.span, new.span))  # fmt: skip
    if len(differ.found) == before and not differ.same(old, new, scope):
        differ.add(DIFFERENT, "expectation", "the expectation", old, new, scope)


def _averaged(old: m.ExpectMeasure, new: m.ExpectMeasure) -> bool:
    """Return whether including more operations can make an expectation easier to meet."""
    return (
        not (demands_good_value(old) and demands_good_value(new))
        or stricter_edit_caveats.is_average(old.measure)
        or stricter_edit_caveats.is_average(new.measure)
    )


def measure_text(differ: Differ, expectation: m.ExpectMeasure) -> str:
    measure = expectation.measure
    return f"`{differ.new.text(measure.span) or measure.name}`"


def limit_text(differ: Differ, expectation: m.ExpectMeasure, which: int) -> str:
    side = (differ.old, differ.new)[which]
    value = side.text(expectation.value.span) if expectation.value else ""
    amount = side.text(expectation.amount.span) if expectation.amount else ""
    if expectation.form == "within":
        return f"within {amount} of {value}"
    if expectation.form == "baseline":
        return f"not slower than baseline by {amount}"
    return f"{expectation.form} {value}"


_BOUNDED = [(row.name, row.at_most) for row in MEASURES.values() if row.at_most]
_COUNTS_MORE = dict.fromkeys(_BOUNDED, WEAKER) | {(b, a): STRONGER for a, b in _BOUNDED}
"""A lower limit is easier to meet for a measure that counts more operations."""


_OUTLIER_CAVEAT = stricter_edit_caveats.always("a mean and a percentile detect different outliers")


def compare_measures(
    differ: Differ, old: m.ExpectMeasure, new: m.ExpectMeasure, scope: Scope
) -> None:
    """Compare the measures: their statistic, operation, workload and nodes."""
    a, b = old.measure, new.measure
    lines = (old.span, new.span)
    if a.name != b.name:
        shown = (differ.old.text(a.span), differ.new.text(b.span))
        are_lower_bounds = {old.form, new.form} <= {">", ">="}
        verdict = _COUNTS_MORE.get((a.name, b.name), DIFFERENT) if are_lower_bounds else DIFFERENT
        differ.add(verdict, "expectation", "the measure", a, b, scope,
                   texts=shown, lines=lines)  # fmt: skip
    if a.stat != b.stat and a.metric is None:
        verdict = compare_percentiles(a.stat, b.stat)
        if old.form in (">", ">="):
            verdict = verdict.mirrored
        if old.form != new.form or old.form in ("==", "!=", "within"):
            verdict = DIFFERENT
        shown = (f"{a.stat} {a.name}", f"{b.stat} {b.name}")
        differ.add(
            verdict,
            "threshold",
            "the percentile",
            a,
            b,
            scope,
            texts=shown,
            lines=lines,
            caveat=None if b.stat == "max" or "mean" not in (a.stat, b.stat) else _OUTLIER_CAVEAT,
        )
    coverage_verdicts = [
        *compare_coverage(differ, a.of, b.of, scope),
        *compare_coverage(differ, a.workload, b.workload, scope),
        *compare_coverage(differ, a.nodes, b.nodes, scope),
    ]
    if coverage_verdicts:
        shown = (differ.old.text(a.span), differ.new.text(b.span))
        verdict = combine_verdicts(coverage_verdicts)
        differ.add(verdict, "window", "the measure", a, b, scope, texts=shown, lines=lines,
                   caveat=_DILUTION_CAVEAT if _averaged(old, new) else None)  # fmt: skip
    metrics = ((a.stat, a.metric, a.labels), (b.stat, b.metric, b.labels))
    if a.metric is not None and not differ.same(*metrics, scope):
        shown = (differ.old.text(a.span), differ.new.text(b.span))
        same_series = differ.same(metrics[0][1:], metrics[1][1:], scope) and old.form == new.form
        verdict = (
            compare_aggregates(a.stat, b.stat, old.form)
            if same_series
            else _compare_labels(differ, old, new, scope)
        )
        differ.add(verdict, "expectation", "the metric", a, b, scope, texts=shown, lines=lines)
    if not differ.same(a.target, b.target, scope):
        verdict = (
            strictness.compare_node_sets(*differ.forms(a.target, b.target, scope), differ.sizes)
            or DIFFERENT
        )
        each = isinstance(b.target, m.Apply) and b.target.function == "each"
        differ.add(
            verdict,
            "target",
            "the measure",
            a,
            b,
            scope,
            lines=lines,
            caveat=None
            if each and demands_good_value(new)
            else stricter_edit_caveats.always("other nodes compensate for the previous ones"),
        )


def _compare_labels(
    differ: Differ, old: m.ExpectMeasure, new: m.ExpectMeasure, scope: Scope
) -> Verdict:
    """Compare label filters. More labels select fewer series, whose sum meets an upper limit more
    easily.
    """
    a, b = old.measure, new.measure
    if not differ.same((a.stat, a.metric), (b.stat, b.metric), scope) or old.form != new.form:
        return DIFFERENT
    forms = differ.forms(a.labels, b.labels, scope)
    labels = [strictness.field(form, "fields") if form else () for form in forms]
    if None in labels or old.form not in ("<", "<=", ">", ">="):
        return DIFFERENT
    return by_set(labels[0], labels[1], WEAKER if old.form[0] == "<" else STRONGER) or DIFFERENT


_ORDERED_AGGREGATES = ("min", "mean", "max")
"""The aggregates of a metric over time, in increasing order."""


def compare_aggregates(old: str | None, new: str | None, form: str) -> Verdict:
    """Compare two aggregates. For example, the mean is below any limit that the maximum is
    below.
    """
    if (
        old not in _ORDERED_AGGREGATES
        or new not in _ORDERED_AGGREGATES
        or form not in ("<", "<=", ">", ">=")
    ):
        return DIFFERENT
    higher = _ORDERED_AGGREGATES.index(new) > _ORDERED_AGGREGATES.index(old)
    return STRONGER if higher == (form in ("<", "<=")) else WEAKER


def compare_percentiles(old: str | None, new: str | None) -> Verdict:
    """Compare two percentiles under an upper limit."""
    ranks = [rank(each) for each in (old, new)]
    if ranks[0] is None or ranks[1] is None:
        return DIFFERENT
    return STRONGER if ranks[1] > ranks[0] else WEAKER


def rank(stat: str | None) -> float | None:
    if stat == "max":
        return 100.5
    if stat == "mean":
        return 75.0  # Latencies have a long tail, so the mean is between p50 and p90.
    return float(stat[1:]) if stat and stat.startswith("p") else None


def compare_limits(
    differ: Differ, old: m.ExpectMeasure, new: m.ExpectMeasure, scope: Scope
) -> Verdict | None:
    """Compare the limits of two measures."""
    values = differ.forms(old.value, new.value, scope)
    amounts = differ.forms(old.amount, new.amount, scope)
    if old.form == new.form and old.form in ("within", "baseline") and values[0] == values[1]:
        return strictness.compare_amounts(*amounts, WEAKER)
    what = (MEASURED, new.measure.type, new.measure.name)
    sides = [comparison_form(each.form, what, value, amount)
             for each, value, amount in zip((old, new), values, amounts, strict=True)]  # fmt: skip
    return condition_comparison.compare_conditions(*sides) if all(sides) else DIFFERENT


def comparison_form(op: str, what: Form, value: Form, amount: Form) -> Form:
    """Return the canonical form of `what op value`, or None if it has none."""
    match op:
        case "within":
            middle, share = constant_of(value), constant_of(amount)
            if middle is UNKNOWN or share is UNKNOWN:
                return None
            tolerance = share * abs(middle)
            ends = [("=", "number", end) for end in (middle - tolerance, middle + tolerance)]
            return ("and", ("<=", ends[0], what), ("<=", what, ends[1]))
        case "baseline":
            return None
        case ">":
            return ("<", value, what)
        case ">=":
            return ("<=", value, what)
        case "<" | "<=":
            return (op, what, value)
    return (op, *sorted((what, value), key=repr))
