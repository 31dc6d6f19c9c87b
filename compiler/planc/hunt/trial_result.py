"""What came of one run of a hunt."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from planc.hunt.base_scenario import CHECKS, OVER_TIME, in_one_line
from planc.hunt.fault_model import DOWN
from planc.hunt.plan_printer import Case
from planc.hunt.state_coverage import Failover, Visited, events_in, failover, story, visited
from planc.runner.violations import Violation, read_violations
from planc_runtime.results.progress import ScenarioResult


@dataclass(frozen=True)
class Tried:
    verdict: str
    broken: tuple[Violation, ...] = ()
    """What did not hold, guarantees first."""
    because: str = ""
    simulated: float = 0.0
    """Seconds of cluster life."""
    visited: Visited = field(default_factory=Visited)
    failover: Failover | None = None
    story: tuple[str, ...] = ()

    def breaks(self, broken: Violation) -> Violation | None:
        return next((each for each in self.broken if each.text == broken.text), None)


def tried(case: Case, text: str, outcome: ScenarioResult, folder: Path) -> Tried:
    """Read a scenario's folder as a hunt does: faults that miss are usual, and lost calls."""
    try:
        summary = json.loads((folder / "summary.json").read_text("utf-8"))
    except (OSError, ValueError):
        return Tried("error", because=outcome.because)
    verdict, because = outcome.verdict, outcome.because
    failed = [
        _as_written(_with_witness(each, summary), text)
        for each in read_violations(folder)
        if verdict == "failed"
    ]
    guessed = [each for each in failed if case.start.guesses(each.text) and each.concern != "step"]
    broken = [*(each for each in failed if each.is_safety and each not in guessed), *guessed]
    if broken and _is_unfair(case, summary["faults"]):
        broken, because = [], "more nodes were down at once than they must bear"
    if verdict in ("failed", "inconclusive") and not broken:
        held = not failed and "passed" in (
            {each["result"] for each in summary["expectations"]} or {"passed"}
        )
        struck = any(each["hold"] == "installed" for each in summary["faults"])
        verdict = "passed" if held and struck else "inconclusive"
    events = list(events_in(folder))
    return Tried(
        verdict,
        tuple(broken),
        because,
        summary["duration"] or 0.0,
        visited(events),
        failover(events),
        tuple(story(events)) if broken else (),
    )


def _with_witness(broken: Violation, summary: Mapping[str, Any]) -> Violation:
    """Add what was seen: of a condition over time, what is measured is only when."""
    for each in summary["expectations"] if broken.text.startswith(OVER_TIME) else ():
        if each["line"] == broken.line and each["evidence"]:
            return replace(
                broken, measured=f"{'; '.join(each['evidence'][:2])} ({broken.measured})"
            )
    return broken


def _as_written(broken: Violation, text: str) -> Violation:
    """Return it in the plan's words, which a run does not know of a plan that is in no file."""
    number = broken.line.rpartition(":")[2]
    line = "".join(text.split("\n")[int(number) - 1 : int(number)]) if number.isdigit() else ""
    return replace(broken, text=in_one_line(line)) if line.lstrip().startswith(CHECKS) else broken


def _is_unfair(case: Case, faults: Sequence[Mapping[str, Any]]) -> bool:
    """Say whether faults came together that were drawn apart: one waits until there is a leader."""
    drawn = [each for each in case.strikes if each.down and not each.own]
    downs = [each for each in faults if each["kind"] in DOWN and each["hold"] == "installed"]
    return bool(drawn) and any(
        sum(len(other["targets"]) for other in downs
            if other["start"] <= each["start"] < (other["end"] or float("inf")))
        > sum(min(arena.bearable, len(arena.nodes)) for arena in case.start.arenas)
        for each in downs
    ) and any(arena.bearable < len(arena.nodes) for arena in case.start.arenas)  # fmt: skip
