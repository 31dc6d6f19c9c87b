"""Measurement of a checker's detection power, by rerunning it on histories with injected
anomalies.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from random import Random
from typing import Any

from planc_host.startup_tuning import CollectionsPaused
from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.realtime_order import invocation
from planc_runtime.checkers.verdicts import ANY_VIOLATION, UNTESTED
from planc_runtime.detection_power.anomaly_types import (
    AnomalyGenerator,
    InjectedAnomaly,
    RecordedRun,
)
from planc_runtime.detection_power.fast_consistency_checks import not_linearizable, not_sequential
from planc_runtime.detection_power.generator_registry import InjectionMethod, method_of
from planc_runtime.history import History, Result, Verdict
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.operation_kinds import whole_flows
from planc_runtime.results.detection_power import KEY, DetectionCount, Power
from planc_vocabulary.result_kinds import ResultKind
lazy from planc_runtime.detection_power.history_prefixes import prefix_until
lazy from planc_runtime.detection_power.inconclusive_reasons import reason_of

MAX_ANOMALIES = 50
"""The maximum number of anomalies that are counted."""
_MAX_STATES = 20_000
"""The search budget for each anomaly."""
_MIN_WORK = 40_000
_SHARE_OF_WORK = 0.1
"""Work is counted in checked operations and never in time, so that a verdict on the simulator
depends only on the seed. The allowance grows in proportion to the history.
"""
_PREFIX_LENGTH = 4_000
"""The length of the prefix of a long history in which anomalies are injected first."""
_WITHOUT_EVIDENCE = {"linearizable": not_linearizable, "sequential": not_sequential}
_CHECK_COST = 100
"""The fixed cost of one check, in operations."""
_STATE_COST = 5
"""The cost of one search state, in operations."""


def with_power(
    name: str,
    verdict: Verdict,
    history: History,
    *,
    options: Mapping[str, Any],
    rng: Random,
    budget: Budget | None = None,
) -> Verdict:
    """Add the power to a passed verdict, or make it inconclusive if no anomaly is detected.

    A verdict that the checker has already marked as vacuous gets the reason and the remedy. Any
    other verdict is returned unchanged.
    """
    if "subscribers" in verdict.data:
        return verdict  # Every owed message is checked, and a run without one is inconclusive.
    method = method_of(name, history, options)
    if method is not None and (untested := verdict.data.get(UNTESTED)):
        reason = reason_of(history, method.no_position)
        summary = untested if isinstance(untested, str) else verdict.measured
        return replace(verdict, measured=f"{summary}, which is inconclusive: {reason}")
    if verdict.result is not Result.PASSED or method is None:
        return verdict
    power = measure(name, method, history, options, rng, budget or Budget())
    if options.get("faults") and not power.injected:
        # No final read spans a fault. `durability_coverage_check` decides whether another read
        # does.
        return verdict
    data = {**verdict.data, KEY: power.data()}
    if power.detected:
        return replace(verdict, measured=f"{verdict.measured}; {power}", data=data)
    reason = str(power) if power.injected else reason_of(history, method.no_position)
    measured = f"{verdict.measured}, which is inconclusive: {reason}"
    kind = ResultKind.CHECK if power.injected else ResultKind.VACUOUS
    return Verdict(Result.INCONCLUSIVE, measured, verdict.wanted, data=data, kind=kind)


def measure(
    name: str,
    method: InjectionMethod,
    history: History,
    options: Mapping[str, Any],
    rng: Random,
    budget: Budget,
) -> Power:
    """Count the injected anomalies that a checker detects, trying a long history's prefix first."""
    # A custom model expects the client's own operation names.
    form = (lambda part: part) if callable(options.get("model")) else normalize_history
    if name == "unique-ids" and "of" not in options:
        history = History(whole_flows(history.operations))  # As its checker sees it.
    parts = [history]
    if method.early and len(history) > 2 * _PREFIX_LENGTH:
        first = history.operations[:_PREFIX_LENGTH]
        parts.insert(0, History(prefix_until(first, invocation(first[-1]))))
    work = max(_MIN_WORK, _SHARE_OF_WORK * len(history))
    power = Power(())
    for part in parts:
        recorded = RecordedRun(method.view(form(part)).operations, options, rng)
        for generators in filter(None, (method.generators, method.otherwise)):
            power = _measure(name, generators, recorded, budget, work)
            if power.detected:
                return power
    return power


def _measure(
    name: str,
    generators: Sequence[AnomalyGenerator],
    recorded: RecordedRun,
    budget: Budget,
    work: float,
) -> Power:
    detected: Counter[str] = Counter()
    injected: Counter[str] = Counter()
    # The copies are short-lived, and each collection would traverse the whole history.
    with CollectionsPaused():
        for anomaly in generate_anomalies(generators, recorded):
            states = budget.part(_MAX_STATES)
            seen = detects(name, anomaly, recorded.options, states)
            work -= _CHECK_COST + len(anomaly.operations) + _STATE_COST * states.spent
            detected[anomaly.kind] += seen
            # An anomaly that may be valid counts only if the checker shows it to be invalid.
            injected[anomaly.kind] += seen or anomaly.certain
            if injected.total() >= MAX_ANOMALIES or work <= 0:
                break
    return Power(
        tuple(DetectionCount(kind, detected[kind], n) for kind, n in injected.items() if n)
    )


def generate_anomalies(
    generators: Iterable[AnomalyGenerator], recorded: RecordedRun
) -> Iterator[InjectedAnomaly]:
    """Yield anomalies from the generators in round-robin order until all are exhausted."""
    active = [generate(recorded) for generate in generators]
    while active:
        for kind in list(active):
            anomaly = next(kind, None)
            if anomaly is None:
                active.remove(kind)
            else:
                yield anomaly


def detects(
    name: str, anomaly: InjectedAnomaly, options: Mapping[str, Any], budget: Budget
) -> bool:
    """Return whether a checker fails on an anomaly. An inconclusive verdict is not a detection."""
    latest = {operation.index: operation for operation in anomaly.operations}
    history = History([latest[index] for index in sorted(latest)])
    merged = {**options, **anomaly.options, ANY_VIOLATION: True}
    if name in _WITHOUT_EVIDENCE:
        return _WITHOUT_EVIDENCE[name](history, merged, budget)
    return HISTORY_CHECKS[name](history, options=merged, budget=budget).result is Result.FAILED
