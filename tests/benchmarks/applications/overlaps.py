"""The scenario with overlapping requests, which must find exactly the confirmed races."""

import json
import shlex
import shutil
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from planc_vocabulary.result_kinds import ResultKind

from .manifest import Application, Race
from .measurement import Run, reports_of, run

SCENARIO = "requests_that_overlap"


@dataclass(frozen=True)
class Finding:
    harm: str
    table: str
    """That of its `xfail` line."""
    replay: str
    incident: str = ""


@dataclass(frozen=True)
class Exploration:
    run: Run
    findings: Sequence[Finding]
    trials_left: int
    tested: int = 0
    """The number of operations that had all of their trials."""

    def surprises(self, races: Sequence[Race]) -> list[str]:
        found = Counter(f"{each.harm} in {each.table}" for each in self.findings)
        wanted = Counter(f"{each.harm} in {each.table}" for each in races)
        is_explained = self.run.verdict == ("failed" if found else "passed")
        return [
            *(f"unconfirmed {each}" for each in found - wanted),
            *(f"missed {each}" for each in wanted - found),
            *([] if is_explained else [f"unexpected verdict: {self.run.verdict}"]),
        ]

    def finding_of(self, race: Race) -> Finding | None:
        alike = (e for e in self.findings if (e.harm, e.table) == (race.harm, race.table))
        return next(alike, None)


def explore(project: Path) -> Exploration:
    return _explore(project, "overlaps", "-k", SCENARIO)


def replay_with_fix(
    project: Path, application: Application, fix: str, finding: Finding
) -> Exploration:
    """Copy a fix over the project, where it stays, and run the replay command of a finding."""
    shutil.copytree(application.folder / "fixes" / fix, project, dirs_exist_ok=True)
    _program, _verb, *options = shlex.split(finding.replay)
    return _explore(project, fix, *options)


def _explore(project: Path, step: str, *options: str) -> Exploration:
    result = run(project, *options, step=step)
    summaries = reports_of(project, step).glob("*/scenarios/*/summary.json")
    checks = [each for path in summaries for each in json.loads(path.read_bytes())["expectations"]]
    findings = [
        Finding(
            each["symptom"],
            next(iter(each["data"]["tables"]), ""),
            each["data"]["replay"],
            each["data"].get("incident", ""),
        )
        for each in checks
        if each["kind"] == ResultKind.RACE
    ]
    left = sum(each["data"].get("trials_left", 0) for each in checks)
    states = [state for each in checks for state in each["data"].get("writes", {}).values()]
    return Exploration(result, findings, left, states.count("tested"))
