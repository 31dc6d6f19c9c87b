"""The steps of a team in a prepared project: `planc init` with the recording, and `planc run`."""

import json
import os
import subprocess
import sys
import time
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path

from .project import RECORDING, VARIABLES


@dataclass(frozen=True)
class Learned:
    status: int
    seconds: float
    plan: str
    """It is empty if none was written."""


@dataclass(frozen=True)
class Run:
    verdict: str
    """That of the report, or `error` without a report."""
    seconds: float


def learn(project: Path) -> Learned:
    status, seconds = _planc(project, "init", "init", "--record", RECORDING)
    plan = project / "plans/stack.plan"
    return Learned(status, seconds, plan.read_text() if plan.exists() else "")


def delete_lines(project: Path, unwanted: Collection[str]) -> None:
    plan = project / "plans/stack.plan"
    lines = plan.read_text().splitlines(keepends=True)
    plan.write_text("".join(line for line in lines if line.strip() not in unwanted))


def add_lines(project: Path, lines: Collection[str]) -> None:
    plan, opening = project / "plans/stack.plan", "explore together {\n"
    added = "".join(f"    {line}\n" for line in lines)
    plan.write_text(plan.read_text().replace(opening, opening + added, 1))


def run(project: Path, *options: str, step: str = "run") -> Run:
    """Each step has its own log and reports, so that it inherits no verdict."""
    reports = reports_of(project, step)
    _, seconds = _planc(project, step, "run", "--reports", str(reports), *options)
    summary = reports / "summary.json"
    return Run(
        json.loads(summary.read_bytes())["verdict"] if summary.exists() else "error", seconds
    )


def reports_of(project: Path, step: str) -> Path:
    return project / "reports" / step


def log_of(project: Path, step: str) -> Path:
    """It is outside the project, which planc reads."""
    return project.with_name(f"{project.name}.{step}.log")


def _planc(project: Path, step: str, *arguments: str) -> tuple[int, float]:
    start = time.monotonic()
    with log_of(project, step).open("w") as log:
        status = subprocess.call(
            [sys.executable, "-m", "planc", *arguments],
            cwd=project,
            env=os.environ | VARIABLES,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
        )
    return status, time.monotonic() - start
