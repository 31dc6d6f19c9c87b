"""The notes of `planc check --on docker` on behaviour that differs from `local`."""

from pathlib import Path

import pytest

from planc.pipeline import check
from planc.vocabulary.backends.docker_differences import DIFFERENCES

PLAN = """plan "differences"
service s {{
  command "sleep 1000{options}"
  {setting}
}}
cluster c {{ nodes 1 of s }}
client tool over exec {{ go() run "true" }}
scenario "a" {{
  {step}
  expect n1.running
}}
"""
IMAGE = "backends: {docker: {image: any}}"
CASES = [
    (IMAGE, {"step": 'exec "true" on n1'}, ["programs"]),
    (IMAGE, {"step": 'crash n1\nexec "true" on n1\nstart n1'}, ["programs", "stopped-node"]),
    (IMAGE, {"setting": 'setup "true"'}, ["stopped-node"]),
    (IMAGE, {"step": "call tool.go() on n1"}, ["exec-client"]),
    (IMAGE, {"step": "fill disk of n1 for 1s"}, ["disk", "privileges"]),
    (IMAGE, {"step": 'delete "*" of n1'}, ["disk"]),
    (IMAGE, {"setting": 'needs binary sleep from package "coreutils"'}, ["needs"]),
    (IMAGE, {"setting": 'ready exec "true" within 5s'}, []),
    ("", {"setting": 'cwd "."'}, ["host-files"]),
    ("", {"options": " --daemonize yes"}, ["daemon"]),
    ("", {"options": " --daemonize no --fork-join"}, []),
    ("", {"step": 'exec "true" on n1\nfill disk of n1 for 1s'}, []),
]


def reported(root: Path, backend: str) -> list[str]:
    notes = [d for d in check(root=str(root), on=[backend]).diagnostics if d.code == "PLC0669"]
    assert {str(note.severity) for note in notes} <= {"note"}
    return sorted(
        name for name, row in DIFFERENCES.items() for note in notes if row.on_docker in note.message
    )


@pytest.mark.parametrize(("config", "parts", "names"), CASES)
def test_a_difference_is_reported_where_a_plan_depends_on_it(
    tmp_path: Path, config: str, parts: dict[str, str], names: list[str]
) -> None:
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text(config)
    text = PLAN.format(**{"options": "", "setting": "", "step": "", **parts})
    (tmp_path / "plans" / "a.plan").write_text(text)

    assert not check(root=str(tmp_path), on=["docker"]).has_errors
    assert reported(tmp_path, "docker") == names
    assert reported(tmp_path, "local") == []


def test_every_reported_difference_has_a_case() -> None:
    promised = {name for name, row in DIFFERENCES.items() if row.reported_for}
    assert {name for _, _, names in CASES for name in names} == promised
