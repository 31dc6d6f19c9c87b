"""A run works in a private folder, which no killed run leaves behind for long."""

import errno
import json
import os
import stat
from pathlib import Path

import pytest

from planc_host.private_folders import (
    parent_of_private_folders,
    private_folder,
    private_paths,
    remove_abandoned_folders,
)
from planc_runtime.engine.work_folder import work_folder
from planc_runtime.errors import CannotRun

pytestmark = pytest.mark.only_on("Linux")


@pytest.fixture
def output(tmp_path, monkeypatch):
    monkeypatch.setenv("PLANC_VOLUMES", str(tmp_path / "scratch"))
    (folder := tmp_path / "reports" / "test_it").mkdir(parents=True)
    return folder


def abandon(output: Path) -> Path:
    folder, lock = private_paths(output)
    (folder / "closed").mkdir(parents=True)
    (folder / "closed" / "n1.log").write_text("a secret")
    (folder / "closed").chmod(0o500)
    lock.touch()
    return folder


@pytest.mark.parametrize(("is_passable", "mode"), [(False, 0o700), (True, 0o711)])
def test_the_folder_is_private_and_nothing_remains_of_it(output, is_passable, mode):
    with private_folder(output, is_passable=is_passable) as folder:
        assert stat.S_IMODE(folder.stat().st_mode) == mode
        (folder / "n1.log").touch()

    assert os.listdir(parent_of_private_folders()) == []


def test_only_the_folders_of_killed_runs_are_removed(output):
    abandoned = abandon(output / "other")
    with private_folder(output) as living:
        remove_abandoned_folders()

        assert (living.exists(), abandoned.exists()) == (True, False)


def test_a_folder_that_has_lost_its_lock_file_is_removed_too(output):
    abandon(output).with_suffix(".lock").unlink()

    remove_abandoned_folders()

    assert os.listdir(parent_of_private_folders()) == []


def test_a_run_gets_the_path_of_a_killed_one_but_not_of_a_living_one(output):
    abandoned = abandon(output)

    with private_folder(output) as first, private_folder(output) as second:
        assert first == abandoned != second
        assert os.listdir(first) == []


def test_a_link_in_the_place_of_the_parent_is_refused(output, tmp_path):
    (mine := tmp_path / "mine" / "kept").mkdir(parents=True)
    mine.with_suffix(".lock").touch()
    (tmp_path / "scratch").mkdir()
    parent_of_private_folders().symlink_to(mine.parent)

    remove_abandoned_folders()
    with pytest.raises(CannotRun, match="no folder of") as raised:
        work_folder(output, is_passable=False).__enter__()

    assert mine.exists()
    assert "PLANC_VOLUMES" in raised.value.help


@pytest.mark.parametrize("is_same_disk", [True, False])
def test_published_records_name_the_output_folder(output, monkeypatch, is_same_disk):
    def refuse(*_):
        raise OSError(errno.EXDEV, os.strerror(errno.EXDEV))

    if not is_same_disk:
        monkeypatch.setattr(os, "rename", refuse)
    with work_folder(output, is_passable=False) as work:
        paths = [f"{work.path}/logs/n1.log", f"{work.alias}/n1"]
        (work.path / "summary.json").write_text(json.dumps(paths))
        (work.path / "logs" / "n1.log").write_text("up")
        (work.path / "logs" / "latest").symlink_to("n1.log")
        assert work.rewrite_paths()
        assert os.listdir(output) == []
        work.publish()

    stored = json.loads((output / "summary.json").read_text())
    assert stored == [f"{output}/logs/n1.log", f"{output}/data/n1"]
    assert (output / "logs" / "latest").readlink() == Path("n1.log")
    assert (output / "logs" / "latest").read_text() == "up"
