"""Copy of a pair's project, in which planc runs against one installed version."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from .manifest import Pair
from .reproduction import BUG_SHOWN

BLIND = Path("plans/blind.plan")
INFORMED = Path("plans/informed.plan")
_REPOSITORY = Path(__file__).absolute().parents[3]
_POLL_SECONDS = 0.25


@dataclass(frozen=True)
class Hunt:
    status: int
    findings: Mapping[Path, float]
    """The seconds after which each finding was first saved, by its path in the project."""


class Workspace:
    def __init__(self, pair: Pair, installed: Path, root: Path, *, blind: bool) -> None:
        self.root = root
        self._pair = pair
        self._environment = {**os.environ, "LIB": str(installed), "PYTHONUNBUFFERED": "1"}
        shutil.copytree(pair.folder / "plans", root / "plans")
        shutil.copy(pair.folder / "planc.yaml", root)
        if blind:
            # A hunt infers faults from every plan of a project.
            (root / INFORMED).unlink()

    def run(self, plan: Path) -> str:
        """Return the verdict of a plan. The exit status would not tell a failure from an error."""
        reports = self.root / "runs" / plan.stem
        self._start(plan.stem, "-m", "planc", "run", str(plan), "--reports", str(reports)).wait()
        summary = reports / "summary.json"
        return str(json.loads(summary.read_bytes())["verdict"]) if summary.exists() else "error"

    def run_script(self) -> str:
        script = str(self._pair.folder / "reproduce.py")
        status = self._start("reproduce", script, PYTHONPATH=str(_REPOSITORY)).wait()
        return {0: "passed", BUG_SHOWN: "failed"}.get(status, "error")

    def hunt(self, options: Sequence[str]) -> Hunt:
        written, start = self._plans(), time.monotonic()
        findings: dict[Path, float] = {}
        with self._start("hunt", "-m", "planc", "hunt", *options) as process:
            while True:
                status = process.poll()
                present = self._plans() - written
                if present != findings.keys():
                    # A renamed finding is saved before its draft is removed.
                    time.sleep(_POLL_SECONDS)
                    seconds = time.monotonic() - start
                    findings = first_seen(findings, self._plans() - written, seconds)
                    self._record(findings)
                if status is not None:
                    return Hunt(status, findings)
                time.sleep(_POLL_SECONDS)

    def _record(self, findings: Mapping[Path, float]) -> None:
        times = {str(path): round(seconds, 1) for path, seconds in findings.items()}
        (self.root / "findings.json").write_text(json.dumps(times, indent=1) + "\n")
        print(f"{self.root.name}: {times}", file=sys.stderr, flush=True)

    def _plans(self) -> set[Path]:
        return {each.relative_to(self.root) for each in (self.root / "plans").rglob("*.plan")}

    def _start(self, log: str, *arguments: str, **variables: str) -> subprocess.Popen[bytes]:
        with (self.root / f"{log}.log").open("w") as output:
            return subprocess.Popen(
                [sys.executable, *arguments],
                cwd=self.root,
                env=self._environment | variables,
                stdout=output,
                stderr=output,
            )


def first_seen(
    earlier: Mapping[Path, float], present: Iterable[Path], now: float
) -> dict[Path, float]:
    """Date the present findings. Shrinking renames a finding, which then keeps its time."""
    times = {path: earlier.get(path, now) for path in present}
    added, removed = times.keys() - earlier.keys(), earlier.keys() - times.keys()
    if len(added) == len(removed) == 1:
        times[added.pop()] = earlier[removed.pop()]
    return times
