"""Expectations on logs, which select the logs and time spans for the checkers."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from planc_runtime.checkers.log_patterns import Log, no_line_matches
from planc_runtime.checkers.reached_states import was_reached
from planc_runtime.history.log_timestamps import LogSizes, read_arrivals
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Intervals, Timeline, Window
from planc_runtime.plan.expectations import NoLogLine, Reached
from planc_runtime.plan.expr import value_of
from planc_runtime.plan.node_targets import nodes_in
from planc_runtime.plan.scope import Missing

if TYPE_CHECKING:
    from planc_runtime.engine.nodes.node import ClusterNode
    from planc_runtime.engine.stage import Stage


def no_log_line(wanted: NoLogLine, window: Window | None, stage: Stage) -> Verdict:
    """Check that none of the selected nodes has logged a matching line."""
    try:
        pattern = str(value_of(wanted.pattern, stage.scope()))
        nodes = _nodes(wanted.target, stage)
        timeline = _timeline(stage)
        spans = _spans(wanted.window or window, timeline)
        excepted = [timeline.intervals(each) for each in wanted.excepted]
    except (Missing, KeyError) as missing:
        return Verdict(Result.INCONCLUSIVE, _reason(missing), wanted.describe())
    return no_line_matches(
        pattern,
        _logs(nodes, stage),
        ignoring_case=wanted.ignoring_case,
        window=spans,
        excepted=excepted,
        wanted=wanted.describe(),
    )


def reached(wanted: Reached, window: Window | None, stage: Stage) -> Verdict:
    """Check that one of the selected nodes has logged a state."""
    try:
        name = str(value_of(wanted.name, stage.scope()))
        nodes = _nodes(wanted.target, stage)
        timeline = _timeline(stage)
        spans = _spans(wanted.window or window, timeline)
    except (Missing, KeyError) as missing:
        return Verdict(Result.INCONCLUSIVE, _reason(missing), wanted.describe())
    return was_reached(
        name,
        _logs(nodes, stage),
        window=spans,
        faults=len(timeline.faults),
        wanted=wanted.describe(),
    )


def _timeline(stage: Stage) -> Timeline:
    """Return the timeline of the whole run, because logs begin before the load and outlast it."""
    return replace(stage.timeline(), start=0.0, end=stage.world.now())


def _spans(chosen: Window | None, timeline: Timeline) -> Intervals | None:
    """Return the spans in which lines count, or None for all. Raises Missing if there are none."""
    if chosen is None:
        return None
    spans = timeline.intervals(chosen)
    if not spans.spans:
        raise Missing(f"the run has no part that is {chosen}")
    return spans


def _reason(missing: Missing | KeyError) -> str:
    if isinstance(missing, Missing):
        return missing.message
    return f"the mark {missing.args[0]!r} was never set"


def _logs(nodes: Sequence[ClusterNode], stage: Stage) -> list[Log]:
    for node in nodes:
        stage.arrivals.look(node)
    noted = read_arrivals(stage.folder / "arrivals.jsonl")
    return [
        Log(node.name, node.placement.log, noted.get(node.placement.log.name, LogSizes()))
        for node in nodes
        # A spare that was never started has no log yet.
        if node.starts or node.placement.log.exists()
    ]


def _nodes(target: Any, stage: Stage) -> list[ClusterNode]:
    """Return the nodes whose logs count. Raises Missing if the target does not exist."""
    if target is None:
        return list(stage.patients())
    named = {(node.cluster, node.name) for node in nodes_in(target, stage.scope())}
    return [node for node in stage.patients() if (node.cluster, node.name) in named]
