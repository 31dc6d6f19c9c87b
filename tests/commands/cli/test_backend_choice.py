"""Without a chosen backend, each scenario runs on the first one that can run it."""

import json
from pathlib import Path
from typing import Any

import pytest

from planc_vocabulary.backend_choice import candidates, offered_backends
from support import launch

from .conftest import Planc

PLAN = """plan "Choice"
service program { command "sleep 100" }
service absent {
  command "no_such_server"
  needs   binary no_such_server from package "no-such-package"
}
scenario "simulated" { expect 1 + 1 == 2 }
scenario "declared" {
  skip on sim "it needs real time"
  expect 1 + 1 == 2
}
scenario "elsewhere" {
  only on kubernetes
  expect 1 + 1 == 2
}
scenario "refused late" {
  cluster real { nodes 1 of program }
  expect not n1.running
}
scenario "not installed" {
  cluster real { nodes 1 of absent }
  expect n1.running
}
"""


@pytest.mark.parametrize(
    ("default", "only_on", "skip_on", "unable", "expected"),
    [
        ("sim", "", "", "", "sim local docker"),
        ("local", "", "", "", "local docker"),
        ("external", "", "", "sim", "external"),
        ("sim", "local", "", "", "local"),
        ("sim", "", "sim", "", "local docker"),
        ("sim", "", "", "sim local", "docker"),
        ("sim", "sim", "", "sim", "sim"),
        ("sim", "kubernetes", "", "", ""),
    ],
)
def test_the_candidates(
    default: str, only_on: str, skip_on: str, unable: str, expected: str
) -> None:
    offered = offered_backends(default, is_chosen=False)
    found = candidates(offered, only_on.split(), skip_on.split(), unable.split())
    assert list(found) == expected.split()


@pytest.fixture
def without_engine(project: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("DOCKER_HOST", f"unix://{project}/no-engine")
    monkeypatch.delenv("PLANC_REQUIRE_SYSTEMS", raising=False)
    (project / "plans/small.plan").write_text(PLAN)
    return project


def require_placement(project: Path) -> None:
    paths = project.glob("reports/small/scenarios/*/summary.json")
    found: dict[str, Any] = {e["title"]: e for e in (json.loads(p.read_text()) for p in paths)}
    assert {title: (each["backend"], each["verdict"]) for title, each in found.items()} == {
        "simulated": ("sim", "passed"),
        "declared": ("local", "passed"),
        "elsewhere": ("sim", "skipped"),
        "refused late": ("local", "failed"),
        "not installed": ("sim", "inconclusive"),
    }
    assert "--on local" in found["refused late"]["replay"]
    because = found["not installed"]["because"]
    assert because.index("which is not installed") < because.index("no container engine")


@pytest.mark.process
@pytest.mark.realtime
def test_the_command_finds_a_backend_for_each_scenario(without_engine: Path, planc: Planc) -> None:
    done = planc("run")
    assert done.status == 1
    assert " s on sim and local, " in done.out
    require_placement(without_engine)


@pytest.mark.process
@pytest.mark.realtime
def test_pytest_finds_the_same_backends(without_engine: Path) -> None:
    done = launch.pytest("-q", "plans", cwd=without_engine)
    assert "2 failed, 2 passed, 1 skipped" in done.stdout
    require_placement(without_engine)
