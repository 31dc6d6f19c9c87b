"""Builder of the data for each scenario's interactive HTML timeline, within a page size budget.

A page has a bounded size. Operations are sampled, and the middle of a long log is omitted. If a
plan has very many scenarios, as with `--repeat 200`, those that passed are the first to lose their
timeline.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.report import inline_assets
from planc_runtime.report.flow_summary import flow_rows
from planc_runtime.report.model import PlanReport, ScenarioReport
from planc_runtime.report.node_logs import HEAD, TAIL, Log, read_logs
from planc_runtime.report.node_messages import read_messages
from planc_runtime.report.node_role_timeline import ScenarioEvents, class_of
from planc_runtime.report.operation_columns import (
    LIMIT,
    MICRO,
    Columns,
    bands,
    count_rows,
    encoded,
    read_columns,
)
from planc_runtime.results.failure_text import stories_of
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.result_kinds import ResultKind

PAGE = 200_000
"""The maximum number of individual operations on a page, shared by all its scenarios."""
LOGS = 4 * 1024 * 1024
"""The maximum number of log bytes on a page, before compression."""
MIN_OPERATIONS = 1_000
HISTORY = "history.jsonl"
MAX_TIMELINES = 60
"""The maximum number of timelines on a page, because a browser could not open a thousand. Scenarios
that did not pass have priority. The others keep their tables and their files.
"""
MAX_EXPANDED = 3
"""The number of scenarios that did not pass and are expanded when the page loads."""


@dataclass(frozen=True)
class PageShares:
    """Each scenario's share of the page."""

    operations: float
    logs: float
    opened: frozenset[str]
    drawn: frozenset[str]


def shares_of(plan: PlanReport) -> PageShares:
    """Divide the page among a plan's scenarios."""
    worst_first = sorted(plan.scenarios, key=lambda each: each.is_success)
    drawn = worst_first[:MAX_TIMELINES]
    operations = sum(min(count_rows(each.folder / HISTORY), LIMIT) for each in drawn)
    logs = sum(len(each.summary.logs) for each in drawn) * (HEAD + TAIL)
    opened = [each for each in worst_first[:MAX_EXPANDED] if not each.is_success] or worst_first[:1]
    return PageShares(
        operations=min(1.0, PAGE / max(1, operations)),
        logs=min(1.0, LOGS / max(1, logs)),
        opened=frozenset(each.name for each in opened),
        drawn=frozenset(each.name for each in drawn),
    )


def timeline_data(
    scenario: ScenarioReport, scenario_events: ScenarioEvents, shares: PageShares
) -> str:
    """Return the packed data of one scenario's timeline."""
    columns = read_columns(scenario.folder / HISTORY)
    limit = max(MIN_OPERATIONS, int(shares.operations * min(len(columns), LIMIT)))
    failed_at = _failed_at(scenario.summary, scenario_events.length)
    logs = read_logs(scenario.folder, scenario.summary.logs, shares.logs, failed_at)
    data = _data(scenario.summary, scenario_events, columns, limit, logs)
    data["failed_at"] = failed_at
    around = _around(scenario.summary, scenario_events, columns)
    if messages := read_messages(scenario.folder, around, 1 / len(shares.drawn)):
        data |= {"messages": messages, "around": around[0] if around else 0.0}
    return inline_assets.packed(data)


def _data(
    summary: ScenarioSummary,
    scenario_events: ScenarioEvents,
    columns: Columns,
    limit: int,
    logs: Sequence[Log],
) -> dict[str, Any]:
    """Return the data that the timeline script draws, as JSON values."""
    evidence, culprits = _evidence(summary)
    return {
        "length": scenario_events.length,
        "unit": "virtual s" if summary.backend == "sim" else "seconds",
        "alternative": _alternative(summary, scenario_events, len(columns)),
        "lanes": [
            {
                "node": lane.node,
                "service": lane.service,
                "segments": [[s.start, s.end, s.role, s.detail] for s in lane.displayed()],
                **({"versions": lane.versions} if lane.versions else {}),
                **({"restarts": lane.restarts} if lane.restarts else {}),
            }
            for lane in scenario_events.lanes
        ],
        "faults": [
            fault.model_dump(mode="json") | {"family": class_of(fault), "label": fault.label}
            for fault in summary.faults
        ],
        "moments": [
            {"at": m.at, "kind": m.kind, "text": m.text, "line": m.line}
            for m in scenario_events.moments
        ],
        "operations": encoded(columns, evidence, limit),
        "bands": bands(columns, scenario_events.length),
        "flows": flow_rows(columns),
        "evidence": sorted(evidence),
        "culprits": sorted(culprits),
        "logs": [
            {
                "node": log.node,
                "lines": log.lines,
                "times": log.times,
                "gaps": log.gaps,
            }
            for log in logs
        ],
    }


def _failed_at(summary: ScenarioSummary, length: float) -> float | None:
    """Return when the first failure of the timeline's run showed, or None if it has none."""
    reported = next((each for each in stories_of(summary) if each.rounds[0].run is None), None)
    if reported is None:
        return None
    # A run that passes does not pay for this import.
    from planc_runtime.results.story_builder import period_of

    failure, witness = reported.rounds[0], reported.story.witness
    if witness and failure.kind is not ResultKind.UNEXPECTED_EXIT:
        return witness.read_at or (witness.wrong_at if witness.wrong_at < length else witness.sent)
    if period := period_of(failure):
        return period[0]
    return length if failure.at is None else failure.at


def _around(
    summary: ScenarioSummary, scenario_events: ScenarioEvents, columns: Columns
) -> list[float]:
    """Return the times of interest in order of priority: counterexample operations, faults,
    failures.
    """
    evidence, culprits = _evidence(summary)
    due = {index: at / MICRO for index, at in zip(columns.index, columns.due, strict=True)
           if index in evidence}  # fmt: skip
    found = [due[index] for index in sorted(culprits) if index in due]
    found += [due[index] for index in sorted(evidence - culprits) if index in due]
    found += [fault.start for fault in summary.faults]
    return found + [moment.at for moment in scenario_events.moments if moment.kind == "failed"]


def _evidence(summary: ScenarioSummary) -> tuple[set[int], set[int]]:
    """Return the indices of all operations in counterexamples, and those of the culprits."""
    all_of, culprits = set(), set()
    for expectation in summary.expectations:
        data = expectation.data.get("evidence")
        if isinstance(data, dict):
            for operation in data.get("operations", ()):
                if isinstance(operation.get("id"), int):
                    all_of.add(operation["id"])
                    if operation.get("culprit"):
                        culprits.add(operation["id"])
    return all_of, culprits


def _alternative(summary: ScenarioSummary, scenario_events: ScenarioEvents, operations: int) -> str:
    """Return the text alternative of the timeline for screen readers."""
    nodes = ", ".join(lane.node for lane in scenario_events.lanes) or "no nodes"
    return (
        f"Timeline of {summary.title!r}: {scenario_events.length:.1f} s, {nodes}, "
        f"{len(summary.faults)} faults, {operations} operations."
    )
