"""The last line of a `planc run` that does not exit with 0 says why, and so does its JUnit."""

import subprocess
from pathlib import Path

import pytest
from lxml import etree
from tests.commands.cli.conftest import PLAN, Planc

from support import launch

pytestmark = pytest.mark.process

FAILING = 'scenario "this is not so" {\n  let one = 1\n  expect one == 2\n}\n'
FAILS_THE_SESSION = """
def pytest_sessionfinish(session):
    session.exitstatus = 1

def pytest_terminal_summary(terminalreporter):
    terminalreporter.write_line("the threshold was missed")
"""
FIXTURE = """
import pytest

@pytest.fixture(autouse=True)
def database(request):
    {setup} "moment" not in request.node.name, "no database"
    yield
    assert "moment" not in request.node.name, "no database"
"""


def last_line(text: str) -> str:
    return text.splitlines()[-1]


def test_a_failed_gate_is_named_and_is_a_failure_in_junit(project: Path, planc: Planc) -> None:
    (project / "plans/small.plan").write_text(PLAN + FAILING)
    (project / "planc.yaml").write_text("gates: {success-rate: 70%, inconclusive-rate: 0%}\n")
    junit = project / "reports/_gates/junit.xml"

    done = planc("run")

    assert last_line(done.out) == "exit status 1: 1 scenario failed; the gate `success rate` failed"
    cases = etree.parse(junit).findall(".//testcase")
    assert {case.get("name"): len(case.findall("failure")) for case in cases} == {
        "success rate": 1,
        "inconclusive rate": 0,
    }
    suites = etree.parse(project / "reports/small/junit.xml").iter("testsuite")
    assert {suite.get("file") for suite in suites} == {"plans/small.plan"}

    (project / "planc.yaml").write_text("backend: sim\n")
    assert "exit status" not in planc("run", "-k", "moment").out
    assert not junit.exists()


def test_a_session_that_a_plug_in_fails_is_explained(project: Path, planc: Planc) -> None:
    (project / "conftest.py").write_text(FAILS_THE_SESSION)

    done = planc("run")

    assert done.status == 1
    assert "the threshold was missed" in done.out
    assert "a pytest plug-in or a conftest.py failed the session" in last_line(done.out)


@pytest.mark.parametrize(("setup", "phase"), [("assert", "setup"), ("_ =", "teardown")])
def test_no_gate_excuses_an_error_in_a_fixture(
    project: Path, planc: Planc, setup: str, phase: str
) -> None:
    (project / "plans/small.plan").write_text(PLAN + FAILING)
    (project / "planc.yaml").write_text("gates: {success-rate: 10%}\n")
    (project / "conftest.py").write_text(FIXTURE.format(setup=setup))

    done = planc("run")

    assert done.status == 1
    assert f"pytest's {phase} failed: AssertionError: no database" in done.out
    assert "1 scenario ended with an error" in last_line(done.out)
    assert len(etree.parse(project / "reports/small/junit.xml").findall(".//testcase")) == 3


def test_a_run_that_skips_everything_says_so(project: Path, planc: Planc) -> None:
    (project / "plans/small.plan").write_text(PLAN.replace("  wait", "  only on external\n  wait"))

    done = planc("run", "-k", "moment")

    assert last_line(done.out) == "exit status 4: every scenario was skipped"


def test_options_of_a_missing_plugin_are_ignored(project: Path, planc: Planc) -> None:
    (project / "pytest.ini").write_text("[pytest]\naddopts = --flake8 --ds shop.settings\n")
    assert "1 passed" in planc("run", "-k", "moment").out
    assert planc("run", "-k", "moment", "--", "--flake8").status == 2


def test_a_missing_plugin_gets_a_fix_that_works(project: Path, planc: Planc) -> None:
    (project / "pytest.ini").write_text("[pytest]\naddopts = -p no_such_plugin\n")
    assert "`pytest: isolated`" in planc("run", "-k", "moment").err

    with (project / "planc.yaml").open("a") as settings:
        settings.write("\npytest: isolated\n")
    assert "1 passed" in planc("run", "-k", "moment").out


def test_an_error_is_last_in_a_log_of_both_streams(project: Path) -> None:
    (project / "conftest.py").write_text(FAILS_THE_SESSION.replace("= 1", "= 3"))

    done = launch.planc("run", stderr=subprocess.STDOUT)  # fmt: skip

    assert done.stdout.splitlines()[-2] == "error: pytest could not run (exit status 3)"
