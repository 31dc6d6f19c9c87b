"""Tests that the nodes' data directory has a path short enough for Unix sockets."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.engine.options import Options, Test
from planc_runtime.engine.scenario_folder import (
    alias_of,
    remove_data,
    reset_folder,
    scenario_folder,
)
from planc_runtime.interfaces.backend import Settings
from planc_runtime.optional.backends.local.backend import LocalBackend


@pytest.mark.process
def test_a_long_title_leaves_room_for_a_socket(tmp_path: Path) -> None:
    options = Options(reports=tmp_path / "r")
    folder = scenario_folder("a/plan", Test("test_" + "and_so_on_" * 30), options)
    reset_folder(folder)
    alias = alias_of(folder, options)

    async def main(world: Any) -> Path:
        return Path(world.place("n1", {}).data)

    data = LocalBackend().execute(Settings(1, folder, alias=alias), main)
    assert len(os.fsencode(data)) <= len(os.fsencode(tmp_path)) + len("/r/.data/01234567/n1")
    assert data.resolve() == (folder / "data" / "n1").resolve()
    remove_data(folder, alias)
    assert not (folder / "data").exists()
    assert not alias.is_symlink()


def test_two_scenarios_have_two_names(tmp_path: Path) -> None:
    options = Options(reports=tmp_path)
    names = {alias_of(tmp_path / each, options) for each in ("a", "b")}
    assert len(names) == 2


@pytest.mark.parametrize("link", ["data", "data/n1/elsewhere"])
def test_the_removal_of_many_files_follows_no_link(tmp_path, link):
    kept, folder = tmp_path / "kept", tmp_path / "scenario"
    (folder / link).parent.mkdir(parents=True)
    kept.mkdir()
    for number in range(100):
        (kept / str(number)).touch()
        (folder / link).with_name(str(number)).touch()
    (folder / link).symlink_to(kept, target_is_directory=True)

    remove_data(folder, tmp_path / "alias")

    assert len(list(kept.iterdir())) == 100
    assert (folder / "data").exists() == (link == "data")
