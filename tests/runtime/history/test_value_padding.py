"""Lossless compression of the padding in large values."""

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc_runtime.history import History
from planc_runtime.history.columnar_buffer import Completion, Invocation
from planc_runtime.history.jsonl import decode, encode
from planc_runtime.history.loader import read_histories
from support.histories import op

PIECES = st.text("x.1ä", max_size=3) | st.sampled_from([255, 256, 4000, 5000]).map("x".__mul__)
VALUES = st.lists(PIECES, max_size=5).map("".join) | st.none() | st.integers()


@given(VALUES, VALUES, VALUES)
def test_every_value_comes_back_as_it_was(old, new, value):
    operation = op(0, "cas", "k", old, new, at=(0, 1), value=value)
    again = decode(encode(operation))
    assert (again.args, again.value) == (("k", old, new), value)


def test_a_megabyte_is_a_short_line_that_earlier_releases_refuse(tmp_path):
    value, path = "7." + "x" * (1 << 20), tmp_path / "history.jsonl"
    History([op(0, "read", "k", at=(0, 1), value=value)]).write_jsonl(path)
    assert path.stat().st_size < 1000
    assert json.loads(path.read_text())["version"] == 3
    assert read_histories(path)[""][0].value == value


@pytest.mark.parametrize("padding", [5, [1], [-1, 0], [0, 1], ["1", 0], [1 << 40, 0]])
def test_padding_that_makes_no_sense_is_refused(tmp_path, padding):
    path = tmp_path / "history.jsonl"
    row = json.loads(encode(op(0, "read", "k", at=(0, 1))))
    path.write_text(json.dumps({**row, "padding": padding}))
    with pytest.raises(ValueError, match="line 1 is not an operation: its `padding`"):
        read_histories(path)


def test_reads_of_one_value_share_it_and_a_damaged_one_stays_damaged():
    history = History()
    for last in "xxy":
        index = history.columns.begin(Invocation("read"), 0, ("k",), 0, 0)
        history.columns.end(index, 1, Completion(), "x" * 5000 + last)
    first, second, damaged = (each.value for each in history)
    assert first is second
    assert damaged.endswith("y")
