"""Runner that gets the verdicts of many cases from planc's commands, with few processes."""

import json
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from xml.etree import ElementTree

from .case import Case, Way
from .law import Demand, Pair, Verdict
from .plan_text import files_of

_SERVICES = (
    Path(__file__).parent.parent / "ground_truth/services",
    Path(__file__).parent / "services",
)


@dataclass(frozen=True)
class Outcome:
    pair: Pair
    first: Verdict
    second: Verdict

    @property
    def is_violation(self) -> bool:
        return self.pair.is_broken_by(self.first, self.second)

    @property
    def is_decisive(self) -> bool:
        """Whether another verdict of one case would have broken the law."""
        if self.pair.law.demand is Demand.SAME_VERDICT:
            return self.first not in (Verdict.REFUSED, Verdict.ERROR)
        if self.pair.law.demand is Demand.STAYS_FAILED:
            return self.first is Verdict.FAILED
        return Verdict.FAILED in (self.first, self.second)

    def __str__(self) -> str:
        return f"{self.pair.name}: {self.first}, then {self.second}"


def write_project(folder: Path, cases: dict[str, Case]) -> None:
    """Write a project with a plan for each case, under its name."""
    plans = folder / "plans"
    for services in _SERVICES:
        ignored = shutil.ignore_patterns("__pycache__")
        shutil.copytree(services, plans, ignore=ignored, dirs_exist_ok=True)
    (folder / "planc.yaml").write_text("plans: plans\n")
    for name, case in cases.items():
        for file, text in files_of(case, name).items():
            (plans / file).write_text(text)


type Start = Callable[..., subprocess.CompletedProcess[str]]
"""Runs `planc` or `pytest`, given its name, its arguments and `cwd`, and captures its text."""


def installation(planc: Path) -> Start:
    """Return the function that starts this planc, and the pytest beside it."""

    def start(program: str, *arguments: str, cwd: Path) -> subprocess.CompletedProcess[str]:
        command = [planc.absolute().with_name(program), *arguments]
        return subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)

    return start


@dataclass(frozen=True)
class Runner:
    start: Start

    def outcomes(self, pairs: Sequence[Pair]) -> list[Outcome]:
        """Run both cases of all pairs."""
        verdicts = self.verdicts([case for pair in pairs for case in (pair.first, pair.second)])
        return list(map(Outcome, pairs, verdicts[::2], verdicts[1::2], strict=True))

    def verdicts(self, cases: Sequence[Case]) -> list[Verdict]:
        """Return the verdict of each case. Equal cases are run once."""
        # `recheck` judges what a run on `sim` has stored.
        runs = [replace(c, way=Way.SIM) if c.way is Way.RECHECK else c for c in cases]
        names = [f"case{runs.index(run)}" for run in runs]
        verdicts: dict[str, Verdict] = {}
        with tempfile.TemporaryDirectory(prefix="laws-") as temporary:
            folder = Path(temporary)
            for way in Way:
                if chosen := {n: run for n, run in zip(names, runs, strict=True) if run.way is way}:
                    write_project(folder / way.name, chosen)
                    verdicts |= self._run(folder / way.name, way, set(chosen))
            return [
                self._recheck(folder / Way.SIM.name, name)
                if case.way is Way.RECHECK and verdicts[name] is not Verdict.REFUSED
                else verdicts[name]
                for name, case in zip(names, cases, strict=True)
            ]

    def _run(self, project: Path, way: Way, names: set[str]) -> dict[str, Verdict]:
        command = ["compile"] if way is Way.PYTEST else [*way.split()[1:], "-n", "1"]
        done = self.start("planc", *command, "--format", "json", cwd=project)
        assert done.stdout.startswith("{"), done.stdout + done.stderr
        errors = [d for d in json.loads(done.stdout)["diagnostics"] if d["severity"] == "error"]
        # One plan with an error keeps all others from running.
        if refused := {Path(error["path"]).stem for error in errors}:
            for name in refused:
                (project / f"plans/{name}.plan").unlink()
            others = self._run(project, way, names - refused) if names - refused else {}
            return others | dict.fromkeys(refused, Verdict.REFUSED)
        if way is Way.PYTEST:
            return self._run_pytest(project, names)
        return {name: _stored_verdict(project, name) for name in names}

    def _run_pytest(self, project: Path, names: set[str]) -> dict[str, Verdict]:
        self.start(*Way.PYTEST.split(), "--junitxml=pytest.xml", "generated", cwd=project)
        passed = {
            test.attrib["classname"].rpartition("test_")[2]
            for test in ElementTree.parse(project / "pytest.xml").iter("testcase")
            if not {"failure", "error", "skipped"} & {child.tag for child in test}
        }
        # pytest has the last word on a pass, but cannot tell the other verdicts apart.
        stored = {name: _stored_verdict(project, name) for name in names}
        return {
            name: verdict if (verdict is Verdict.PASSED) == (name in passed) else Verdict.ERROR
            for name, verdict in stored.items()
        }

    def _recheck(self, project: Path, name: str) -> Verdict:
        folder = str(_reports(project, name))
        done = self.start("planc", "recheck", "--format", "json", folder, cwd=project)
        if not done.stdout:
            return Verdict.ERROR
        return Verdict(json.loads(done.stdout.splitlines()[-1])["verdict"])


def _reports(project: Path, name: str) -> Path:
    return project / "reports" / name / "scenarios/test_case"


def _stored_verdict(project: Path, name: str) -> Verdict:
    summary = _reports(project, name) / "summary.json"
    return (
        Verdict(json.loads(summary.read_text())["verdict"]) if summary.exists() else Verdict.ERROR
    )
