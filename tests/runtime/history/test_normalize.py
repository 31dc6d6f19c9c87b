"""Normalization, which gives checkers one form and keeps the client's names for files and
evidence.
"""

from pathlib import Path

import pytest

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.history import History, Operation, Outcome, Result
from planc_runtime.history.normalize import normalize_operation
from planc_vocabulary.operation_semantics import parse_meaning


def recorded(f: str, args: tuple[object, ...], value: object = None, means: str = "") -> Operation:
    return Operation(
        -1, 1, f, args, 0.0, 0.0, 0.0, Outcome.OK, value, workload="w",
        means=parse_meaning(means) if means else None,
    )  # fmt: skip


def run(*operations: Operation) -> History:
    history = History()
    for second, operation in enumerate(operations):
        operation.intended = operation.invoked = float(second)
        operation.completed = second + 0.5
        history.end(history.begin(operation))
    return history


def lost_booking() -> History:
    return run(
        recorded("book", ("ann", "seat-1"), means="write(value, key)"),
        recorded("look", ("seat-1",), means="read(key)"),
    )


def test_a_normalized_history_is_returned_unchanged() -> None:
    operation = recorded("write", ("k", 1))
    assert normalize_operation(operation) is operation


def test_normalization_puts_the_key_first_and_uses_the_standard_verb() -> None:
    operation = recorded("book", ("ann", "seat-1"), means="write(value, key)")
    checked = normalize_operation(operation)
    assert (checked.f, checked.args, checked.key) == ("write", ("seat-1", "ann"), "seat-1")
    assert (checked.called, checked.own) == ("book", operation)
    assert operation.key == "seat-1"


def test_evidence_uses_the_clients_names() -> None:
    verdict = HISTORY_CHECKS["linearizable"](lost_booking(), options={}, budget=Budget())
    assert verdict.result is Result.FAILED
    assert any("book(ann, seat-1)" in line for line in verdict.evidence)


def test_a_file_says_what_its_operations_mean(tmp_path: Path) -> None:
    lost_booking().write_jsonl(tmp_path / "history.jsonl")
    again = History.read_jsonl(tmp_path / "history.jsonl")
    assert [str(operation.means) for operation in again] == ["write(value, key)", "read(key)"]
    assert [normalize_operation(o).f for o in again] == ["write", "read"]


def test_a_custom_model_gets_the_clients_names() -> None:
    seen = []

    def model(state: object, operation: Operation) -> object:
        seen.append((operation.f, operation.args))
        return state

    HISTORY_CHECKS["linearizable"](lost_booking(), options={"model": model}, budget=Budget())
    assert ("book", ("ann", "seat-1")) in seen


@pytest.mark.parametrize("name", ["linearizable", "set-total", "no-acknowledged-write-lost"])
@pytest.mark.parametrize("put", ["add", "append"])
@pytest.mark.parametrize(
    ("text", "holds"), [("1 2 3", True), ("[1, 2, 3]", True), ("1,3", False), ("", False)]
)
def test_a_collection_may_come_as_text(name: str, put: str, text: str, holds: bool) -> None:
    """A line protocol supports only strings."""
    puts = [recorded(put, (number,)) for number in (1, 2, 3)]
    seen = recorded("read", (), "1 2 3")
    verdict = HISTORY_CHECKS[name](
        run(*puts, seen, recorded("final_read", (), text)), options={}, budget=Budget()
    )
    assert (verdict.result is Result.PASSED) == holds
    assert holds or verdict.result is Result.FAILED


def test_a_growing_string_is_not_a_list() -> None:
    texts = recorded("append", ("k", "x 0 y")), recorded("append", ("k", "x 1 y"))
    found = recorded("read", ("k",), "x 0 yx 1 y")
    history = run(*texts, found)
    assert HISTORY_CHECKS["linearizable"](history, options={}, budget=Budget()).result == "passed"


@pytest.mark.parametrize("key", [(), ("likes",)])
@pytest.mark.parametrize(("found", "result"), [(5, "passed"), (3, "failed")])
def test_add_is_an_increment_if_reads_return_a_number(
    key: tuple[str, ...], found: int, result: str
) -> None:
    history = run(
        recorded("add", (*key, 2)), recorded("add", (*key, 3)), recorded("read", key, found)
    )
    for name in ("linearizable", "counter-total"):
        verdict = HISTORY_CHECKS[name](history, options={}, budget=Budget())
        assert verdict.result == result
        assert all("increment" not in line for line in verdict.evidence)


@pytest.mark.parametrize("check", ["counter-total", "linearizable"])
@pytest.mark.parametrize(("total", "result"), [(6, Result.PASSED), (4, Result.FAILED)])
def test_the_only_argument_of_a_counter_without_a_key_is_the_amount(check, total, result) -> None:
    changes = recorded("increment", (9,)), recorded("decrement", (4,)), recorded("increment", ())
    history = run(*changes, recorded("read", (), total))

    assert HISTORY_CHECKS[check](history, options={}, budget=Budget()).result is result
