"""Copy of a pair's project, in which planc runs against one installed version."""

import json
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from planc.hunt.findings.finding_text import with_one_scenario
from planc.source.load import from_text
from planc.syntax import parse
from planc.syntax.nodes import Scenario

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
    """The seconds after which each finding or advisory was printed, by its path in the project."""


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
        # Without `--runxfail`, an advisory would be skipped.
        options = ("--reports", str(reports), "--", "--runxfail")
        self._start(plan.stem, "-m", "planc", "run", str(plan), *options).wait()
        summary = reports / "summary.json"
        return str(json.loads(summary.read_bytes())["verdict"]) if summary.exists() else "error"

    def run_script(self) -> str:
        script = str(self._pair.folder / "reproduce.py")
        status = self._start("reproduce", script, PYTHONPATH=str(_REPOSITORY)).wait()
        return {0: "passed", BUG_SHOWN: "failed"}.get(status, "error")

    def hunt(self, options: Sequence[str]) -> Hunt:
        start, log = time.monotonic(), self.root / "hunt.log"
        findings: dict[Path, float] = {}
        with self._start("hunt", "-m", "planc", "hunt", *options) as process:
            while True:
                status = process.poll()
                printed = printed_findings(log.read_text(errors="replace"))
                if new := [each for each in printed if each not in findings]:
                    findings |= dict.fromkeys(new, time.monotonic() - start)
                    self._record(findings)
                if status is not None:
                    # A finding may have been withdrawn since.
                    kept = {e: at for e, at in findings.items() if (self.root / e).exists()}
                    return Hunt(status, kept)
                time.sleep(_POLL_SECONDS)

    def split(self, findings: Mapping[Path, float]) -> dict[Path, float]:
        """Copy each scenario into a plan of its own, which has the time of its finding."""
        times = {}
        for finding, seconds in findings.items():
            main = self.root / finding
            for file in (main, *sorted(main.parent.glob(f"{main.stem}_part_*.plan"))):
                tree, _ = parse(from_text(text := file.read_text(), file.name))
                scenarios = (each for each in tree.declarations if isinstance(each, Scenario))
                for number, scenario in enumerate(scenarios, 1):
                    copy = file.with_stem(f"{file.stem}_scenario_{number}")
                    copy.write_text(with_one_scenario(text, tree, scenario))
                    times[copy.relative_to(self.root)] = seconds
        return times

    def _record(self, findings: Mapping[Path, float]) -> None:
        times = {str(path): round(seconds, 1) for path, seconds in findings.items()}
        (self.root / "findings.json").write_text(json.dumps(times, indent=1) + "\n")
        print(f"{self.root.name}: {times}", file=sys.stderr, flush=True)

    def _start(self, log: str, *arguments: str, **variables: str) -> subprocess.Popen[bytes]:
        with (self.root / f"{log}.log").open("w") as output:
            return subprocess.Popen(
                [sys.executable, *arguments],
                cwd=self.root,
                env=self._environment | variables,
                stdout=output,
                stderr=output,
            )


def printed_findings(output: str) -> list[Path]:
    """Return the files of the findings and advisories that the output of a hunt announces."""
    return [Path(each) for each in re.findall(r"(?m)^(?:found|advisory) (\S+\.plan): ", output)]
