"""The values of measures in expressions, and the comparisons that the judge decides for them."""

from collections.abc import Callable, Hashable
from dataclasses import dataclass, field, replace
from math import nan
from typing import Any

from planc_runtime.checkers.measures import Measurement
from planc_runtime.checkers.measures.arithmetic import extent
from planc_runtime.checkers.measures.measurement import no_measurement
from planc_runtime.engine.judge.measures import judge_limit
from planc_runtime.engine.judge.overload_correction import AS_RECORDED
from planc_runtime.engine.judge.quantities import measurement_of
from planc_runtime.engine.judge.selection import no_mark
from planc_runtime.engine.monitor.resource_gauges import ResourceGauges
from planc_runtime.engine.record.claims import (
    Computed,
    Limit,
    Measured,
    MetricSamples,
    Quantity,
    Recent,
    WorkloadName,
)
from planc_runtime.engine.record.entries import Spared
from planc_runtime.engine.record.facts import Judgement
from planc_runtime.engine.state.fact_collector import FactCollector
from planc_runtime.engine.watches.recent_measures import INTERVAL, WINDOW, RecentMeasures
from planc_runtime.history.verdict import Result
from planc_runtime.history.windows import Window
from planc_runtime.plan.expressions.estimates import Estimate
from planc_runtime.plan.expressions.expr import value_of
from planc_runtime.plan.statements.expectations import LAST_LOOK, LINE_WINDOW, Measure, placed
from planc_runtime.plan.values.evaluation_errors import Incomparable, Missing, Undecided
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.measures import MEASURES_BY_LABEL, OPPOSITE_SYMBOLS
from planc_vocabulary.scenario_runs import Run


