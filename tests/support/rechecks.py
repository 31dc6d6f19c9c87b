"""The comparison of stored verdicts with what `planc recheck` derives from the same folders."""

from pathlib import Path

from planc_runtime.engine.summary.replay import replay_scenario
from planc_runtime.results.summary import ScenarioSummary


def require_same_on_recheck(reports: Path) -> None:
    """Judge each scenario below a folder again. A run that passed a hunt's trial has no record."""
    for path in reports.rglob("record.jsonl"):
        if not (path.parent.parent / "summary.json").is_file() or path.parent == reports:
            live, again = ScenarioSummary.read(path.parent), replay_scenario(path.parent)
            assert outcome_of(again) == outcome_of(live), path.parent


def outcome_of(summary: ScenarioSummary) -> list[object]:
    results = [
        (each.line, each.text, each.result, each.kind, [excuse.name for excuse in each.excuses])
        for each in summary.expectations
    ]
    reasons = [(each.kind, each.line) for each in summary.reasons]
    return [summary.verdict, *results, *reasons]
