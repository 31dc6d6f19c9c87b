"""Tests that the nodes' data directory has a path short enough for Unix sockets."""

import os
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.backends.local.backend import LocalBackend
from planc_runtime.engine.options import Options, Test
from planc_runtime.engine.scenario_folder import remove_data, scenario_folder
from planc_runtime.engine.work_folder import work_folder
from planc_runtime.interfaces.backend import Settings


@pytest.mark.process
def test_a_long_title_leaves_room_for_a_socket(tmp_path: Path) -> None:
    options = Options(reports=tmp_path / "r")
    folder = scenario_folder("a/plan", Test("test_" + "and_so_on_" * 30), options)

    async def main(world: Any) -> Path:
        return Path(world.place("n1", {}).data)

    with work_folder(folder, is_passable=False) as work:
        data = LocalBackend().execute(Settings(1, work.path, alias=work.alias), main)
        assert data == work.alias / "n1"
        assert len(os.fsencode(work.alias)) < len(os.fsencode(work.path))
        assert data.resolve() == work.path / "data" / "n1"
    assert not work.alias.is_symlink()


@pytest.mark.parametrize("link", ["data", "data/n1/elsewhere"])
def test_the_removal_of_many_files_follows_no_link(tmp_path, link):
    kept, folder = tmp_path / "kept", tmp_path / "scenario"
    (folder / link).parent.mkdir(parents=True)
    kept.mkdir()
    for number in range(100):
        (kept / str(number)).touch()
        (folder / link).with_name(str(number)).touch()
    (folder / link).symlink_to(kept, target_is_directory=True)

    remove_data(folder)

    assert len(list(kept.iterdir())) == 100
    assert not os.path.lexists(folder / "data")