@dataclass(eq=False, slots=True)
class MeasureValues:
    """The `Arbiter` of a run's estimates."""

    recent: RecentMeasures
    gauges: ResourceGauges
    fact_collector: FactCollector
    _results: dict[Hashable, tuple[Any, Any]] = field(default_factory=dict)
    """What was computed since `_since`. Each result keeps alive the objects whose ids are its key.
    A watched condition is evaluated a hundred times a second, but measured only once.
    """
    _since: float = 0.0

    # --- taking a value ---

    async def read(self, wanted: Measure, scope: Scope) -> Estimate:
        """Return the value that a measure has now. Raises Undecided."""
        if self.fact_collector.recorder.summary.run is Run.STRESS:
            return Estimate(nan, self)  # Only its use needs the declared load.
        try:
            return Estimate(await self._quantity(wanted, scope), self)
        except Missing as missing:
            raise Undecided(missing.message) from None

    async def _quantity(self, wanted: Measure, scope: Scope) -> Quantity:
        if not wanted.is_watched:
            return await self._taken(wanted, scope)
        await wanted.fetch_nodes(scope)
        if LAST_LOOK in scope.names:
            return Recent(wanted.describe(), await self._seen(wanted, scope))
        self._forget_old_results()
        # The items of a comprehension can give one measure several subjects.
        key = id(wanted), self.recent.subject_of(wanted, scope)
        if key not in self._results:
            self._results[key] = wanted, Recent(wanted.describe(), await self._seen(wanted, scope))
        found: Recent = self._results[key][1]
        return found

    async def _taken(self, wanted: Measure, scope: Scope) -> Measured:
        measured = await self.measured(wanted, scope.names.get(LINE_WINDOW), scope)
        phases, run_results = self.fact_collector.phases, self.fact_collector.recorder.run_results
        if phases.blocks and not phases.is_in_block and not wanted.is_watched:
            run_results.append(Judgement(phases.now(), measured.workload, measured.of_nodes))
        self.fact_collector.note_nodes()
        return replace(measured, taken=self.fact_collector.current().progress)

    async def _seen(self, wanted: Measure, scope: Scope) -> Measurement:
        phases = self.fact_collector.phases
        if wanted.window is not None:
            found, since = self._measurement(await self._taken(wanted, scope)), phases.origin
        else:
            since = phases.now() - WINDOW
            try:
                found = self.recent.measure_recent(wanted, WINDOW, scope)
            except Missing as missing:
                found = no_measurement("", missing.message)
            found = replace(found, note=f"over the last {WINDOW:g} s")
        if wanted.target is None and (cause := self.fact_collector.overload.explain_delay(since)):
            return no_measurement(found.unit, cause)
        return found

    async def measured(self, wanted: Measure, window: Window | None, scope: Scope) -> Measured:
        """Return the facts of a measure. Its own window takes precedence. Raises Missing."""
        self.recent.mark_forgotten_keys(self.fact_collector.oplog.history.operations)
        await wanted.fetch_nodes(scope)
        readings = metric = None
        if wanted.metric is not None:
            metric = await self._metric(wanted, scope)
        elif wanted.target is not None:
            nodes = self.recent.nodes_of(wanted.target, scope)
            readings = self.gauges.readings(nodes, MEASURES_BY_LABEL[wanted.name].gauge)
        return Measured(
            wanted.name,
            wanted.describe(),
            wanted.stat,
            None if wanted.of is None else str(value_of(wanted.of, scope)),
            None if wanted.on is None else WorkloadName(wanted.on.name, wanted.on.key_name),
            placed(wanted.window or window, scope, self.fact_collector.phases.origin),
            self.fact_collector.phases.part_since,
            readings,
            metric,
            self.recent.covered_nodes(wanted, scope),
        )

    async def _metric(self, wanted: Measure, scope: Scope) -> MetricSamples:
        scraper, nodes = self.recent.scraper, self.recent.nodes_of(wanted.target, scope)
        await scraper.scrape(nodes)
        failures = {
            node.display_name: tuple((e.moment, e.reason) for e in scraper.last_failures(node))
            for node in nodes
            if node.running
        }
        name = str(value_of(wanted.metric, scope))
        return MetricSamples(name, self.recent.scraped(wanted, scope), failures)

    # --- operations on values ---

    def compute(self, symbol: str, *operands: Any) -> Estimate:
        return Estimate(Computed(symbol, tuple(map(quantity_of, operands))), self)

    def holds(self, left: Estimate, symbol: str, right: Any) -> bool:
        self.fact_collector.recorder.require_declared_load()
        subject, limit = left.quantity, quantity_of(right)
        found = self._remembered(self._decide, subject, symbol, limit)
        if isinstance(found, Missing):
            raise found.with_traceback(None)
        return bool(found)

    def _decide(self, subject: Quantity, symbol: str, limit: Quantity) -> bool | Missing:
        """Each node must meet a limit, so a comparison is false only if its opposite holds."""
        text = subject.text if isinstance(subject, Measured | Recent) else "the value"
        claim, verdicts = Limit(text, subject, text, symbol, (limit,)), []
        record = (
            self.fact_collector.current()
            if claim.measures
            else self.fact_collector.recorder.run_results.record
        )
        for holds, wanted in ((True, symbol), (False, OPPOSITE_SYMBOLS[symbol])):
            verdicts.append(verdict := judge_limit(replace(claim, symbol=wanted), record))
            if verdict.result is Result.PASSED:
                for excuse in verdict.excuses:
                    self.fact_collector.recorder.run_results.append(Spared(excuse))
                return holds
        if all(each.result is Result.FAILED for each in verdicts):
            seen = "; ".join(each.measured for each in verdicts)
            return Incomparable(f"`{text} {verdicts[0].wanted}` holds for only some nodes: {seen}")
        open_ = next(each for each in verdicts if each.result is Result.INCONCLUSIVE)
        return Undecided(open_.measured, is_measured=open_.data.get("value") is not None)

    def exactly(self, estimate: Estimate) -> float:
        self.fact_collector.recorder.require_declared_load()
        found: Measurement = self._remembered(self._measurement, estimate.quantity)
        if found.value is None or not extent(found).is_exact:
            reason = found.reason or "its nodes have different values"
            raise Undecided(f"a measure is needed as one exact number, but {reason}")
        return found.value

    def text(self, estimate: Estimate) -> str:
        found: Measurement = self._remembered(self._measurement, estimate.quantity)
        if found.value is None:
            return f"not known: {found.reason}"
        return " ".join(filter(None, (found.text, found.note)))

    def _measurement(self, quantity: Quantity) -> Measurement:
        try:
            return measurement_of(
                quantity, self.fact_collector.recorder.run_results.record, AS_RECORDED
            )
        except (KeyError, Missing) as missing:
            return no_measurement("", no_mark(missing))

    def _remembered(self, function: Callable[..., Any], *arguments: Any) -> Any:
        key = function.__name__, *map(_key, arguments)
        if key not in self._results:
            self._results[key] = arguments, function(*arguments)
        return self._results[key][1]

    def _forget_old_results(self) -> None:
        if (now := self.fact_collector.phases.now()) >= self._since + INTERVAL:
            self._results, self._since = {}, now


def quantity_of(value: Any) -> Quantity:
    found: Quantity = value.quantity if isinstance(value, Estimate) else float(value)
    return found


def _key(part: Quantity | str) -> Hashable:
    if isinstance(part, Computed):
        return part.symbol, *map(_key, part.operands)
    return (id(part),) if isinstance(part, Measured | Recent) else part
