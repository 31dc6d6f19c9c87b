"""A value that only a failed write explains is reported with that write."""

import pytest

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.history import Result
from support.histories import failed, history, op


@pytest.mark.parametrize(
    ("checker", "change", "read", "value"),
    [
        ("linearizable", "write", ("read", "x"), 7),
        ("linearizable", "write", ("cas", "x", 7, 8), True),
        ("linearizable", "add", ("read", "x"), [1, 7]),
        ("linearizable", "add", ("contains", "x", 7), True),
        ("linearizable", "append", ("read", "x"), [1, 7]),
        ("linearizable", "enqueue", ("dequeue", "x"), 7),
        ("linearizable", "push", ("pop", "x"), 7),
        ("queue-total", "enqueue", ("dequeue", "x"), [1, 7]),
        ("watch-ordered", "write", ("watch", "x"), [1, 7]),
    ],
)
def test_the_failed_write_is_named(checker, change, read, value):
    operations = history(
        op(1, change, "x", 1, at=(0, 1)),
        failed(1, change, "x", 7, at=(2, 3), error="READONLY"),
        failed(1, change, "y", 7, at=(4, 5), error="ELSEWHERE"),
        op(2, *read, at=(6, 7), value=value),
    )
    verdict = HISTORY_CHECKS[checker](operations, options={}, budget=Budget())
    text = "\n".join([verdict.measured, *verdict.evidence])
    assert verdict.result is Result.FAILED
    assert "was reported as failed" in text
    assert operations.operations[1].index in verdict.data["operations"]
    assert "ELSEWHERE" not in text


@pytest.mark.parametrize(("began", "is_cause"), [(2, True), (8, False)])
def test_a_mismatched_cas_explains_only_a_later_read(began, is_cause):
    operations = history(
        op(1, "write", "x", 1, at=(0, 1)),
        op(1, "cas", "x", 5, 7, at=(began, began + 1), value=False),
        op(2, "read", "x", at=(6, 7), value=7),
    )
    verdict = HISTORY_CHECKS["linearizable"](operations, options={}, budget=Budget())
    assert ("was reported as failed" in verdict.measured) == is_cause


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (
            "a" * 500 + "#" + "a" * 499,
            "its 1,000 characters share only the first 500 with the 1,000",
        ),
        ("a" * 55, "its 55 characters share only the first 55 with the 1,000"),
        ("b" * 1000, ""),
    ],
    ids=["changed", "cut", "unrelated"],
)
def test_a_long_value_that_looks_like_a_written_one_shows_its_difference(seen, words):
    operations = history(
        op(1, "write", "x", "a" * 1000, at=(0, 1)),
        op(1, "write", "y", seen, at=(2, 3)),
        op(2, "read", "x", at=(4, 5), value=seen),
    )
    verdict = HISTORY_CHECKS["linearizable"](operations, options={}, budget=Budget())
    assert verdict.result is Result.FAILED
    assert verdict.measured.partition("; ")[2].partition(" of the written")[0] == words
