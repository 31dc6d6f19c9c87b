"""Builder of the data for each scenario's interactive HTML timeline, within a page size budget.

A page has a bounded size. Operations are sampled, and the middle of a long log is omitted. If a
plan has very many scenarios, as with `--repeat 200`, those that passed are the first to lose their
timeline.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.history.log_timestamps import has_exact_times
from planc_runtime.report import inline_assets
from planc_runtime.report.flow_summary import flow_rows
from planc_runtime.report.model import PlanReport, ScenarioReport
from planc_runtime.report.node_logs import HEAD, TAIL, Log, read_logs
from planc_runtime.report.node_role_timeline import ScenarioEvents, class_of
from planc_runtime.report.operation_columns import (
    LIMIT,
    Columns,
    bands,
    count_rows,
    encoded,
    error_samples,
    read_columns,
)
from planc_runtime.results.reported_stories import stories_of
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary
from planc_runtime.results.times_of_interest import failed_at, focus_of, further_stack_of, shown_at
from planc_vocabulary.result_kinds import OFFENDERS
lazy from planc_runtime.report.node_messages import read_messages

PAGE = 200_000
"""The maximum number of individual operations on a page, shared by all its scenarios."""
LOGS = 4 * 1024 * 1024
"""The maximum number of log bytes on a page, before compression."""
MIN_OPERATIONS = 1_000
HISTORY = "history.jsonl"
MESSAGES = "messages.jsonl"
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
    summary, length = scenario.summary, scenario_events.length
    failure = failed_at(summary, length)
    logs = read_logs(scenario.folder, summary.logs, shares.logs, failure)
    data = _data(summary, scenario_events, columns, limit, logs)
    data["failed_at"] = failure
    data["has_exact_log_times"] = has_exact_times(scenario.folder)
    data["moments"] += _moments_of_findings(scenario, length)
    if (scenario.folder / MESSAGES).is_file():
        focus, share = focus_of(summary, length), 1 / len(shares.drawn)
        data["messages"] = read_messages(scenario.folder / MESSAGES, focus, share)
    return inline_assets.packed(data)


def _moments_of_findings(scenario: ScenarioReport, length: float) -> Iterator[dict[str, Any]]:
    for finding in scenario.findings:
        stack = further_stack_of(finding.reported)
        if (at := stack.at if stack else shown_at(finding.reported, length)) is not None:
            witness = finding.reported.story.witness
            indices = (
                {witness.sent: witness.index, witness.read_at: witness.read_index}
                if witness
                else {}
            )
            yield {
                "at": at,
                "kind": "finding",
                "text": finding.headline,
                "line": finding.line,
                "finding": finding.id,
                "operation": indices.get(at),
                **({"stack": stack.folder} if stack else {}),
            }


def _data(
    summary: ScenarioSummary,
    scenario_events: ScenarioEvents,
    columns: Columns,
    limit: int,
    logs: Sequence[Log],
) -> dict[str, Any]:
    """Return the data that the timeline script draws, as JSON values."""
    marks, culprits = _marks(summary)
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
        "operations": encoded(columns, marks, limit),
        "samples": error_samples(columns, summary.errors),
        "bands": bands(columns, scenario_events.length),
        "flows": flow_rows(columns),
        "marks": sorted(marks.items()),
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


def _marks(summary: ScenarioSummary) -> tuple[dict[int, list[str]], set[int]]:
    """Return why each marked operation is marked, by its index, and the indices of the culprits."""
    reasons: dict[int, list[str]] = {}
    culprits = set()
    # The results of a scenario's other run refer to another history.
    for result in (each for each in summary.expectations if each.run is None):
        for index, role, is_culprit in _cited_operations(result):
            reasons.setdefault(index, []).append(f"{role} ({result.line}: {result.text})")
            if is_culprit:
                culprits.add(index)
    for index, role in _operations_of_accounts(summary):
        reasons.setdefault(index, [role])
    return {index: list(dict.fromkeys(texts)) for index, texts in reasons.items()}, culprits


def _operations_of_accounts(summary: ScenarioSummary) -> Iterator[tuple[int, str]]:
    """An account may quote operations that the smallest counterexample does without."""
    for reported in stories_of(summary):
        if (witness := reported.story.witness) and reported.rounds[0].run is None:
            last_right = witness.last_right
            roles = (
                (witness.index, "the operation that the failure describes"),
                (last_right.index if last_right else None, "the last right answer"),
                (witness.read_index, "the first wrong answer"),
            )
            check = f"{reported.story.line}: {reported.story.promise}"
            yield from ((at, f"{role} ({check})") for at, role in roles if at is not None)


def _cited_operations(result: ExpectationSummary) -> Iterator[tuple[int, str, bool]]:
    """Yield the index of each operation in a result, its role, and whether it is a culprit."""
    for index in result.data.get(OFFENDERS, ()):
        yield index, "breaks the limit", True
    proof = result.data.get("evidence")
    if not isinstance(proof, dict):
        return
    for operation in proof.get("operations", ()):
        if not isinstance(index := operation.get("id"), int):
            continue
        if operation.get("culprit"):
            yield index, operation.get("mark") or proof.get("mark") or "impossible", True
        elif index == proof.get("against"):
            yield index, "contradicts the operation with ✗", False
        else:
            yield index, "part of the counterexample", False


def _alternative(summary: ScenarioSummary, scenario_events: ScenarioEvents, operations: int) -> str:
    """Return the text alternative of the timeline for screen readers."""
    nodes = ", ".join(lane.node for lane in scenario_events.lanes) or "no nodes"
    return (
        f"Timeline of {summary.title!r}: {scenario_events.length:.1f} s, {nodes}, "
        f"{len(summary.faults)} faults, {operations} operations."
    )
