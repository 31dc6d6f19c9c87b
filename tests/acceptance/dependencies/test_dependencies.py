"""Mocks that forward, faults between clients and nodes, and the latency of calls."""

import shutil
from pathlib import Path

import pytest

from support import launch
from support.docker import require_engine

IDLE = """
scenario "no client sends anything" {
  call api.charge()
  partition clients -> provider for 1s
  expect ready(provider)
}
"""


@pytest.fixture
def project(tmp_path):
    shutil.copytree(Path(__file__).with_name("plans"), tmp_path / "plans")
    return tmp_path


@pytest.mark.parametrize(
    ("backend", "passed"),
    [
        pytest.param("sim", 6, marks=pytest.mark.process),
        pytest.param("local", 7, marks=pytest.mark.system),
        pytest.param("docker", 7, marks=[pytest.mark.system, pytest.mark.nightly]),
    ],
)
def test_the_plan_passes(project, backend, passed):
    if backend == "docker":
        require_engine()

    ended = launch.planc("run", "--on", backend, cwd=project)

    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert "warning" not in ended.stdout + ended.stderr
    assert f"{passed} passed" in ended.stdout
    assert "none matched its route POST /charges" in " ".join(ended.stdout.split())


@pytest.mark.process
def test_bare_pytest_rejects_the_other_direction_and_an_idle_fault(project):
    plan = project / "plans/dependencies.plan"
    text = plan.read_text().replace("provider.n1 -> clients", "clients -> provider.n1")
    plan.write_text(text + IDLE)
    assert launch.planc("compile", cwd=project).returncode == 0

    ended = launch.pytest("generated", "--planc-backend=sim", "-k", "lost or anything", cwd=project)

    assert "2 failed, 1 passed" in ended.stdout, ended.stdout + ended.stderr
    assert "had no effect" in ended.stdout
