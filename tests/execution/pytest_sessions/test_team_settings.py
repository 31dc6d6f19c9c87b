"""Settings and fixtures of a team's suite neither hide scenarios nor falsify their reports."""

import subprocess
import sys
from pathlib import Path

import pytest
from tests.execution.pytest_sessions.repository import (
    NESTED,
    PYPROJECT,
    Repository,
    outcomes,
    plan_text,
)

pytestmark = pytest.mark.process


def test_other_names_for_tests_do_not_hide_scenarios(repository: Repository) -> None:
    names = 'python_files = ["*_check.py"]\npython_functions = ["check_*"]\n'
    repository.write({"pyproject.toml": PYPROJECT + names})
    repository.compile()

    assert repository.collected("generated") == ["generated/test_up.py::test_it_is_known"]
    assert "1 passed" in repository.start("planc", "run").stdout


def test_pytest_timeout_leaves_scenarios_alone(repository: Repository) -> None:
    hook = (
        "def pytest_timeout_set_timer(item):\n    print('timer for', item.name)\n    return True\n"
    )
    repository.write({"plans/conftest.py": hook, "plans/test_own.py": "def test_own(): pass\n"})

    output = repository.pytest("-s", "--timeout=600", "plans").stdout

    assert "2 passed" in output
    assert "timer for test_own" in output
    assert "timer for test_it_is_known" not in output


def test_an_error_in_a_teardown_reaches_the_reports(repository: Repository) -> None:
    fixture = "import pytest\n@pytest.fixture(autouse=True)\ndef f():\n    yield\n    assert 0\n"
    repository.write({"conftest.py": fixture})

    assert repository.start("planc", "run").returncode == 1
    assert outcomes(repository.root / "reports/up/junit.xml") == [("up::it is known", False)]
    assert "in the fixture `f`" in (repository.root / "reports/up/junit.xml").read_text()


def test_the_replay_command_runs_the_project_that_failed(repository: Repository) -> None:
    repository.write({f"{NESTED}/plans/up.plan": plan_text(2)})
    output = repository.pytest("plans", f"{NESTED}/plans").stdout
    (command,) = (line for line in output.splitlines() if "planc run" in line)

    setup = f"unset PYTEST_ADDOPTS; PATH={Path(sys.executable).parent}:$PATH"
    replay = subprocess.run(
        f"{setup}; {command}", shell=True, cwd=repository.root, capture_output=True
    )

    assert replay.returncode == 1
    assert b"1 failed" in replay.stdout


def test_a_killed_session_leaves_no_summary_of_an_earlier_run(repository: Repository) -> None:
    assert repository.pytest("plans").returncode == 0
    repository.write({"conftest.py": "import os\ndef pytest_runtest_call(): os._exit(9)\n"})

    assert repository.pytest("plans").returncode == 9
    assert not list((repository.root / "reports").glob("summary.*"))


def test_a_module_with_crlf_is_up_to_date(repository: Repository) -> None:
    repository.compile()
    module = repository.root / "generated/test_up.py"
    module.write_bytes(module.read_bytes().replace(b"\n", b"\r\n"))

    assert repository.start("planc", "compile", "--check").returncode == 0
