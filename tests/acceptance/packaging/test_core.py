"""The core works without the optional parts, and loads one only for a plan that needs it."""

import ast
import inspect
import os
import re
import shutil
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path
from xml.etree import ElementTree

import pytest

from planc.cli.main import main
from planc_host import optional_parts

ROOT = Path(__file__).parents[3]
PACKAGES = [
    each for top in ("compiler", "grammar", "runtime") for each in ROOT.glob(f"{top}/planc*")
]
ENTRIES = {
    name: each
    for name, each in vars(optional_parts).items()
    if isinstance(each, optional_parts.Entry)
}
PLAN = "plans/power.plan"


@pytest.fixture
def demo(tmp_path):
    """The demo, with the plan of the README."""
    project = tmp_path / "demo"
    assert main(["init", str(project)]) == 0
    readme = (ROOT / "README.md").read_text("utf-8")
    (project / PLAN).write_text(re.search(f'```plan title="{PLAN}"\n(.*?)```', readme, re.S)[1])
    return project


def python(project, variables, *arguments, status=0):
    done = subprocess.run(
        [sys.executable, *arguments],
        cwd=project,
        env=os.environ | variables,
        capture_output=True,
        text=True,
    )
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


@pytest.mark.process
def test_a_copy_without_the_optional_parts_compiles_runs_and_diffs(demo, tmp_path):
    core = tmp_path / "core"
    for package in PACKAGES:
        shutil.copytree(package, core / package.name, ignore=shutil.ignore_patterns("optional"))

    def run(*arguments, status=0):
        return python(demo, {"PYTHONPATH": str(core)}, *arguments, status=status)

    for package in ("planc", "planc_formats", "planc_runtime"):
        assert "No module named" in run("-c", f"import {package}.optional", status=1)

    assert "wrote generated/test_power.py" in run("-m", "planc", "compile")

    for command in (("pytest", "--planc-coverage"), ("planc", "run", "--coverage")):
        assert "acknowledged writes lost" in run("-m", *command, status=1)
        reports = demo / "reports"
        (failure,) = ElementTree.parse(reports / "power/junit.xml").iter("failure")
        assert "acknowledged writes lost" in failure.text
        assert [*ElementTree.parse(reports / "first/junit.xml").iter("failure")] == []
        assert "register.py" in (reports / "power/coverage.xml").read_text("utf-8")
        assert "a power cut loses nothing" in (reports / "power/index.html").read_text("utf-8")
        shutil.rmtree(reports)

    git = ("git", "-c", "user.name=us", "-c", "user.email=us@example.com")
    for arguments in (("init", "-qb", "main"), ("add", "."), ("commit", "-qm", "Add a plan")):
        subprocess.run([*git, *arguments], cwd=demo, check=True)
    plan = demo / PLAN
    plan.write_text(plan.read_text().replace("lose unsynced writes of", "crash"))
    run("-m", "planc", "compile")
    diff = run("-m", "planc", "diff", "--against", "main", "--fail-on", "unproven", status=1)
    assert re.search("weaker .* -> crash store for 1s", diff)


@pytest.mark.parametrize(
    ("option", "status", "expected"),
    [
        pytest.param("--planc-backend=sim", 0, set(), marks=pytest.mark.process),
        pytest.param("--planc-control=dropped-writes", 1, {"controls"}, marks=pytest.mark.process),
        pytest.param(
            "--planc-backend=local",
            0,
            {"backends", "backends.local", "linux"},
            marks=pytest.mark.system,
        ),
    ],
)
def test_a_run_imports_only_the_parts_that_it_uses(demo, option, status, expected):
    assert main(["compile", str(demo / "plans")]) == 0

    output = python(
        demo, {}, "-v", "-m", "pytest", "-s", "-k", "latest_write", option, status=status
    )

    assert "import 'planc_runtime.engine.run'" in output
    assert {*re.findall(r"import 'planc\w*\.optional\.((?:backends\.)?\w+)", output)} == expected


def test_the_core_uses_each_entry_and_its_calls_fit_the_targets():
    used = set()
    for path in (each for package in PACKAGES for each in package.rglob("*.py")):
        if "optional_parts" not in (text := path.read_text("utf-8")):
            continue
        for node in ast.walk(ast.parse(text)):
            match node:
                case ast.Attribute(ast.Name("optional_parts"), name):
                    used.add(name)
                case ast.Call(ast.Attribute(ast.Name("optional_parts"), name), arguments, keywords):
                    signature = inspect.signature(ENTRIES[name].load())
                    signature.bind(*arguments, **{each.arg: each for each in keywords})
    assert ENTRIES.keys() - used == set()


def test_everything_in_the_registry_exists():
    programs = (
        optional_parts.DOCTOR,
        optional_parts.PORTABLE_DOCTOR,
        optional_parts.FIXTURE_PROCESS,
    )
    for module in (*optional_parts.VERBS.values(), *programs):
        assert find_spec(module), module
    for entry in (*ENTRIES.values(), *optional_parts.BACKENDS.values()):
        assert callable(entry.load()), entry.target
