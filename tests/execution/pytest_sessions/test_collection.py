"""pytest finds each scenario once, next to the team's tests, and nothing in a report."""

import shutil
from pathlib import Path

import pytest
from tests.execution.pytest_sessions.repository import NESTED, PYPROJECT, Repository, plan_text

pytestmark = pytest.mark.process

UNIT = ["tests/test_unit.py::test_async", "tests/test_unit.py::test_total"]
MODULE, PLAN = "generated/test_up.py::test_it_is_known", "plans/up.plan::test_it_is_known"
RELEASES = Path(__file__).parents[2] / "compatibility"


@pytest.mark.parametrize(
    ("setting", "arguments", "expected"),
    [
        ("", [], [MODULE, f"{NESTED}/{MODULE}", *UNIT]),
        ("", ["plans", "generated"], [MODULE]),
        ("", [PLAN, "generated"], [MODULE]),
        ('testpaths = ["tests"]', [], [PLAN, *UNIT]),
        ('testpaths = ["tests"]', ["--ignore=plans"], UNIT),
        ('testpaths = ["tests", "*/*/generated"]', [], [PLAN, f"{NESTED}/{MODULE}", *UNIT]),
        ('testpaths = ["tests", "plans/lib"]', [], UNIT),
    ],
)
def test_each_scenario_is_collected_once(
    repository: Repository, setting: str, arguments: list[str], expected: list[str]
) -> None:
    repository.write({"pyproject.toml": PYPROJECT + setting})
    repository.compile()

    assert repository.collected(*arguments) == expected


def test_outputs_and_files_of_other_tools_are_not_collected(repository: Repository) -> None:
    for release in ("first", "second", "third"):
        stored = RELEASES / f"{release}_release/stored/kept_reports"
        shutil.copytree(stored, repository.root / "old" / release)
    scenario = "old/third/starter/small/scenarios/test_a_restart_loses_no_write"
    repository.compile(".")
    module = (repository.root / "generated/test_up.py").read_text()
    repository.write(
        {
            "pyproject.toml": PYPROJECT + 'norecursedirs = ["services"]',
            f"{scenario}/data/n1/test_saved.py": "raise SystemExit",
            f"{scenario}/data/conftest.py": "raise SystemExit",
            "old/third/hunted/unresolved/trial.plan": plan_text(2),
            "reports/hunted/unresolved/trial.plan": plan_text(2),
            "reports/hunt-1/run-1/test_hunt.py": module.replace("up.plan", "hunt.plan"),
            ".planc/modules/test_other.py": "raise SystemExit",
            "infra/terraform.plan": "PK\x03\x04",
            "reports/tests/test_sales.py": "def test_of_the_team(): ...",
        }
    )

    own = "reports/tests/test_sales.py::test_of_the_team"
    assert repository.collected() == [MODULE, own, *UNIT]


@pytest.mark.parametrize(
    "arguments",
    [[], ["-n", "1", "-x"], ["generated", "-k", "not ("], ["generated", "--setup-only"]],
    ids=["error", "xdist", "expression", "setup-only"],
)
def test_a_session_that_runs_nothing_deletes_no_report(
    repository: Repository, arguments: list[str]
) -> None:
    repository.compile()
    repository.write({"reports/up/junit.xml": "earlier", "tests/test_z.py": "import missing"})

    repository.pytest(*arguments)

    files = [path for path in (repository.root / "reports").rglob("*") if path.is_file()]
    assert [path.read_text() for path in files] == ["earlier"]
