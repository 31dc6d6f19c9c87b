"""Lossless compression of the padding in large values."""

import json
import tracemalloc
from dataclasses import asdict, replace
from unittest.mock import Mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc_runtime.engine.summary.recorded_tokens import recorded_tokens
from planc_runtime.errors import CannotRun
from planc_runtime.history import History, Operation, Outcome, padding_compression
from planc_runtime.history.columnar_buffer import Completion, Invocation
from planc_runtime.history.jsonl import decode, encode
from planc_runtime.history.loader import read_histories
from planc_runtime.history.normalize import normalize_history
from planc_vocabulary.limits import HELD_VALUES
from support.histories import op

SIZE = 100_000
PIECES = st.text("x.1ä", max_size=3) | st.sampled_from([255, 256, 4000, 5000]).map("x".__mul__)
VALUES = st.lists(PIECES, max_size=5).map("".join) | st.none() | st.integers()


@given(VALUES, VALUES, VALUES)
def test_every_value_comes_back_as_it_was(old, new, value):
    operation = op(0, "cas", "k", old, new, at=(0, 1), value=value)
    again = decode(encode(operation))
    assert (again.args, again.value) == (("k", old, new), value)


@given(VALUES, VALUES)
def test_a_load_keeps_every_value_and_stores_it_as_a_call_would(written, read):
    history = History()
    record(history, ("k", written), read)
    assert (history[0].args, history[0].value) == (("k", written), read)
    assert encode(history[0]) == encode(Operation(**asdict(history[0])))


def record(history, args, value):
    index = history.columns.begin(Invocation("swap", may_be_large=True), 0, args, 0.0, 0.0)
    history.columns.end(index, 1.0, Completion(Outcome.OK), value)


def swaps(count):
    """Return a history in which each operation writes 100 kB, and returns the earlier value."""
    history = History()
    for number in range(count):
        record(history, ("k", f"{number + 1}.".ljust(SIZE, "x")), f"{number}.".ljust(SIZE, "x"))
    return history


@pytest.fixture
def small_cache(monkeypatch):
    monkeypatch.setattr(padding_compression, "_CACHED", 5 * SIZE)
    monkeypatch.setattr(padding_compression, "_EXPANSIONS", padding_compression._Expansions())


@pytest.mark.usefixtures("small_cache")
def test_memory_grows_only_with_the_distinct_values_that_a_reader_holds(tmp_path):
    path = tmp_path / "history.jsonl"
    tracemalloc.start()
    try:
        (history := swaps(200)).write_jsonl(path)
        histories = history, normalize_history(history), History.read_jsonl(path)
        looked_at = sum(len(o.args[1]) + len(o.value) for each in histories for o in each)
        _, peak_of_looks = tracemalloc.get_traced_memory()
        held = [(o.args, o.value) for each in histories for o in each]
        _, peak_of_holder = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert looked_at == 2 * SIZE * len(held) == 1200 * SIZE
    assert peak_of_looks < 20 * SIZE
    assert peak_of_holder < 220 * SIZE


@pytest.mark.usefixtures("small_cache")
def test_a_reader_that_holds_too_much_is_stopped(monkeypatch):
    monkeypatch.setattr(padding_compression, "HELD_VALUES", replace(HELD_VALUES, most=20 * SIZE))
    history = swaps(50)
    assert all(each.value for each in history)
    with pytest.raises(CannotRun, match="the size of the values that a check holds"):
        assert [each.value for each in history]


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


@pytest.mark.parametrize(("end", "is_searched_whole"), [("x", False), ("y", True)])
def test_padding_is_not_searched_for_the_names_of_secrets(end, is_searched_whole):
    value, lengths = "1.".ljust(SIZE, "x") + end, []

    def credentials(client, name, calls):
        lengths.extend(len(each) for call in calls for each in call)
        return set()

    client = Mock(operations={})
    write = Operation(0, 0, "write", ("k", value), 0.0, 0.0, workload="w")
    assert not list(recorded_tokens([(client, write)], Mock(credentials=credentials)))
    assert (max(lengths) == len(value)) is is_searched_whole
