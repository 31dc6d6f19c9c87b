"""A command loads a feature only for a plan or an option that needs it."""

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
from support.feature_packages import FEATURES, features_among

ROOT = Path(__file__).parents[3]
PACKAGES = [
    each for top in ("compiler", "grammar", "runtime") for each in ROOT.glob(f"{top}/planc*")
]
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


def test_each_listed_feature_exists():
    assert [each for each in FEATURES if find_spec(each) is None] == []


@pytest.mark.process
def test_a_copy_without_the_other_features_compiles_runs_and_diffs(demo, tmp_path):
    """This covers every process of a command, including its forks."""
    copy = tmp_path / "copy"
    for package in PACKAGES:
        shutil.copytree(package, copy / package.name)
    for feature in FEATURES:
        if (path := copy.joinpath(*feature.split("."))).is_dir():
            shutil.rmtree(path)
        else:
            path.with_suffix(".py").unlink()

    def run(*arguments, status=0):
        return python(demo, {"PYTHONPATH": str(copy)}, *arguments, status=status)

    for feature in ("planc.hunt", "planc_formats.compose", "planc_runtime.races"):
        assert "No module named" in run("-c", f"import {feature}", status=1)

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
        pytest.param("--planc-backend=sim", 0, [], marks=pytest.mark.process),
        pytest.param("--planc-control=dropped-writes", 1, ["mutate"], marks=pytest.mark.process),
        pytest.param(
            "--planc-backend=local", 0, ["backends.local", "linux"], marks=pytest.mark.system
        ),
    ],
)
def test_a_run_imports_only_the_features_that_it_uses(demo, option, status, expected):
    assert main(["compile", str(demo / "plans")]) == 0

    output = python(
        demo, {}, "-v", "-m", "pytest", "-s", "-k", "latest_write", option, status=status
    )

    imported = re.findall(r"import '([\w.]+)'", output)
    assert "planc_runtime.engine.run" in imported
    assert features_among(imported) == {f"planc_runtime.{each}" for each in expected}
