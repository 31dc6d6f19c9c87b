"""Human-readable descriptions of operations."""

from dataclasses import replace

import pytest

from planc_runtime.checkers.operation_formatting import action
from planc_runtime.history.normalize import normalize_operation
from planc_vocabulary.operation_semantics import Meaning
from support.histories import op, unknown


@pytest.mark.parametrize(
    ("name", "verb", "args", "words"),
    [
        ("look", "read", ["x"], "look(x) = nothing"),
        ("take", "dequeue", ["x"], "take(x) = nothing"),
        ("undo", "pop", ["x"], "undo(x) = nothing"),
        ("has", "contains", ["x", 1], "has(x, 1) = nothing"),
        ("poll", None, ["x"], "poll(x) = nothing"),
        ("read", None, [], "read() = nothing"),
        ("balances", None, [], "balances() = nothing"),
        ("book", "write", ["x", 1], "book(x, 1)"),
        ("put", "enqueue", ["x", 1], "put(x, 1)"),
        ("get", "dequeue", ["x"], "get(x) = nothing"),
        ("get", None, ["x"], "read x = nothing"),
    ],
)
def test_an_operation_is_described_by_its_action(
    name: str, verb: str | None, args: list[object], words: str
) -> None:
    means = Meaning(verb, tuple(range(len(args)))) if verb else None
    done = replace(op(0, name, *args, at=(0, 1)), means=means)
    assert action(done) == action(normalize_operation(done)) == words
    assert "=" not in action(replace(unknown(0, name, *args, at=0), means=means))
