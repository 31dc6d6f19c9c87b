"""Evaluation of expectations that compare a measurement, such as latency, with a limit or another
one.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from math import inf, isinf
from typing import Any

from planc_runtime.checkers.measures import Measurement, better_when, counted, measure, sampled
from planc_runtime.checkers.measures.interval_comparison import Bounds, decide, decide_within
from planc_runtime.checkers.measures.prometheus import of_metric
from planc_runtime.clients.error_samples import ErrorSamples
from planc_runtime.engine.judge.measured_runs import runs_of
from planc_runtime.engine.judge.outage_claims import (
    CLAIMS_ERRORS,
    CLAIMS_OUTAGE,
    OUTAGE_OF,
    as_if_recovered,
)
from planc_runtime.engine.judge.overload_correction import (
    AS_RECORDED,
    Check,
    OverloadCheck,
    OverloadCorrection,
)
from planc_runtime.engine.judge.selection import (
    no_mark,
    shared_history,
    timeline_of,
)
from planc_runtime.engine.monitor.metrics_scraper import MetricsScraper
from planc_runtime.engine.monitor.resource_gauges import ResourceGauges
from planc_runtime.engine.nodes.cluster_links import cluster_links
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.history.history import History
from planc_runtime.history.http_not_found import with_absences
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import is_stream_event
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Intervals, Timeline, Window
from planc_runtime.interfaces.exchange import EXAMPLES
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.interfaces.unit_formatting import show, show_apart
from planc_runtime.plan.expectations import (
    Measure,
    Near,
)
from planc_runtime.plan.expr import Binary, describe, value_of
from planc_runtime.plan.node_targets import nodes_in
from planc_runtime.plan.scope import Missing
from planc_vocabulary.measures import ERROR_MEASURES, MEASURES_BY_LABEL, METRIC
from planc_vocabulary.result_kinds import PERIOD, ResultKind

_WORST_FIRST = (Result.FAILED, Result.INCONCLUSIVE, Result.PASSED)
_MIN_LOAD_SECONDS = 0.5
"""The age below which a load has sent too few requests for a measure."""
_MAX_REQUEST_SECONDS = 60.0


@dataclass(frozen=True, slots=True)
class MeasureChecks:
    """Checker of the expectations on measures and metrics."""

    topology: Topology
    context: EvalContext
    oplog: OperationLog
    phases: RunPhases
    gauges: ResourceGauges
    scraper: MetricsScraper
    overload_check: OverloadCheck
    errors: ErrorSamples

    def take_measurement(
        self,
        wanted: Measure,
        window: Window | None,
        correction: OverloadCorrection = AS_RECORDED,
        history: History | None = None,
    ) -> Measurement:
        """Compute a measure from the history. The measure's own window takes precedence."""
        runs = self._runs(wanted, window)
        if wanted.metric is not None:
            found = self._of_metric(wanted, window, runs)
        else:
            found = self._of_history(wanted, window, runs, correction, history)
        if runs is self.phases:
            return found
        left_out = f"without the runs that were judged at {runs.judged_until:.1f} s"
        if runs.judged_until == self.phases.part_since:
            left_out = "without the runs before this part"
        return replace(found, note=", ".join(filter(None, (found.note, left_out))))

    def _operation(self, wanted: Measure) -> str | None:
        return None if wanted.of is None else str(value_of(wanted.of, self.context.scope()))

    def _runs(self, wanted: Measure, window: Window | None) -> RunPhases:
        return runs_of(wanted, self._operation(wanted), window, self.phases)

    def _of_history(
        self,
        wanted: Measure,
        window: Window | None,
        runs: RunPhases,
        correction: OverloadCorrection,
        history: History | None,
    ) -> Measurement:
        # Node resources are measured over the whole run, and a load only while it was running.
        workload = None if wanted.on is None else wanted.on.name
        load_timeline = timeline_of(
            workload,
            runs,
            of=self._operation(wanted),
            until_heal=MEASURES_BY_LABEL[wanted.name].of_outages,
        )
        if wanted.name == "recovery":
            load_timeline = replace(load_timeline, links=cluster_links(self.topology))
        is_shared = MEASURES_BY_LABEL[wanted.name].needs_shared_history
        return measure(
            wanted.name,
            correction.history(history or _history(wanted, runs)),
            correction.timeline(load_timeline)
            if wanted.target is None
            else runs.measured_timeline(),
            of=self._operation(wanted),
            stat=wanted.stat,
            window=wanted.window or window,
            readings=self._readings(wanted),
            shared=correction.history(shared_history(wanted.on, self.oplog, self.phases))
            if is_shared
            else None,
        )

    def measure_recent(self, wanted: Measure, seconds: float) -> Measurement:
        """Compute a measure over the last seconds of a run that is in progress. Raises Missing."""
        scope, now, began = self.context.scope(), self.context.now(), self.phases.load_since
        if wanted.metric is not None:
            scraped = self._scraped(wanted)
            spans = Intervals(((now - seconds, now),))
            return of_metric(str(value_of(wanted.metric, scope)), wanted.stat or "", scraped, spans)
        if began is None or now - began < _MIN_LOAD_SECONDS:
            raise Missing("no load was running")
        start = max(began, now - seconds)
        history = self.oplog.history.operations
        first = bisect_left(history, start - _MAX_REQUEST_SECONDS, key=lambda each: each.invoked)
        self._mark_forgotten_keys(history[first:])
        # A request that timed out counts when it ends. One in flight has no outcome yet.
        recent = [
            each
            for each in history[first:]
            if each.workload and each.completed is not None and each.completed >= start
            if wanted.on is None or each.workload == wanted.on.name
            if not is_stream_event(each)
        ]
        if not recent and MEASURES_BY_LABEL[wanted.name].type == "rate":
            return Measurement(0.0, "/s", 0)
        of = self._operation(wanted)
        return measure(wanted.name, History(recent), Timeline(start, now), of=of, stat=wanted.stat)

    def _mark_forgotten_keys(self, operations: Sequence[Operation]) -> None:
        if any(each.reply_class is ReplyClass.NOT_FOUND for each in operations):
            from planc_runtime.engine.clients.forgotten_keys import mark_forgotten_keys

            mark_forgotten_keys(operations, self.oplog, self.phases, self.topology)

    def _readings(self, wanted: Measure) -> Mapping[str, Sequence[tuple[float, float]]] | None:
        if wanted.target is None:
            return None
        gauge = MEASURES_BY_LABEL[wanted.name].gauge
        return self.gauges.readings(wanted.target, gauge)

    def _of_metric(self, wanted: Measure, window: Window | None, runs: RunPhases) -> Measurement:
        """Compute a metric from scraped pages. Raises Missing, or KeyError for an unset mark."""
        name = str(value_of(wanted.metric, self.context.scope()))
        spans = runs.measured_timeline().intervals(wanted.window or window or Window())
        measurement = of_metric(name, wanted.stat or "", self._scraped(wanted), spans)
        for node in self._nodes(wanted):
            if measurement.value is not None and (reason := self._unread(node, spans)):
                # Missing samples can only raise an increase or a maximum, or lower a minimum.
                low = measurement.value if wanted.stat in ("increase", "max") else -inf
                measurement = measurement.widened(
                    Bounds(low, measurement.value if wanted.stat == "min" else inf), reason
                )
        return measurement

    def _scraped(self, wanted: Measure) -> Any:
        scope = self.context.scope()
        labels = value_of(wanted.labels, scope) if wanted.labels is not None else {}
        label_strings = {str(name): str(value) for name, value in dict(labels).items()}
        name = str(value_of(wanted.metric, scope))
        return self.scraper.scraped(self._nodes(wanted), name, label_strings)

    def _unread(self, node: ClusterNode, spans: Intervals) -> str:
        """Return why the end of a window is unknown, if a healthy node stopped responding."""
        timeline = self.phases.timeline()
        own_faults = replace(
            timeline, faults=[f for f in timeline.faults if node.display_name in f.targets]
        )
        failed = [
            reading
            for reading in self.scraper.last_failures(node)
            if spans.contains(reading.moment) and not own_faults.disturbed.contains(reading.moment)
        ]
        if not node.running or len(failed) < 2:
            return ""
        return (
            f"the metrics of {node.display_name} could not be read "
            f"from {failed[0].moment:.3f} s on "
            f"({failed[-1].reason}); check `metrics` of its service, or wait until it is ready"
        )

    def _nodes(self, wanted: Measure) -> list[ClusterNode]:
        assert wanted.target is not None
        named = {
            (node.cluster, node.name) for node in nodes_in(wanted.target, self.context.scope())
        }
        return [node for node in self.topology.nodes() if (node.cluster, node.name) in named]

    async def _refresh_metrics(self, measure: Any) -> None:
        if isinstance(measure, Measure) and measure.metric is not None:
            await self.scraper.scrape(self._nodes(measure))

    async def check_comparison(self, wanted: Binary, window: Window | None) -> Verdict:
        """Check `MEASURE < value`, with the measure on either side."""
        left, right = wanted.left, wanted.right
        if not isinstance(left, Measure) and isinstance(right, Measure):
            left, right = right, left
            mirrored = {"<": ">", "<=": ">=", ">": "<", ">=": "<="}
            return await self.check_comparison(
                Binary(mirrored.get(wanted.symbol, wanted.symbol), left, right), window
            )
        if not isinstance(left, Measure) or wanted.symbol not in ("<", "<=", ">", ">=", "==", "!="):
            requirement = (
                f"`{wanted.describe()}` cannot be checked: "
                "a measure must be one side of a comparison"
            )
            return Verdict(Result.INCONCLUSIVE, requirement)
        try:
            await self._refresh_metrics(left)
            await self._refresh_metrics(right)
            check = partial(self._compare_with_limit, wanted, left, right, window)
            return self.judged(check, left, window, left.name)
        except (KeyError, Missing) as missing:
            return Verdict(Result.INCONCLUSIVE, no_mark(missing), wanted.describe())

    def judged(
        self, check: Check, wanted: Measure, window: Window | None, name: str = ""
    ) -> Verdict:
        """Return the verdict of a check, with what a busy host or an excuse has to do with it."""
        from planc_runtime.engine.judge.measure_excuses import covered_operations, with_excuses

        self._mark_forgotten_keys(self.oplog.history.operations)
        verdict = self.overload_check.check_with_correction(check, name)
        if wanted.target is not None or "value" not in verdict.data:
            return verdict
        runs, of = self._runs(wanted, window), self._operation(wanted)
        history, window = _history(wanted, runs), wanted.window or window or Window()
        timeline = timeline_of(None if wanted.on is None else wanted.on.name, runs)
        if wanted.name in ERROR_MEASURES:
            errors = counted(wanted.name, (o for o in history if not o.served), of)
            self.phases.limited.update(o.index for o in timeline.select(History(errors), window))
        if verdict.result is not Result.PASSED:
            return verdict
        covered = covered_operations(wanted.name, of, history, timeline, window)
        return with_excuses(verdict, check, covered)

    def _compare_with_limit(
        self,
        wanted: Binary,
        left: Measure,
        right: Any,
        window: Window | None,
        correction: OverloadCorrection,
    ) -> Verdict:
        measurement = self.take_measurement(left, window, correction)
        limit = self._limit(right, window, correction)
        if limit.value is None:
            return _unmeasured(right, limit)
        compare = partial(decide, symbol=wanted.symbol, right=limit.interval)
        verdict = _verdict(left, measurement, wanted.symbol, limit, compare)
        if self._needs_errors(left, compare, verdict.result):
            of = self._operation(left)
            verdict.data.update({CLAIMS_ERRORS: True, OUTAGE_OF: [left.on and left.on.name, of]})
            if self._needs_outage(left, window, compare, verdict.result):
                verdict.data[CLAIMS_OUTAGE] = True
        return self._with_examples(verdict, left, window)

    def _with_examples(self, verdict: Verdict, wanted: Measure, window: Window | None) -> Verdict:
        """Quote the errors that the operations of a measure got."""
        if verdict.result is Result.PASSED or wanted.target is not None or "shares" in verdict.data:
            return verdict
        runs, of = self._runs(wanted, window), self._operation(wanted)
        timeline = runs.measured_timeline()
        operations = counted(wanted.name, with_absences(_history(wanted, runs).operations), of)
        chosen, _ = sampled(wanted.name, operations, timeline, wanted.window or window or Window())
        failed = [each for each in chosen if not each.served]
        if period := verdict.data.get(PERIOD):
            start, end = period[0], period[1] + timeline.settle
            failed = [o for o in failed if o.invoked <= end and start <= (o.completed or end)]
        elif failed:
            verdict.data[PERIOD] = [failed[0].invoked, failed[-1].completed or failed[-1].invoked]
        examples = self.errors.of_operations(failed, timeline.healed)[:EXAMPLES]
        further = verdict.evidence[1 if examples else EXAMPLES :]
        return replace(verdict, examples=examples, further=further)

    def _needs_errors(
        self, wanted: Measure, compare: Callable[[Bounds], Result], result: Result
    ) -> bool:
        """Return whether a perfect service would violate a bound that this one has not."""
        row = MEASURES_BY_LABEL.get(wanted.name)
        if row is None or row.of_nodes or row.better not in ("higher", "lower"):
            return False
        best = 0.0 if row.better == "lower" else inf if row.type == "rate" else 1.0
        return result is not Result.FAILED and compare(Bounds(best, best)) is not Result.PASSED

    def _needs_outage(
        self,
        wanted: Measure,
        window: Window | None,
        compare: Callable[[Bounds], Result],
        result: Result,
    ) -> bool:
        """Return whether such a bound would be violated if the system had recovered."""
        if result is Result.INCONCLUSIVE:
            return True  # The scenario cannot pass, and must not fail for what it may expect.
        runs = self._runs(wanted, window)
        recovered = as_if_recovered(_history(wanted, runs), runs.measured_timeline())
        if recovered is None:
            return False
        measurement = self.take_measurement(wanted, window, history=recovered)
        return measurement.value is not None and compare(measurement.interval) is Result.FAILED

    def _limit(
        self, expression: Any, window: Window | None, correction: OverloadCorrection
    ) -> Measurement:
        if isinstance(expression, Measure):
            return self.take_measurement(expression, window, correction)
        return Measurement(float(value_of(expression, self.context.scope())), "", 1)

    async def check_near(self, wanted: Near, window: Window | None) -> Verdict:
        assert isinstance(wanted.measure, Measure)
        try:
            await self._refresh_metrics(wanted.measure)
            check = partial(self._compare_with_target, wanted, wanted.measure, window)
            return self.judged(check, wanted.measure, window)
        except (KeyError, Missing) as missing:
            return Verdict(Result.INCONCLUSIVE, no_mark(missing), wanted.describe())

    def _compare_with_target(
        self, wanted: Near, left: Measure, window: Window | None, correction: OverloadCorrection
    ) -> Verdict:
        measurement = self.take_measurement(left, window, correction)
        target = self._limit(wanted.target, window, correction)
        if target.value is None:
            return _unmeasured(wanted.target, target)
        share = float(value_of(wanted.share, self.context.scope()))
        compare = partial(decide_within, share=share, target=target.interval)
        verdict = _verdict(left, measurement, f"within {show(share, 'ratio')} of", target, compare)
        return self._with_examples(verdict, left, window)


