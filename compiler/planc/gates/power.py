"""What the greens of a run would have noticed: read from what its scenarios left."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from planc.gates.thresholds import Gate, GateVerdict, at_least, percent
from planc.runner.flake_rates import wilson
from planc.runner.result import ScenarioResult


@dataclass(slots=True)
class Strength:
    """The invented violations of one expectation, over all runs of its scenario."""

    line: str
    text: str
    noticed: int = 0
    invented: int = 0

    @property
    def share(self) -> float:
        """Return the share that was noticed; where none could be invented, none was."""
        return self.noticed / self.invented if self.invented else 0.0

    def __str__(self) -> str:
        if not self.invented:
            return "no violation could be invented"
        low, high = wilson(self.noticed, self.invented)
        counted = f"{percent(self.share)}, {self.noticed} of {self.invented}"
        return f"{counted} (95 % interval {percent(low)} to {percent(high)})"


def strengths(outcomes: Sequence[ScenarioResult], reports: Path) -> list[Strength]:
    """Return what each expectation on a history would have noticed, the weakest first."""
    found: dict[tuple[str, str, str], Strength] = {}
    for outcome in outcomes:
        for expectation, power in _powers(reports / outcome.folder):
            line, text = str(expectation.get("line")), str(expectation.get("text"))
            each = found.setdefault((outcome.plan, line, text), Strength(line, text))
            each.noticed += int(power.get("noticed", 0))
            each.invented += int(power.get("invented", 0))
    return sorted(found.values(), key=lambda each: each.share)


def _powers(folder: Path) -> Iterator[tuple[dict[str, Any], dict[str, Any]]]:
    try:
        summary = json.loads((folder / "summary.json").read_text(encoding="utf-8"))
    except (OSError, ValueError):
        return
    for expectation in summary.get("expectations", []):
        power = expectation.get("data", {}).get("power")
        if isinstance(power, dict):
            yield expectation, power


def power(outcomes: Sequence[ScenarioResult], reports: Path, share: float) -> Gate:
    """Judge the share of invented violations that the weakest expectation would have noticed."""
    wanted = f"at least {percent(share)} by each expectation on a history"
    found = strengths(outcomes, reports)
    if not found:
        nothing = "no expectation on a history held"
        return Gate("power", GateVerdict.UNKNOWN, nothing, wanted)
    below = [
        f"{each.line}  {each.text}: {each}"
        for each in found
        if at_least(each.noticed, each.invented, share) is GateVerdict.FAILED or not each.invented
    ]
    state = GateVerdict.FAILED if below else GateVerdict.PASSED
    return Gate("power", state, f"{found[0]}, the weakest of {len(found)}", wanted, below)
