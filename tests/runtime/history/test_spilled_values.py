"""Large replies leave the memory, and every reader still gets their values."""

import json
import pickle
import tracemalloc
from dataclasses import replace
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.history import spilled_values
from planc_runtime.history.columnar_buffer import Completion, Invocation
from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.history.spilled_values import SpilledRecord, spilled


def rows(number: int) -> dict[str, Any]:
    return {"rows": [{"id": number, "name": f"item {each}"} for each in range(300)]}


def recorded(*values: Any) -> History:
    history = History()
    for value in values:
        index = history.columns.begin(Invocation("get"), 0, ("k",), 0.0, 0.0)
        history.columns.end(index, 1.0, Completion(Outcome.OK), value)
    return history


def test_large_results_take_no_memory_in_a_recorded_or_a_stored_history(tmp_path: Path) -> None:
    path = tmp_path / "history.jsonl"
    tracemalloc.start()
    try:
        history = recorded(*map(rows, range(40)))
        history.write_jsonl(path)
        histories = history, normalize_history(history), History.read_jsonl(path)
        used, _ = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    # As objects, the results of one history take 3 MB.
    assert used < 600_000
    for each in histories:
        assert [o.value for o in each] == [*map(rows, range(40))]


@pytest.mark.parametrize("value", [rows(1), "é" * 2000, [Decimal("1.10")] * 900, b"\xff" * 2000])
def test_an_operation_with_a_large_result_behaves_like_any_other(value: Any) -> None:
    history = recorded(value)
    sent = [*pickle.loads(pickle.dumps(history.columns)).take()]
    plain = Operation(0, 0, "get", ("k",), 0.0, 0.0, 1.0, Outcome.OK, value, began=0, ended=1)
    assert [plain] == history.operations == sent == [replace(history[0])]
    assert replace(history[0], value=1) != history[0]


def test_an_object_of_the_plans_python_stays_itself() -> None:
    value = [History.__doc__ * 20, pytest.approx(1)]
    assert recorded(value)[0].value is value


def test_a_full_disk_loses_no_result(monkeypatch: pytest.MonkeyPatch) -> None:
    def append(*_: object) -> int:
        raise OSError

    monkeypatch.setattr(spilled_values._File, "append", append)
    assert recorded(rows(1))[0].value == rows(1)


def test_every_reader_of_a_record_gets_its_values() -> None:
    plain = {"path": "/", "json": rows(1)}
    record = SpilledRecord(path="/", json=spilled(rows(1)))
    copies = {**record}, dict(record), record | {}, json.loads(json.dumps(record))
    assert [record, *copies, pickle.loads(pickle.dumps(record))] == [plain] * 6
    assert (record.get("json"), repr(record)) == (rows(1), repr(plain))
