"""Reads what one run of a scenario has left in its folder."""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from planc_vocabulary.controls.settings import RECORD

_WORST_FIRST = ("failed", "inconclusive", "passed")


@dataclass(frozen=True, slots=True)
class CheckResult:
    """The result of one line of a plan. Of a line in a loop it is the worst."""

    line: str
    text: str
    result: str
    measured: str


@dataclass(frozen=True)
class ScenarioRun:
    folder: Path
    summary: dict[str, Any]
    record: dict[str, Any]
    """See `planc_runtime.controls.result_records`. It is empty if the run ended early."""

    @classmethod
    def read(cls, folder: Path) -> ScenarioRun:
        return cls(folder, _read(folder / "summary.json"), _read(folder / RECORD))

    @property
    def test(self) -> str:
        """The name that selects this scenario, or this case of it: `PLAN::TEST[CASE]`."""
        return f"{self.field('source')}::{self.field('test')}"

    @property
    def verdict(self) -> str:
        return self.field("verdict") or "interrupted"

    @property
    def because(self) -> str:
        return self.field("because").partition("\n")[0]

    def field(self, name: str) -> str:
        return str(self.summary.get(name, ""))

    @property
    def checks(self) -> dict[str, CheckResult]:
        found: dict[str, CheckResult] = {}
        for each in self.summary.get("expectations", ()):
            text, measured = " ".join(each["text"].split()), each["measured"].partition("\n")[0]
            new = CheckResult(each["line"], text, each["result"], measured)
            both = (found.get(new.line, new), new)
            found[new.line] = min(both, key=lambda check: _WORST_FIRST.index(check.result))
        return found


def _read(path: Path) -> dict[str, Any]:
    try:
        found = json.loads(path.read_text(encoding="utf-8"))
    except (OSError, ValueError):
        return {}
    return found if isinstance(found, dict) else {}
