"""The wait for work of unknown length."""

import itertools

import pytest

from planc_runtime.races.stack.settling import Settling


@pytest.mark.parametrize(
    ("changes", "patience", "end"),
    [
        pytest.param([], 0, 2, id="nothing comes"),
        pytest.param([1, 3], 0, 5, id="each change prolongs it"),
        pytest.param(range(100), 0, 16, id="changes never end"),
        pytest.param([], 9, 9, id="pending work stays away"),
        pytest.param([4], 9, 6, id="pending work comes"),
    ],
)
def test_it_ends_after_a_quiet_time(changes, patience, end):
    now = 0
    settling = Settling(lambda: now, quiet=2, longest=10, patience=patience)

    for now in itertools.count(1):
        if now in changes:
            settling.note_change()
        if settling.is_over:
            break

    assert now == end
