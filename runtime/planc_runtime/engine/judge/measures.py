"""Evaluation of expectations that compare a measurement, such as latency, with a limit or another
one.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from itertools import islice
from math import inf, isinf

from planc_runtime.checkers.measures import Measurement, better_when, counted, sampled
from planc_runtime.checkers.measures.arithmetic import extent
from planc_runtime.checkers.measures.interval_comparison import Bounds, decide, decide_in
from planc_runtime.engine.judge.measured_runs import runs_of
from planc_runtime.engine.judge.overload_correction import (
    AS_RECORDED,
    Check,
    OverloadCheck,
    OverloadCorrection,
)
from planc_runtime.engine.judge.quantities import measurement_of, operations_of
from planc_runtime.engine.judge.selection import (
    no_mark,
    timeline_of,
)
from planc_runtime.engine.record.claims import (
    Limit,
    Measured,
    Quantity,
    measures_of,
)
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history.http_not_found import with_absences
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.interfaces.unit_formatting import show, show_apart
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_vocabulary.excuses import ExcuseRule
from planc_vocabulary.measures import MEASURES_BY_LABEL
from planc_vocabulary.result_kinds import PERIOD, ResultKind
lazy from planc_runtime.checkers.measures import offenders
lazy from planc_runtime.engine.judge.measure_excuses import covered_operations, with_excuses

_WORST_FIRST = (Result.FAILED, Result.INCONCLUSIVE, Result.PASSED)


def judge_limit(claim: Limit, record: RunRecord) -> Verdict:
    wanted = claim.subject if isinstance(claim.subject, Measured) else None

    def check(view: OverloadCorrection) -> Verdict:
        found, *limits = (measurement_of(e, record, view) for e in (claim.subject, *claim.limits))
        for quantity, limit in zip(claim.limits, limits, strict=True):
            if limit.value is None:
                return _unmeasured(quantity, limit)
        compare = _comparison(claim.symbol, limits)
        verdict = _verdict(claim, found, limits, compare)
        if wanted is None:
            for each in islice(measures_of(claim.subject), 1):
                verdict = _with_examples(verdict, each, record, is_too_good=None)
            return verdict
        is_too_good = _is_too_good(wanted, found, limits[0].value or 0.0, compare)
        return _with_examples(verdict, wanted, record, is_too_good=is_too_good)

    return judged(check, claim.measures, record, claim.text, name=wanted.name if wanted else "")


def _comparison(symbol: str, limits: Sequence[Measurement]) -> Callable[[Bounds], Result]:
    if symbol == "in":
        return partial(decide_in, low=extent(limits[0]), high=extent(limits[1]))
    return partial(decide, symbol=symbol, right=extent(limits[0]))


def judged(
    check: Check, measures: Sequence[Measured], record: RunRecord, text: str, name: str = ""
) -> Verdict:
    """Return the verdict of a check, with what a busy host or an excuse has to do with it."""
    if not measures:
        return check(AS_RECORDED)
    try:
        verdict = OverloadCheck(record).check_with_correction(check, name)
    except (KeyError, Missing) as missing:
        return Verdict(Result.INCONCLUSIVE, no_mark(missing), text)
    if "value" not in verdict.data or verdict.result is not Result.PASSED:
        return verdict
    covered: dict[ExcuseRule, dict[int, Operation]] = {}
    for wanted in (each for each in measures if not each.of_nodes):
        runs, window = runs_of(wanted, record), wanted.window or Window()
        history, timeline = operations_of(wanted, runs), timeline_of(wanted.workload, runs)
        found = covered_operations(wanted.name, wanted.of, history, timeline, window)
        for rule, operations in found.items():
            covered.setdefault(rule, {}).update((each.index, each) for each in operations)
    return with_excuses(verdict, check, {rule: [*e.values()] for rule, e in covered.items()})


def _with_examples(
    verdict: Verdict, wanted: Measured, record: RunRecord, *, is_too_good: bool | None
) -> Verdict:
    """Quote the requests that have broken a limit, or the errors that leave it undecided.

    `is_too_good` is None after arithmetic, which hides the direction in which a limit is broken.
    """
    if verdict.result is Result.PASSED or wanted.of_nodes or "shares" in verdict.data:
        return verdict
    runs, window = runs_of(wanted, record), wanted.window or Window()
    timeline, sent = runs.timeline(), with_absences(operations_of(wanted, runs).operations)
    chosen, _ = sampled(wanted.name, counted(wanted.name, sent, wanted.of), timeline, window)
    failed = [each for each in chosen if not each.served]
    if verdict.result is Result.FAILED and is_too_good is not None:
        spans = timeline.intervals(window)
        if served := offenders.served_offenders(
            wanted.name, chosen, spans, is_too_good=is_too_good
        ):
            return offenders.with_served(verdict, served)
        failed = [] if is_too_good or not offenders.counts_errors(wanted.name) else failed
    if period := verdict.data.get(PERIOD):
        start, end = period[0], period[1] + timeline.settle
        failed = [o for o in failed if o.invoked <= end and start <= (o.completed or end)]
    elif failed:
        verdict.data[PERIOD] = [failed[0].invoked, failed[-1].completed or failed[-1].invoked]
    samples = partial(record.errors.of_operations, healed=timeline.healed)
    return offenders.with_errors(verdict, failed, samples)


def _best_value(wanted: Measured) -> float | None:
    """Return what a perfect service would measure, if the measure has such a value."""
    row = MEASURES_BY_LABEL.get(wanted.name)
    if row is None or row.of_nodes or row.better not in ("higher", "lower"):
        return None
    return 0.0 if row.better == "lower" else inf if row.type in ("rate", "bandwidth") else 1.0


def _is_too_good(
    wanted: Measured, found: Measurement, limit: float, compare: Callable[[Bounds], Result]
) -> bool:
    """Return whether a value lies between a limit and perfection, which the limit forbids."""
    if (best := _best_value(wanted)) is None or found.value is None:
        return False
    is_between = min(limit, best) <= found.value <= max(limit, best)
    return is_between and compare(Bounds(best, best)) is not Result.PASSED


def _unmeasured(quantity: Quantity, found: Measurement) -> Verdict:
    text = quantity.text if isinstance(quantity, Measured) else "the limit"
    return Verdict(Result.INCONCLUSIVE, f"{text} could not be measured: {found.reason}")


def _verdict(
    claim: Limit,
    measurement: Measurement,
    limits: Sequence[Measurement],
    compare: Callable[[Bounds], Result],
) -> Verdict:
    """Return the verdict on a measurement that must have a relation, such as `<`, to a limit."""
    wanted, relation = claim.subject, claim.symbol
    limits = [replace(each, unit=measurement.unit) for each in limits]
    limit, requirement = limits[0], f"{relation} {'..'.join(each.text for each in limits)}"
    data = {
        "value": measurement.value,
        "unit": measurement.unit,
        "samples": measurement.samples,
        **measurement.data,
    }
    if isinstance(wanted, Measured) and (better := better_when(wanted.name, measurement.unit)):
        data["better"] = better
    if measurement.value is None:
        of_nodes = all(each.of_nodes for each in measures_of(wanted))
        kind = ResultKind.CHECK if of_nodes else ResultKind.VACUOUS
        return Verdict(Result.INCONCLUSIVE, measurement.reason, requirement, (), data, kind)
    where = ""
    if measurement.each:
        # Every node must satisfy the limit. The worst result is reported, with the greatest value.
        nodes = {node: measurement.of_node(node) for node in measurement.each}
        rank = {node: _WORST_FIRST.index(compare(each.interval)) for node, each in nodes.items()}
        node = min(nodes, key=lambda name: (rank[name], -(nodes[name].value or 0.0)))
        if measurement.within is None or compare(nodes[node].interval) is not Result.PASSED:
            measurement, where = nodes[node], f" on {node}"
            data["value"] = measurement.value
    result, (low, high) = compare(measurement.interval), measurement.interval
    shown = measurement.text
    if shown == limit.text and measurement.value is not None and limit.value is not None:
        shown, bound = show_apart(measurement.value, limit.value, measurement.unit)
        requirement = f"{relation} {'..'.join([bound, *(each.text for each in limits[1:])])}"
    text = ", ".join(filter(None, (f"{claim.subject_text} was {shown}{where}", measurement.note)))
    if result is Result.PASSED:
        data.pop(PERIOD, None)
        return Verdict(result, text, requirement, (), data)
    if low < high:
        data["bounds"] = [None if isinf(bound) else bound for bound in (low, high)]
    if result is Result.INCONCLUSIVE:
        if low < high and not isinf(low) and not isinf(high):
            text += (
                f", and may be anything from {show(low, measurement.unit)} "
                f"to {show(high, measurement.unit)}"
            )
        reasons = dict.fromkeys(
            filter(None, (measurement.reason if low < high else "", *(e.reason for e in limits)))
        )
        text = f"{text}: {'; '.join(reasons)}"
    return Verdict(result, text, requirement, measurement.evidence, data)
