"""The searches of node logs that expectations ask for."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from numbers import Number
from typing import Any

from planc_runtime.backends.catalog import traits_of
from planc_runtime.checkers.log_patterns import Log, find_matches
from planc_runtime.engine.judge.selection import no_mark
from planc_runtime.engine.monitor.log_timestamp_recorder import LogTimestamps
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.record.claims import Observed, SearchedLogs, SearchedMarkers, Seen
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.history.log_timestamps import LogSizes, read_arrivals
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Intervals, Timeline, Window
from planc_runtime.plan.expressions.compound_expr import Call
from planc_runtime.plan.expressions.expr import subexpressions, value_of
from planc_runtime.plan.expressions.node_targets import nodes_in
from planc_runtime.plan.expressions.written_cells import inserted_value
from planc_runtime.plan.statements.expectations import NoLogLine, Reached, placed
from planc_runtime.plan.values.comparisons import with_type
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.value_formatting import as_text
lazy from planc_runtime.checkers.reached_log_markers import find_markers
lazy from planc_vocabulary.log_searches import log_pattern

_OUTPUT_DELAY = 0.25
"""Seconds by which a line may follow the response: many servers log afterwards, and a container's
output passes through its engine.
"""


@dataclass(frozen=True, slots=True)
class LogChecks:
    """Makes a claim of what a search has found."""

    config: ScenarioConfig
    topology: Topology
    context: EvalContext
    phases: RunPhases
    log_timestamps: LogTimestamps

    async def prepare(self, expectation: Any) -> None:
        """Fetch the nodes whose logs an expectation reads, and wait for their output."""
        checks = (e for e in subexpressions(expectation) if isinstance(e, NoLogLine | Reached))
        await self.context.fetch(*(each.target for each in checks))
        await self.wait_for_output(expectation)

    async def wait_for_output(self, expectation: Any) -> None:
        """Let the lines that real nodes are writing arrive, if an expectation reads a log."""
        if not traits_of(self.topology.world.name).simulated and any(
            isinstance(each, NoLogLine | Reached) or (isinstance(each, Call) and each.name == "log")
            for each in subexpressions(expectation)
        ):
            await asyncio.sleep(_OUTPUT_DELAY)

    def no_log_line(self, wanted: NoLogLine, window: Window | None) -> Observed:
        """Search the logs of the selected nodes for a pattern."""
        try:
            pattern, nodes = self._subject(wanted)
        except (Missing, KeyError) as missing:
            return Seen(Verdict(Result.INCONCLUSIVE, no_mark(missing), wanted.describe()))
        return self._search(wanted, window, pattern, nodes)

    def repetition(
        self, wanted: NoLogLine, window: Window | None
    ) -> Callable[[], Awaitable[Observed]]:
        """Return a function that repeats a check which has just passed.

        It keeps the pattern and the nodes, because a variable or the leader may change meanwhile.
        """
        pattern, nodes = self._subject(wanted)

        async def repeat() -> Observed:
            await self.wait_for_output(wanted)
            return self._search(wanted, window, pattern, nodes)

        return repeat

    def _subject(self, wanted: NoLogLine) -> tuple[str, list[ClusterNode]]:
        """Return the regular expression and the nodes. Raises Missing."""
        scope = self.context.scope()
        value = inserted_value(wanted.pattern, scope)
        if not isinstance(value, str | bytes | Number):
            raise Missing(f"the logs are searched for a string, but this is {with_type(value)}")
        text = as_text(value)
        if wanted.search != "matches" and "\n" in text:
            raise Missing("no line can have a text with a line break; search for one of its lines")
        return log_pattern(wanted.search, text), self._nodes(wanted.target)

    def _search(
        self, wanted: NoLogLine, window: Window | None, pattern: str, nodes: Sequence[ClusterNode]
    ) -> Observed:
        try:
            timeline = self.phases.whole_run()
            spans = _spans(self._placed(wanted.window or window), timeline)
            excepted = [timeline.intervals(self._placed(each) or each) for each in wanted.excepted]
        except (Missing, KeyError) as missing:
            return Seen(Verdict(Result.INCONCLUSIVE, no_mark(missing), wanted.describe()))
        matches = find_matches(
            pattern,
            self._logs(nodes),
            ignoring_case=wanted.ignoring_case,
            window=spans,
            excepted=excepted,
        )
        return SearchedLogs(wanted.describe(), matches)

    def _placed(self, window: Window | None) -> Window | None:
        return placed(window, self.context.scope(), self.phases.origin)

    def reached(self, wanted: Reached, window: Window | None) -> Observed:
        """Search the logs of the selected nodes for the marker of a state."""
        try:
            name = str(value_of(wanted.name, self.context.scope()))
            nodes = self._nodes(wanted.target)
            timeline = self.phases.whole_run()
            spans = _spans(self._placed(wanted.window or window), timeline)
        except (Missing, KeyError) as missing:
            return Seen(Verdict(Result.INCONCLUSIVE, no_mark(missing), wanted.describe()))
        markers = find_markers(name, self._logs(nodes), window=spans)
        return SearchedMarkers(wanted.describe(), markers, len(timeline.faults))

    def _logs(self, nodes: Sequence[ClusterNode]) -> list[Log]:
        for node in nodes:
            self.log_timestamps.record_size(node)
        log_sizes = read_arrivals(self.config.folder / "arrivals.jsonl")
        return [
            Log(node.display_name, node.save_log(), log_sizes.get(node.log_path.name, LogSizes()))
            for node in nodes
            # A spare that was never started has no log yet.
            if node.starts or node.log.exists()
        ]

    def _nodes(self, target: Any) -> list[ClusterNode]:
        """Return the nodes whose logs count. Raises Missing if the target does not exist."""
        if target is None:
            return list(self.topology.nodes())
        named = {(node.cluster, node.name) for node in nodes_in(target, self.context.scope())}
        return [node for node in self.topology.nodes() if (node.cluster, node.name) in named]


def _spans(window: Window | None, timeline: Timeline) -> Intervals | None:
    """Return the spans in which lines count, or None for all. Raises Missing if there are none."""
    if window is None:
        return None
    spans = timeline.intervals(window)
    if not spans.spans:
        raise Missing(f"the run has no part that is {window}")
    return spans
