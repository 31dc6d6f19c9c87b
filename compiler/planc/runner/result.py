"""The progress lines of a run as values."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass, field
from typing import Any

OK_VERDICTS = frozenset({"passed", "skipped"})
_REPETITION = re.compile(r"[-\[]planc_repeat\d+\]?$")
"""How pytest's id of a test says which repetition it is."""


@dataclass(frozen=True, slots=True)
class ScenarioResult:
    """How one scenario ended."""

    id: str
    plan: str
    title: str
    line: str
    verdict: str
    because: str
    wall: float
    folder: str
    """Relative to the reports' folder."""
    replay: str
    seed: int = 0
    remarks: tuple[str, ...] = ()
    """What its author would want to know, although nothing in the plan asks about it."""
    skip: str = ""
    """Why it was skipped: "declared" by the plan, or something it needs is "unavailable"."""

    @property
    def unavailable(self) -> bool:
        return self.verdict == "skipped" and self.skip == "unavailable"

    @property
    def green(self) -> bool:
        return self.verdict in OK_VERDICTS

    @property
    def case(self) -> str:
        """The test without its repetition: the same for all runs of a scenario's row."""
        return _REPETITION.sub("", self.id)

    @property
    def function(self) -> str:
        """The name of the test's function, which all cases of a scenario share."""
        return self.id.rpartition("::")[2].partition("[")[0]


@dataclass(slots=True)
class RunningScenario:
    id: str
    title: str
    line: str
    since: float
    """On the watcher's clock."""
    phase: str = ""
    text: str = ""


@dataclass(slots=True)
class RunProgress:
    """What is known of a run so far."""

    expected: int | None = None
    backend: str = ""
    seed: int | None = None
    running: dict[str, RunningScenario] = field(default_factory=dict)
    outcomes: list[ScenarioResult] = field(default_factory=list)
    trouble: str = ""
    help: str = ""
    finished: bool = False
    wants_terminal: bool = False
    """Whether a debugger has asked for the terminal."""

    def take(self, line: str, now: float) -> ScenarioResult | None:
        """Take one line in; return the outcome when it ends a scenario. Nonsense is ignored."""
        try:
            event = json.loads(line)
            kind = event["kind"]
        except (ValueError, KeyError, TypeError):
            return None
        match kind:
            case "session":
                self.expected = event.get("scenarios")
                self.backend = str(event.get("backend", ""))
                self.seed = event.get("seed")
            case "begin":
                id = str(event.get("id"))
                title, place = str(event.get("title", id)), str(event.get("line", ""))
                self.running[id] = RunningScenario(id, title, place, now)
            case "phase" if event.get("id") in self.running:
                started = self.running[event["id"]]
                started.phase = str(event.get("phase") or started.phase)
                started.text = str(event.get("text", ""))
            case "end":
                return self._end(event)
            case "trouble":
                self.trouble = str(event.get("text", ""))
                self.help = str(event.get("help", ""))
            case "terminal":
                self.wants_terminal = True
            case "finished":
                self.finished = True
        return None

    def _end(self, event: dict[str, Any]) -> ScenarioResult:
        self.running.pop(str(event.get("id")), None)
        outcome = ScenarioResult(
            id=str(event.get("id")),
            plan=str(event.get("plan", "")),
            title=str(event.get("title", event.get("id"))),
            line=str(event.get("line", "")),
            verdict=str(event.get("verdict", "error")),
            because=str(event.get("because", "")),
            wall=float(event.get("wall") or 0.0),
            folder=str(event.get("folder", "")),
            replay=str(event.get("replay", "")),
            seed=int(event.get("seed") or 0),
            remarks=tuple(map(str, event.get("remarks") or ())),
            skip=str(event.get("skip") or ""),
        )
        self.outcomes.append(outcome)
        return outcome