def _history(wanted: Measure, runs: RunPhases) -> History:
    history = runs.measured_history
    return history if wanted.on is None else history.of_workload(wanted.on.name)


def _unmeasured(expression: Any, limit: Measurement) -> Verdict:
    return Verdict(
        Result.INCONCLUSIVE, f"{describe(expression)} could not be measured: {limit.reason}"
    )


def _verdict(
    wanted: Measure,
    measurement: Measurement,
    relation: str,
    limit: Measurement,
    compare: Callable[[Bounds], Result],
) -> Verdict:
    """Return the verdict on a measurement that must have a relation, such as `<`, to a limit."""
    limit = replace(limit, unit=measurement.unit)
    requirement = f"{relation} {limit.text}"
    data = {
        "value": measurement.value,
        "unit": measurement.unit,
        "samples": measurement.samples,
        **measurement.data,
    }
    if better := better_when(wanted.name, measurement.unit):
        data["better"] = better
    if measurement.value is None:
        of_nodes = wanted.name == METRIC or MEASURES_BY_LABEL[wanted.name].of_nodes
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
        requirement = f"{relation} {bound}"
    text = ", ".join(filter(None, (f"{wanted.describe()} was {shown}{where}", measurement.note)))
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
            filter(None, (measurement.reason if low < high else "", limit.reason))
        )
        text = f"{text}: {'; '.join(reasons)}"
    return Verdict(result, text, requirement, measurement.evidence, data)
