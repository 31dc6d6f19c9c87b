"""`is_below` and `common_prefix_length` against the standard library, on all short paths."""

import posixpath
from itertools import product
from pathlib import PurePosixPath

import pytest

from planc_host.path_containment import is_below
from planc_vocabulary.common_prefix import common_prefix_length

NAMES = ("a", "ab", "a.b")
PARTS = [parts for depth in (1, 2, 3) for parts in product(NAMES, repeat=depth)]
RELATIVE = ["/".join(each) for each in PARTS]


@pytest.mark.parametrize("paths", [RELATIVE, ["/", *(f"/{each}" for each in RELATIVE)]])
def test_a_path_is_below_its_parents_and_nothing_else(paths):
    for path, folder in product(paths, repeat=2):
        assert is_below(path, folder) == (PurePosixPath(folder) in PurePosixPath(path).parents)
        assert is_below(path, folder, or_same=True) == PurePosixPath(path).is_relative_to(folder)


def test_the_common_prefix_of_the_parts_of_two_paths_is_their_common_path():
    for one, other in product(PARTS, repeat=2):
        common = posixpath.commonpath(["/".join(one), "/".join(other)])
        assert "/".join(one[: common_prefix_length(one, other)]) == common
