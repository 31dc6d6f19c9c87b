"""What `--changed-since` has left out: in the reports, and where nothing is left to run."""

from __future__ import annotations

import json
import posixpath
import re
import subprocess
import sys
from collections.abc import Callable, Sequence
from pathlib import Path

from planc.runner.selection import UnaffectedScenario


def report(reports: Path, left_out: Sequence[UnaffectedScenario], nothing_ran: str = "") -> None:
    """Add scenarios to the reports, each with why it was left out.

    Where nothing ran, the reports say so: those of an earlier run would be taken for this one's.
    """
    rows = [
        {
            "plan": each.plan.key,
            "title": each.scenario.title,
            "line": f"{posixpath.basename(each.plan.source)}:{each.scenario.line}",
            "source": each.plan.source,
            "severity": each.scenario.severity,
            "spared": each.because,
        }
        for each in left_out
    ]
    command = [sys.executable, "-m", "planc_runtime.report", str(reports), "--left-out"]
    command += ["--never-began", nothing_ran] if nothing_ran else []
    subprocess.run(command, input=json.dumps(rows).encode(), check=False, capture_output=True)


def matches_any(
    left_out: Sequence[UnaffectedScenario], names: str | None, tags: str | None
) -> bool:
    """Say whether `-k` and `-m` choose one that was left out: then they are no slip of the pen."""

    def is_meant(each: UnaffectedScenario) -> bool:
        marks = {*each.plan.tags, *each.scenario.tags}
        called = (each.scenario.title, each.scenario.test, each.plan.module.name)
        words = " ".join((*called, *marks)).lower()
        return _holds(tags, marks.__contains__) and _holds(names, lambda w: w.lower() in words)

    return any(map(is_meant, left_out))


def _holds(expression: str | None, fits: Callable[[str], bool]) -> bool:
    """Evaluate what pytest has accepted for `-k` or `-m`."""
    words = re.findall(r"[()]|[^\s()]+", expression or "")[::-1]

    def joined(word: str, part: Callable[[], bool]) -> list[bool]:
        found = [part()]
        while words and words[-1] == word:
            words.pop()
            found.append(part())
        return found

    def either() -> bool:
        return any(joined("or", lambda: all(joined("and", one))))

    def one() -> bool:
        word = words.pop() if words else ""
        if word == "(":
            found = either()
            del words[-1:]
            return found
        return not one() if word == "not" else fits(word)

    return not words or either()
