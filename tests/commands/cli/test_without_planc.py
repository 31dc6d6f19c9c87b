"""A project's own pytest beside committed modules, in an environment that lacks planc."""

import os
from pathlib import Path

import pytest

from support import launch

from .conftest import Planc

pytestmark = pytest.mark.process

HIDE_PLANC = """
import sys
sys.modules.update(dict.fromkeys(("planc", "planc_runtime", "planc_vocabulary", "planc_grammar")))
"""
OWN_TEST = """
import pytest
import systems
from conftest import OWN

@pytest.mark.first
def test_own():
    assert OWN and systems.OWN
"""


@pytest.fixture
def shop(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, planc: Planc) -> Path:
    monkeypatch.chdir(tmp_path)
    assert planc("init", "shop").status == 0
    monkeypatch.chdir(shop := tmp_path / "shop")
    files = {
        "../hidden/sitecustomize.py": HIDE_PLANC,
        "../hidden/systems.py": "OWN = True",
        "pytest.ini": "[pytest]\nmarkers =\n first\n slow",
        "tests/conftest.py": "OWN = True",
        # It has the name of the generated module.
        "tests/test_first.py": OWN_TEST,
    }
    for name, text in files.items():
        (shop / name).parent.mkdir(exist_ok=True)
        (shop / name).write_text(text)
    plan = shop / "plans/first.plan"
    header, rest = plan.read_text().split("\n", 1)
    plan.write_text(f"{header} {{ tags first }}\n{rest}")
    return shop


def pytest_without_planc(arguments: str = "") -> tuple[int, str]:
    variables = {"PYTHONPATH": "../hidden", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    done = launch.pytest(
        "-q",
        "--strict-markers",
        "-Werror",
        *arguments.split(),
        env=os.environ | variables | {"PYTEST_ADDOPTS": ""},
    )
    return done.returncode, done.stdout + done.stderr


@pytest.mark.parametrize(
    ("arguments", "status", "totals"),
    [
        ("", 0, "1 passed, 1 skipped"),
        ("-p xdist -n 1 -m not(slow)", 0, "1 passed, 1 skipped"),
        ("tests generated", 1, "2 failed, 1 passed"),
        ("-m first", 1, "2 failed, 1 passed"),
        ("-k crash", 5, "1 skipped, 1 deselected"),
    ],
)
def test_plans_are_skipped_unless_the_command_asks_for_them(
    shop: Path, planc: Planc, arguments: str, status: int, totals: str
) -> None:
    planc("compile")
    (shop / "generated/systems.py").write_text("OWN = False")
    found, output = pytest_without_planc(arguments)
    assert (found, totals in output) == (status, True), output
    assert "planc is not installed" in output


def test_modules_are_current_without_their_conftest(shop: Path, planc: Planc) -> None:
    planc("compile")
    (guard := shop / "generated/conftest.py").unlink()
    assert planc("compile", "--check").status == 0
    assert "wrote generated/conftest.py" in planc("compile").out
    assert guard.exists()


def test_a_conftest_of_the_project_is_kept_and_each_module_skips_itself(
    shop: Path, planc: Planc
) -> None:
    planc("compile")
    (own := shop / "generated/conftest.py").write_text("OWN = True")
    assert planc("compile", "--check").status == 0
    planc("compile")
    assert own.read_text() == "OWN = True"
    assert planc("compile", "--check").status == 0
    assert planc("compile").out.endswith(" 0 changed\n")
    found, output = pytest_without_planc()
    assert (found, "1 passed, 1 skipped" in output) == (0, True), output
    assert "first.plan:20" in planc("run", "-k", "latest", "--plant", "stale_read").out
