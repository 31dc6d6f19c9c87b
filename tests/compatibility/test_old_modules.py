"""A module of an older format gets one error with its fix, and its plan still runs.

`eleventh_release/generated` has such a module, of version 6.
"""

import shutil
from pathlib import Path

import pytest

from support import launch

from .projects import STORED_MODULES

pytestmark = pytest.mark.process

RELEASE = Path(__file__).parent / "eleventh_release"
MODULE = "generated/recovery/test_stores.py"
IMPORT = "import planc_runtime.api as planc\n"
COMPILE = "help: run `planc compile plans/recovery/stores.plan`"
EJECT = "help: eject its scenario again with `planc eject`"
EDITS = {
    "unedited": ("", ""),
    "missing import": (IMPORT, IMPORT + "from planc_runtime.protocols.node import NodeInfo\n"),
    "missing name": (IMPORT, IMPORT + "planc.facts\n"),
}


@pytest.fixture
def project(tmp_path):
    return shutil.copytree(RELEASE, tmp_path / "project", ignore=shutil.ignore_patterns("learned"))


def assert_one_error(done, fix):
    output = done.stdout + done.stderr
    assert done.returncode == 2, output
    assert "was written by an older planc" in output
    assert fix in output
    assert "Traceback" not in output
    assert "ModuleNotFoundError" not in output


@pytest.mark.parametrize("edit", [*EDITS.values(), ("    version=6,\n", "")], ids=[*EDITS, "first"])
def test_a_generated_module_says_to_compile(project, edit):
    module = project / MODULE
    module.write_text(module.read_text().replace(*edit))

    assert_one_error(launch.pytest("-q", *STORED_MODULES, MODULE, cwd=project), COMPILE)


@pytest.mark.parametrize("edit", EDITS.values(), ids=EDITS)
def test_an_ejected_module_says_to_eject(project, edit):
    without_header = (project / MODULE).read_text().split("\n", 2)[2]
    (project / "test_ejected.py").write_text(without_header.replace(*edit))

    assert_one_error(launch.pytest("-q", "test_ejected.py", cwd=project), EJECT)


@pytest.mark.parametrize("command", [("planc", "run"), ("pytest",)], ids=["run", "pytest"])
def test_the_plan_of_an_old_module_runs(project, command):
    done = launch.module(*command, "-k", "a_row_has_a_total", cwd=project)

    assert (done.returncode, "2 passed" in done.stdout) == (0, True), done.stdout + done.stderr
