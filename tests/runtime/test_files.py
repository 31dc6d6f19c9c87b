"""Tests of the atomic writing of files."""

import os
from pathlib import Path

import pytest

from planc_host.atomic_files import replacing, write_atomically, write_source
from planc_runtime.results.summary import ScenarioSummary


def test_a_file_is_made_with_its_folders_or_replaced(tmp_path: Path) -> None:
    path = tmp_path / "reports" / "index.html"
    write_atomically(path, "one\n")
    write_atomically(path, "two\r\n")

    assert path.read_bytes() == b"two\r\n"
    assert path.stat().st_mode & 0o777 == 0o644
    assert os.listdir(path.parent) == ["index.html"]


def test_an_interrupted_write_leaves_the_old_content_and_nothing_else(tmp_path: Path) -> None:
    path = tmp_path / "index.html"
    write_atomically(path, "old")

    def interrupted() -> None:
        with replacing(path) as file:
            file.write("half")
            file.flush()
            assert path.read_text() == "old"
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        interrupted()
    assert path.read_text() == "old"
    assert os.listdir(tmp_path) == ["index.html"]


def test_a_summary_that_cannot_be_written_leaves_the_one_before(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    first = ScenarioSummary(plan="a", source="plans/a.plan", title="t", test="test_t")
    first.write(tmp_path)
    before = ScenarioSummary.read(tmp_path)

    def full(*_: object) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr("os.replace", full)
    with pytest.raises(OSError, match="No space left"):
        first.model_copy(update={"because": "later"}).write(tmp_path)
    assert ScenarioSummary.read(tmp_path) == before
    assert os.listdir(tmp_path) == ["summary.json"]


def test_permissions_and_links_stay(tmp_path: Path) -> None:
    target = tmp_path / "shared.plan"
    target.write_text("old")
    target.chmod(0o640)
    link = tmp_path / "link.plan"
    link.symlink_to(target)
    write_source(link, "new")

    assert link.is_symlink()
    assert target.read_text() == "new"
    assert target.stat().st_mode & 0o7777 == 0o640


def test_a_failed_write_leaves_only_the_old_content(tmp_path: Path) -> None:
    path = tmp_path / "a.plan"
    path.write_text("old")
    with pytest.raises(UnicodeEncodeError):
        write_source(path, "\ud800")

    assert path.read_text() == "old"
    assert os.listdir(tmp_path) == ["a.plan"]


def test_a_name_of_any_length_the_disk_allows(tmp_path: Path) -> None:
    path = tmp_path / ("n" * 250 + ".plan")
    write_atomically(path, "text")

    assert path.read_text() == "text"


def test_a_folder_in_its_place_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(OSError, match="directory"):
        write_atomically(tmp_path, "text")
    assert os.listdir(tmp_path) == []
    assert not list(tmp_path.parent.glob(".planc-*"))


def test_a_link_in_the_place_of_a_report_is_not_followed(tmp_path: Path) -> None:
    (tmp_path / "notes").write_text("mine")
    (tmp_path / "index.html").symlink_to("notes")
    write_atomically(tmp_path / "index.html", "report")

    assert (tmp_path / "notes").read_text() == "mine"
