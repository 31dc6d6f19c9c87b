"""Static checks that a workload's rate, operation count and data size are within the supported
limits.
"""

from planc import model as m
from planc.analysis.preflight.evaluator import Evaluator
from planc.analysis.preflight.static_values import Names, lowest, number
from planc.source.span import Span
from planc_vocabulary import limits
from planc_vocabulary.limits import Limit


def check_amount(
    evaluator: Evaluator, limit: Limit, amount: m.Expression | None, names: Names
) -> float | None:
    """Return the largest value of an amount, or None if it is unknown or exceeds the limit."""
    if amount is None:
        return None
    value = evaluator.value(amount, names)
    ends = dict.fromkeys((number(value), lowest(value)))
    within_limit = all(evaluator.findings.within(limit, end, amount.span) for end in ends)
    return number(value) if within_limit else None


def check_workload(evaluator: Evaluator, workload: m.Workload) -> None:
    """Check what a workload declares, whether or not a scenario runs it."""
    rate, keys, steps = workload.rate, workload.keys, workload.steps
    amounts = [
        (limits.PROCESSES, workload.processes),
        (limits.TIME_BOUND, workload.think),
        (limits.TIME_BOUND, workload.timeout),
    ]
    if rate is not None:
        amounts += [(limits.RATE, rate.start), (limits.RATE, rate.end)]
        amounts.append((limits.TIME_BOUND, rate.over))
    if keys is not None:
        amounts.append((limits.of_keys(keys.distribution), keys.count))
    if steps is not None:
        amounts.append((limits.TRANSACTION_STEPS, steps.high))
    for limit, amount in amounts:
        check_amount(evaluator, limit, amount, {})
    clients = check_amount(evaluator, limits.CLIENTS, workload.clients, {}) or 1
    check_amount(evaluator, limits.OPERATIONS, workload.operations, {})
    if workload.values is not None:
        evaluator.findings.within(
            limits.BYTES_IN_FLIGHT, clients * _value_size(evaluator, workload), workload.values.span
        )


def check_run(
    evaluator: Evaluator,
    workloads: list[m.Workload],
    seconds: float | None,
    rate: float | None,
    span: Span,
) -> None:
    """Check the totals of one `run`. `rate` replaces the rates of the workloads."""
    clients = sum(number(evaluator.value(each.clients, {})) or 1 for each in workloads)
    counts = [_operation_count(evaluator, each, seconds, rate) for each in workloads]
    written = sum(
        count * _value_size(evaluator, each) for count, each in zip(counts, workloads, strict=True)
    )
    totals = (
        (limits.CLIENTS, clients),
        (limits.OPERATIONS, sum(counts)),
        (limits.BYTES_WRITTEN, written),
    )
    for limit, total in totals:
        if not evaluator.findings.within(limit, round(total), span):
            return


def _operation_count(
    evaluator: Evaluator, workload: m.Workload, seconds: float | None, rate: float | None
) -> float:
    """Return how many operations a workload sends, or 0 if that depends on the system's speed."""
    max_operations = number(evaluator.value(workload.operations, {}))
    if seconds is None:
        return max_operations or 0
    if rate is None and workload.rate is not None:
        ramp = workload.rate
        start, end, over = (
            number(evaluator.value(x, {})) for x in (ramp.start, ramp.end, ramp.over)
        )
        rate = start
        if start is not None and end is not None and over:
            ramp_seconds = min(seconds, over)
            mean = start + (end - start) * ramp_seconds / (2 * over)
            rate = (mean * ramp_seconds + end * (seconds - ramp_seconds)) / seconds
    scheduled = (rate or 0) * seconds
    return scheduled if max_operations is None else min(scheduled, max_operations)


def _value_size(evaluator: Evaluator, workload: m.Workload) -> float:
    values = workload.values
    return (
        values and check_amount(evaluator, limits.LOAD_VALUE_SIZE, values.high or values.low, {})
    ) or 0
