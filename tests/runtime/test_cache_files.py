"""The entries that all caches share."""

import os
from pathlib import Path

import pytest

from planc_host.cache_files import read_cached, user_cache, write_cached


def test_an_entry_is_valid_only_for_its_key(tmp_path: Path) -> None:
    path, text = tmp_path / "folder" / "entry", "one\r\ntwo é\n"
    write_cached(path, ("a", 1), text)
    assert read_cached(path, ("a", 1)) == text
    assert read_cached(path, ("a", 2)) is None


def test_a_truncated_entry_is_missing(tmp_path: Path) -> None:
    write_cached(path := tmp_path / "entry", "key", "12345")
    path.write_bytes(path.read_bytes()[:-1])
    assert read_cached(path, "key") is None


def test_a_relative_cache_home_is_ignored(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", "relative")
    assert Path(user_cache("image")) == Path(os.path.expanduser("~/.cache"), "planc", "image")
