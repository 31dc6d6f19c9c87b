"""Reports go to each project's own folder, and `planc run` leaves the team's files alone."""

import pytest
from tests.execution.pytest_sessions.repository import (
    NESTED,
    PYPROJECT,
    TEAM_OPTIONS,
    Repository,
    outcomes,
    plan_text,
)

pytestmark = pytest.mark.process

PASSED, FAILED = [("up::it is known", True)], [("up::it is known", False)]
TEAM_FILES = {"team.xml": "ours", "coverage.xml": "ours", ".coverage": "ours"}
SERVICE = """import asyncio

async def main(node):
    print("the service of project {answer}", flush=True)
    await asyncio.Event().wait()
"""
SERVICE_PLAN = """plan "A service"
service idle { python "idle:main" }
cluster one { nodes 1 of idle }
scenario "it is known" {
  wait 1s
  expect n1.running
  let answer = python "checks:answer"()
  expect answer == 42
}
"""


def service_project(answer: int) -> dict[str, str]:
    """Return the files of a project whose modules have the same names for every answer."""
    return {
        "plans/up.plan": SERVICE_PLAN,
        "plans/idle.py": SERVICE.format(answer=answer),
        "plans/checks.py": f"def answer():\n    return {answer}\n",
    }


@pytest.mark.parametrize(
    ("in_file", "in_variable", "workers"), [(TEAM_OPTIONS, "", []), ("", TEAM_OPTIONS, ["-n", "1"])]
)
def test_a_run_writes_none_of_the_files_of_the_team(
    repository: Repository, in_file: str, in_variable: str, workers: list[str]
) -> None:
    repository.write({"pyproject.toml": f'{PYPROJECT}addopts = "{in_file}"', **TEAM_FILES})

    done = repository.start("planc", "run", *workers, addopts=in_variable)

    assert done.returncode == 0, done.stdout
    assert {name: (repository.root / name).read_text() for name in TEAM_FILES} == TEAM_FILES
    assert not list(repository.root.glob(".coverage.*"))


def test_options_on_the_command_line_of_a_run_apply(repository: Repository) -> None:
    done = repository.start("planc", "run", "--", *TEAM_OPTIONS.split(), "--cov=src", "-Wdefault")

    assert done.returncode == 1
    assert "Required test coverage of 100% not reached" in done.stdout
    assert len(outcomes(repository.root / "team.xml")) == 1


def test_the_team_measures_its_coverage_in_a_session_with_scenarios(repository: Repository) -> None:
    repository.write(service_project(42))

    done = repository.pytest(*TEAM_OPTIONS.split())

    assert done.returncode == 0, done.stdout
    assert len(outcomes(repository.root / "team.xml")) == 4


@pytest.mark.parametrize("workers", [[], ["-n", "2"]])
def test_each_project_runs_its_own_code_and_keeps_its_own_reports(
    repository: Repository, workers: list[str]
) -> None:
    for project, answer in ((".", 42), (NESTED, 7)):
        repository.write({f"{project}/{k}": text for k, text in service_project(answer).items()})
    repository.compile()

    done = repository.pytest("..", *workers, cwd="src")

    assert outcomes(repository.root / "reports/up/junit.xml") == PASSED, done.stdout
    assert outcomes(repository.root / NESTED / "out/results/up/junit.xml") == FAILED
    [log] = (repository.root / NESTED).glob("out/results/up/scenarios/*/logs/n1.log")
    assert "the service of project 7" in log.read_text()
    assert not (repository.root / "src/reports").exists()


def test_plans_of_one_name_share_a_chosen_folder(repository: Repository) -> None:
    repository.write({"extra/up.plan": plan_text(2).replace("lib/", "plans/lib/")})

    done = repository.pytest("--planc-reports", "all", "-n", "1")

    found = {
        path.parent.relative_to(repository.root).as_posix(): outcomes(path)
        for path in repository.root.rglob("junit.xml")
    }
    assert found == {
        "all/plans/up": PASSED,
        "all/extra/up": FAILED,
        f"all/{NESTED}/plans/up": PASSED,
    }, done.stdout
