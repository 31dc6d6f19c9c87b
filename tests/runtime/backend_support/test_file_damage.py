"""File damage while the node is running, removing files or making them read-only."""

import os
import random

import pytest

from planc_runtime.backend_support.file_damage import damage
from planc_runtime.faults.file_damage import DAMAGES
from planc_runtime.linux.host_faults import bit_flips


@pytest.fixture
def data(tmp_path):
    (tmp_path / "a").write_bytes(b"\0" * 1000)
    (tmp_path / "b").write_bytes(b"\0" * 8)
    return tmp_path


def test_bit_flips_move_to_another_file_if_one_is_removed(data):
    class Compacting(random.Random):
        def sample(self, *arguments):
            (data / "a").unlink(missing_ok=True)
            return super().sample(*arguments)

    flipped = bit_flips.flip(data, "*", 5, Compacting(1))

    assert len(flipped) == 5
    assert int.from_bytes((data / "b").read_bytes()).bit_count() == 5


@pytest.mark.parametrize("kind", DAMAGES)
def test_a_removed_file_is_skipped(data, kind):
    def compacting(size, draw):
        (data / "a").unlink(missing_ok=True)
        return DAMAGES[kind](size, draw)

    assert [each.file for each in damage(data, "*", compacting, random.Random(1))] == ["b"]


def test_read_only_files_are_damaged_too(data, monkeypatch):
    real = os.open

    def as_anybody_but_root(path, flags):
        if not os.stat(path).st_mode & 0o200:
            raise PermissionError(path)
        return real(path, flags)

    (data / "b").chmod(0o444)
    monkeypatch.setattr(os, "open", as_anybody_but_root)

    assert len(bit_flips.flip(data, "b", 1, random.Random(1))) == 1
    [change] = damage(data, "b", DAMAGES["truncate"], random.Random(1))
    assert (data / "b").stat().st_size == change.after < 8
    assert (data / "b").stat().st_mode & 0o777 == 0o444
