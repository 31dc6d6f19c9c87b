"""Random sequences of edits, commands and pytest's events, compared with a model of the reports."""

import re
from dataclasses import dataclass, field
from pathlib import Path
from random import Random

import pytest
from tests.execution.pytest_sessions.pytest_events import CONFTEST, JUNIT, VERDICTS, fails_the_run
from tests.execution.pytest_sessions.repository import (
    FILES,
    NESTED,
    REPORTS,
    UNIT_TESTS,
    Repository,
    junit_results,
    library_text,
    outcomes,
    plan_text,
)

pytestmark = pytest.mark.process

NAMES = ("up", "down", "left")
ROUNDS = 6


@dataclass
class Project:
    """The model of one project."""

    folder: str
    plans: dict[str, tuple[int, int]] = field(default_factory=lambda: {"up": (1, 0)})
    """The value that each plan expects, and the number of comments at its top."""
    library: int = 1
    modules: set[str] = field(default_factory=set)
    events: dict[str, str] = field(default_factory=dict)
    """The tags that make pytest do something to the scenario of each plan."""
    reported: dict[str, str] = field(default_factory=dict)
    """The verdict of each plan when it last ran."""

    def holds(self, name: str) -> bool:
        return self.plans[name][0] == self.library

    def verdict(self, name: str) -> str:
        return VERDICTS[self.events.get(name, "nothing")][not self.holds(name)]

    def edit(self, random: Random) -> str:
        name, unused = random.choice(sorted(self.plans)), sorted({*NAMES} - {*self.plans})
        value, comments = self.plans[name]
        kinds = ["value", "comment", "library", "event", "event"] + ["add", "rename"] * bool(unused)
        match kind := random.choice(kinds + ["delete"] * (len(self.plans) > 1)):
            case "value":
                self.plans[name] = (3 - value, comments)
            case "comment":
                self.plans[name] = (value, comments + 1)
            case "event":
                self.events[name] = random.choice(sorted(VERDICTS))
            case "library":
                self.library = 3 - self.library
            case "add" | "rename":
                self.plans[random.choice(unused)] = (value, comments)
        if kind in ("rename", "delete"):
            del self.plans[name]
        return f"{kind} {self.folder} {name}"

    def save(self, repository: Repository) -> None:
        plans = f"{self.folder}/plans"
        for name in NAMES:
            (repository.root / plans / f"{name}.plan").unlink(missing_ok=True)
        for name, plan in self.plans.items():
            repository.write({f"{plans}/{name}.plan": plan_text(*plan, self.events.get(name, ""))})
        repository.write({f"{plans}/lib/values.plan": library_text(self.library)})

    def tests(self, folders: set[str]) -> list[tuple[str, str]]:
        """Return the tests that pytest must run in these folders, and record their reports."""
        prefix = "" if self.folder == "." else self.folder.replace("/", ".") + "."
        modules = self.modules if "generated" in folders else set()
        found = [
            (f"{prefix}generated.test_{name}::orphaned_module", "failed")
            for name in modules - {*self.plans}
        ]
        for name in self.plans:
            if name in modules or "plans" in folders:
                file = f"generated.test_{name}" if name in modules else f"plans.{name}.plan"
                found.append((f"{prefix}{file}::test_it_is_known", self.verdict(name)))
                self.reported[name] = self.verdict(name)
        return found


def run_pytest(repository: Repository, projects: list[Project], random: Random) -> str:
    junit = repository.root.parent / "session.xml"
    options = [f"--junitxml={junit}", *(["-n", "2"] if random.random() < 0.15 else [])]
    project = random.choice(projects)
    place = random.choice(["all", "all", "nested", "plans", *["generated"] * bool(project.modules)])
    if place == "all":
        expected = [test for each in projects for test in each.tests({"plans", "generated"})]
        cwd, expected = ".", expected + [(name, "passed") for name in UNIT_TESTS]
    elif place == "nested":
        cwd, expected = NESTED, projects[1].tests({"plans", "generated"})
    else:
        cwd, expected = f"{project.folder}/{place}", project.tests({place})
    done = repository.pytest(*options, cwd=cwd)
    # pytest's own file has a test case for each attempt, and one more for an error in a teardown.
    repeats = any(re.search("rerun|flake|teardown", e) for p in projects for e in p.events.values())
    assert {name for name, _ in outcomes(junit)} == {name for name, _ in expected}, done.stdout
    assert repeats or outcomes(junit) == sorted((n, v == "passed") for n, v in expected), (
        done.stdout
    )
    assert done.returncode == any(fails_the_run(verdict) for _, verdict in expected), done.stdout
    return f"pytest {options[1:]} in {cwd}"


def run_planc(repository: Repository, project: Project) -> str:
    done = repository.start("planc", "run", cwd=f"{project.folder}/plans")
    project.modules = {*project.plans}
    project.reported = {name: project.verdict(name) for name in project.plans}
    failed = [name for name in project.plans if fails_the_run(project.verdict(name))]
    assert done.returncode == bool(failed), done.stdout
    assert done.stdout.splitlines()[-1].startswith("exit status 1") == bool(failed)
    for name in failed:
        if project.verdict(name) == "failed" and not project.holds(name):
            assert f"{name}.plan:{5 + project.plans[name][1]}  expect" in done.stdout
    return f"planc run in {project.folder}"


def reports_of(root: Path) -> dict[Path, list[str]]:
    return {path: [kind for _, kind in junit_results(path)] for path in root.rglob("junit.xml")}


@pytest.mark.parametrize(
    "seed", [0, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(1, 10))]
)
def test_commands_agree_with_the_model(repository: Repository, seed: int) -> None:
    random, projects = Random(seed), [Project(folder) for folder in REPORTS]
    repository.write({"conftest.py": FILES["conftest.py"] + CONFTEST})
    for _ in range(ROUNDS):
        for project in random.choices(projects, k=4):
            if random.random() < 0.35:
                repository.compile(project.folder)
                project.modules = {*project.plans}
                print(f"planc compile in {project.folder}")
            print(project.edit(random))
            project.save(repository)
        if random.random() < 0.25:
            print(run_planc(repository, random.choice(projects)))
        else:
            print(run_pytest(repository, projects, random))
        assert reports_of(repository.root) == {
            repository.root / each.folder / REPORTS[each.folder] / name / "junit.xml": [
                JUNIT[verdict]
            ]
            for each in projects
            for name, verdict in each.reported.items()
        }
