"""The measures of the last seconds of a running load, which a condition watches."""

from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.checkers.measures import Measurement, measure
from planc_runtime.checkers.measures.prometheus import of_metric
from planc_runtime.engine.monitor.metrics_scraper import MetricsScraper
from planc_runtime.engine.monitor.prometheus_parser import LabelValues
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.history import History
from planc_runtime.history.errors_of_nodes import at_nodes
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import is_stream_event
from planc_runtime.history.scraped_metric import ScrapedMetric
from planc_runtime.history.windows import Intervals, Timeline
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.expressions.expr import value_of
from planc_runtime.plan.expressions.node_targets import nodes_in
from planc_runtime.plan.statements.expectations import LAST_LOOK, Measure, placed
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import as_text
from planc_vocabulary.measures import MEASURES_BY_LABEL
lazy from planc_runtime.engine.clients.forgotten_keys import mark_forgotten_keys

INTERVAL = 1.0
"""Seconds between two evaluations of a watched measure."""
WINDOW = 5.0
"""The seconds of load over which it is computed."""
_MIN_LOAD_SECONDS = 0.5
"""The age below which a load has sent too few requests for a measure."""
_MAX_REQUEST_SECONDS = 60.0


@dataclass(frozen=True, slots=True)
class RecentMeasures:
    topology: Topology
    context: EvalContext
    oplog: OperationLog
    phases: RunPhases
    scraper: MetricsScraper

    def measure_recent(self, wanted: Measure, seconds: float, scope: Scope) -> Measurement:
        """Compute a measure over the last seconds of a load that runs, or has just ended.

        Raises Missing.
        """
        began, now = scope.names.get(LAST_LOOK) or (self.phases.load_since, self.context.now())
        if wanted.metric is not None:
            scraped, spans = self.scraped(wanted, scope), Intervals(((now - seconds, now),))
            return of_metric(str(value_of(wanted.metric, scope)), wanted.stat or "", scraped, spans)
        nodes = self.covered_nodes(wanted, scope)
        if began is None or now - began < _MIN_LOAD_SECONDS:
            raise Missing("no load was running")
        start = max(began, now - seconds)
        history = self.oplog.history.operations
        first = bisect_left(history, start - _MAX_REQUEST_SECONDS, key=lambda each: each.invoked)
        self.mark_forgotten_keys(history[first:])
        # A request that timed out counts when it ends. One in flight has no outcome yet.
        recent = [
            each
            for each in (history[first:] if nodes is None else at_nodes(history[first:], nodes))
            if each.workload and each.completed is not None and each.completed >= start
            if wanted.on is None or each.workload == wanted.on.name
            if not is_stream_event(each)
        ]
        if not recent and MEASURES_BY_LABEL[wanted.name].type == "rate":
            return Measurement(0.0, "/s", 0)
        of = None if wanted.of is None else str(value_of(wanted.of, scope))
        return measure(wanted.name, History(recent), Timeline(start, now), of=of, stat=wanted.stat)

    def mark_forgotten_keys(self, operations: Sequence[Operation]) -> None:
        if any(each.reply_class is ReplyClass.NOT_FOUND for each in operations):
            mark_forgotten_keys(operations, self.oplog, self.phases, self.topology)

    def scraped(self, wanted: Measure, scope: Scope) -> dict[str, ScrapedMetric]:
        labels = value_of(wanted.labels, scope) if wanted.labels is not None else {}
        selector = {str(name): _label(name, value) for name, value in dict(labels).items()}
        name = str(value_of(wanted.metric, scope))
        return self.scraper.scraped(self.nodes_of(wanted.target, scope), name, selector)

    def nodes_of(self, target: Any, scope: Scope) -> list[ClusterNode]:
        scope = replace(scope, rng=self.context.rng("gauges"))
        named = {(e.cluster, e.name) for e in nodes_in(target, scope)}
        return [node for node in self.topology.nodes() if (node.cluster, node.name) in named]

    def covered_nodes(self, wanted: Measure, scope: Scope) -> tuple[str, ...] | None:
        """Return the display names of the nodes whose operations count, or None for all."""
        if wanted.nodes is None:
            return None
        return tuple(each.display_name for each in self.nodes_of(wanted.nodes, scope))

    def subject_of(self, wanted: Measure, scope: Scope) -> str:
        """Return a text that differs if the names of a scope make a measure another one."""
        nodes = self.nodes_of(wanted.target, scope) if wanted.target is not None else ()
        values = [value_of(each, scope) for each in (wanted.metric, wanted.labels)]
        window = placed(wanted.window, scope, self.phases.origin)
        names = [each.display_name for each in nodes]
        return repr((names, self.covered_nodes(wanted, scope), values, window))


def _label(name: str, value: Any) -> LabelValues:
    """Raises Missing for a value that could select no series."""
    items = value if isinstance(value, list | tuple) else [value]
    if not items or any(isinstance(each, list | tuple | dict) for each in items):
        raise Missing(f"the label `{name}` needs a string, a number, a range or a list of them")
    found = tuple((e.low, e.high) if isinstance(e, Range) else as_text(e) for e in items)
    return found[0] if len(found) == 1 and isinstance(found[0], str) else found
