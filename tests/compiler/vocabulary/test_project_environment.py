"""The choice of the environment in which a project's commands run."""

import shutil
import sys
from pathlib import Path

import pytest

from planc_host.project_environment import find, variables
from support.virtual_environments import create, program

pytestmark = pytest.mark.only_on("Linux")


@pytest.mark.parametrize("name", [".venv", "venv"])
def test_python_is_the_projects_without_activation(tmp_path: Path, name: str) -> None:
    environment = create(tmp_path / name)
    changes = variables(tmp_path, env={"PATH": str(Path(sys.executable).parent)})
    assert shutil.which("python", path=changes["PATH"]) == str(environment / "bin/python")
    assert "VIRTUAL_ENV" not in changes


def test_an_active_environment_wins_and_keeps_its_place_on_the_path(tmp_path: Path) -> None:
    create(tmp_path / "shop/.venv")
    active = create(tmp_path / "other", empty=True)
    env = {"VIRTUAL_ENV": str(active), "PATH": f"/shims:{active}/bin"}
    assert variables(tmp_path / "shop", env=env) == env


@pytest.mark.parametrize(
    ("planc", "is_empty", "chosen"),
    [
        ("planc/.venv", False, "shop/.venv"),
        ("planc/.venv", True, "planc/.venv"),
        ("shop/.tox/py", False, "shop/.tox/py"),
    ],
)
def test_an_environment_that_is_active_only_for_planc_does_not_count(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, planc: str, is_empty: bool, chosen: str
) -> None:
    create(tmp_path / "shop/.venv", empty=is_empty)
    active = str(create(tmp_path / planc, empty=True))
    monkeypatch.setattr(sys, "prefix", active)
    changes = variables(tmp_path / "shop", env={"VIRTUAL_ENV": active})
    assert changes["VIRTUAL_ENV"] == str(tmp_path / chosen)


def test_the_search_goes_from_a_commands_folder_to_the_top_of_the_repository(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    root, top = tmp_path / "shop", create(tmp_path / ".venv")
    backend = create(root / "backend/.venv")
    assert find(root, root / "backend/src", {}) == backend
    assert find(root, env={}) is None
    (tmp_path / ".git").mkdir()
    assert find(root, env={}) == top
    monkeypatch.setenv("HOME", str(tmp_path))
    assert find(root, env={}) is None


def test_an_environment_of_another_host_is_ignored(tmp_path: Path) -> None:
    (tmp_path / ".venv/bin").mkdir(parents=True)
    (tmp_path / ".venv/bin/python").symlink_to("/opt/homebrew/bin/python3")
    assert variables(tmp_path, env={"PATH": "/bin", "VIRTUAL_ENV": "/gone"}) == {"PATH": "/bin"}


def test_programs_of_node_modules_hide_none_of_this_host(tmp_path: Path) -> None:
    folder = program(tmp_path / "node_modules/.bin/next").parent
    assert variables(tmp_path, env={"PATH": "/bin"}) == {"PATH": f"/bin:{folder}"}
