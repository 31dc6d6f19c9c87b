"""A repository as a team has it: a src layout, unit tests with plug-ins, and two planc projects."""

import contextlib
import io
import os
import subprocess
from collections.abc import Mapping
from pathlib import Path
from xml.etree import ElementTree

from planc.cli.main import main
from support import launch

NESTED = "services/search"
"""The second project. The first one is the repository's root."""
UNIT_TESTS = ["tests.test_unit::test_async", "tests.test_unit::test_total"]
TEAM_OPTIONS = "--junitxml=team.xml --cov=shop --cov-report=xml --cov-fail-under=100"
PYPROJECT = """\
[tool.pytest.ini_options]
pythonpath = ["src"]
asyncio_mode = "auto"
asyncio_default_fixture_loop_scope = "function"
filterwarnings = ["error"]
"""
FILES = {
    "pyproject.toml": PYPROJECT,
    "planc.yaml": "backend: sim\n",
    f"{NESTED}/planc.yaml": "reports: out/results\n",
    "src/shop/__init__.py": "def total(prices):\n    return sum(prices)\n",
    "conftest.py": "import pytest\n\n@pytest.fixture\ndef prices():\n    return [1, 2]\n",
    "tests/test_unit.py": (
        "import asyncio\nimport shop\n\n"
        "def test_total(prices):\n    assert shop.total(prices) == 3\n\n"
        "async def test_async():\n    await asyncio.sleep(0)\n"
    ),
}
REPORTS = {".": "reports", NESTED: "out/results"}
_SLOW_PLUGINS = "-p no:pytest-lsp -p no:anyio -p no:hypothesispytest"


def plan_text(value: int, comments: int = 0, tags: str = "") -> str:
    """Return a plan that passes if its library has this value. Its check is in line 5."""
    setting = f"  tags {tags}\n" if tags else ""
    return "# A comment.\n" * comments + (
        'plan "The value is known"\nuse "lib/values.plan"\n\n'
        f'scenario "it is known" {{\n  expect wanted == {value}\n{setting}}}\n'
    )


def library_text(value: int) -> str:
    return f'library "Values"\n\nlet wanted = {value}\n'


class Repository:
    def __init__(self, root: Path) -> None:
        self.root = root
        self.write(FILES)
        for project in REPORTS:
            self.write({f"{project}/plans/up.plan": plan_text(1)})
            self.write({f"{project}/plans/lib/values.plan": library_text(1)})

    def write(self, files: Mapping[str, str]) -> None:
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text, "utf-8")

    def compile(self, *projects: str) -> None:
        for project in projects or REPORTS:
            with contextlib.chdir(self.root / project), contextlib.redirect_stdout(io.StringIO()):
                assert main(["compile"]) == 0

    def start(
        self, module: str, *arguments: str, cwd: str = ".", addopts: str = ""
    ) -> subprocess.CompletedProcess[str]:
        return launch.module(
            module,
            *arguments,
            cwd=self.root / cwd,
            env=os.environ | {"PYTEST_ADDOPTS": f"{_SLOW_PLUGINS} {addopts}"},
            stderr=subprocess.STDOUT,
        )

    def pytest(self, *arguments: str, cwd: str = ".") -> subprocess.CompletedProcess[str]:
        return self.start("pytest", "-q", *arguments, cwd=cwd)

    def collected(self, *arguments: str, cwd: str = ".") -> list[str]:
        done = self.pytest("--collect-only", *arguments, cwd=cwd)
        assert done.returncode == 0, done.stdout
        found = sorted(line for line in done.stdout.splitlines() if "::" in line)
        assert done.stdout.splitlines()[-1].startswith(f"{len(found)} test"), done.stdout
        return found


def outcomes(junit: Path) -> list[tuple[str, bool]]:
    """Return each test case of a JUnit file, with whether it passed."""
    return sorted(
        (
            f"{case.get('classname')}::{case.get('name')}",
            not any(each.tag in ("failure", "error", "skipped") for each in case),
        )
        for case in ElementTree.parse(junit).iter("testcase")
    )


def junit_results(junit: Path) -> list[tuple[str, str]]:
    """Return the name of each test case, with "passed", "failure", "error" or "skipped"."""
    kinds = ("failure", "error", "skipped")
    return sorted(
        (case.attrib["name"], next((each.tag for each in case if each.tag in kinds), "passed"))
        for case in ElementTree.parse(junit).iter("testcase")
    )
