"""Tests of running a service as another user when planc runs as root."""

import os
import subprocess
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from planc_runtime.backend_support.launch.config_files import write_files
from planc_runtime.backend_support.local_storage import LocalFiles
from planc_runtime.engine.startup.run_as_user import as_user
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.node import Placement

WRITES = ("sh", "-c", 'cd "$0" && id -un > me && cat me')

only_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can become somebody else")


@only_root
def files_in(data: Path) -> LocalFiles:
    return LocalFiles(Placement("n1", "127.0.0.1", {}, data))


@pytest.mark.system
@pytest.mark.parametrize("mode", [0o755, 0o700])
def test_a_user_gets_its_data_also_below_a_closed_folder(tmp_path: Path, mode: int) -> None:
    data = tmp_path / "project" / "data"
    data.mkdir(parents=True)
    data.parent.chmod(mode)
    command = as_user("nobody", (*WRITES, str(data)), data, files_in(data))
    assert subprocess.run(command, capture_output=True, text=True, check=True).stdout == "nobody\n"


@only_root
def test_an_unknown_user_is_reported(tmp_path: Path) -> None:
    with pytest.raises(CannotRun, match="no user 'postgrse'"):
        as_user("postgrse", ("true",), tmp_path, files_in(tmp_path))


def test_a_non_root_user_is_not_changed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    assert as_user("nobody", ("true",), tmp_path, files_in(tmp_path)) == ("true",)


@only_root
@pytest.mark.only_on("Linux")
def test_a_user_owns_the_files_of_its_node(tmp_path: Path) -> None:
    as_user("nobody", ("true",), tmp_path, files_in(tmp_path))
    launch: Any = SimpleNamespace(files={"a/b/key": "secret"}, modes={"a/b/key": 0o600})
    placement: Any = SimpleNamespace(name="n1", data=tmp_path)
    write_files(launch, placement)
    assert [each.owner() for each in tmp_path.rglob("*")] == ["nobody"] * 3
