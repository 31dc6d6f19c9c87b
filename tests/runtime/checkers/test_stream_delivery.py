"""The delivery checkers judge each subscriber by what it was owed."""

import random
from typing import Any

import pytest

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.history.jsonl import decode, encode
from planc_vocabulary.operation_semantics import Meaning

OK, FAIL, UNKNOWN = Outcome.OK, Outcome.FAIL, Outcome.UNKNOWN


def write(
    at: float, value: str, outcome: Outcome = OK, key: str = "k", name: str = "w"
) -> Operation:
    return Operation(0, 0, "publish", (key, value), at, at, at + 0.1, outcome, workload=name)


def event(
    kind: str, at: float, value: Any = None, error: str | None = None, who: int = 1
) -> Operation:
    return Operation(
        *(0, who, "feed", ("k",), at, at, at, FAIL if error else OK, value, error, "w/subscribers"),
        extra={"kind": kind},
        means=Meaning("subscribe", ("key",)),
    )


def verdict(name: str, operations: list[Operation]) -> str:
    """Check a history as `planc recheck` would read it from its file."""
    history = History()
    for each in sorted(operations, key=lambda o: o.invoked):
        history.end(history.begin(decode(encode(each))))
    return HISTORY_CHECKS[name](history, options={}, budget=Budget()).result.value


def test_random_histories_agree_with_the_definition() -> None:
    rng, seen = random.Random(0), set()
    for _ in range(300):
        writes = [write(at, f"m{at}", rng.choice([OK, OK, OK, FAIL, UNKNOWN])) for at in range(8)]
        operations, lost, surplus, owed = [*writes], False, False, False
        for who in (1, 2):
            start = rng.choice([-5, 2.5])
            operations += [event("connect", start, who=who), event("end", 30, who=who)]
            for each in writes:
                is_owed = each.outcome is OK and each.invoked >= start + 1
                usual = 1 if is_owed else 0 if each.outcome is FAIL else rng.choice([0, 1])
                copies = usual if rng.random() < 0.95 else rng.choice([0, 1, 2])
                at = 10 + each.invoked
                operations += [event("delivery", at, each.args[1], who=who)] * copies
                lost |= is_owed and not copies
                surplus |= copies > (each.outcome is not FAIL)
                owed |= is_owed
        good = "passed" if owed else "inconclusive"
        assert verdict("at-least-once", operations) == ("failed" if lost else good)
        assert verdict("exactly-once", operations) == ("failed" if lost or surplus else good)
        seen.add((lost, surplus))
    assert len(seen) == 4


BEGIN = [event("connect", 0), write(2, "a"), event("delivery", 2.05, "a")]
END = event("end", 20)
CASES = {
    "no end": ([*BEGIN, write(3, "b")], "inconclusive"),
    "disconnected": ([*BEGIN, write(3, "b"), event("end", 20, error="gone")], "inconclusive"),
    "one never connected": (
        [*BEGIN, END, event("connect", 0, error="403", who=2), event("end", 20, who=2)],
        "inconclusive",
    ),
    "unreadable": ([*BEGIN, write(3, "b"), event("delivery", 4, error="x"), END], "inconclusive"),
    "unknown value": ([*BEGIN, event("delivery", 4, "ghost"), END], "inconclusive"),
    "old data first": ([*BEGIN, event("delivery", 0.1, "old"), END], "passed"),
    "another key": ([*BEGIN, write(3, "b", key="j"), END], "passed"),
    "leak": ([*BEGIN, write(3, "b", key="j"), event("delivery", 4, "b"), END], "failed"),
    "after the end": ([*BEGIN, END, write(21, "b")], "passed"),
    "same value twice": ([*BEGIN, write(3, "a"), event("delivery", 4, "a"), END], "passed"),
    "same value lost": ([*BEGIN, write(3, "a"), END], "failed"),
    "gap": ([*BEGIN, write(3, "b"), event("connect", 4), END], "failed"),
    "nothing to resume from": (
        [event("connect", 0), write(2, "a"), event("connect", 3), END],
        "inconclusive",
    ),
    "resumed": ([event("connect", 0), write(2, "a"), event("connect", 3, "0"), END], "failed"),
    "a queue beside it": ([*BEGIN, END, write(3, "b", key="q", name="other")], "inconclusive"),
}


@pytest.mark.parametrize("case", CASES)
def test_exactly_once(case: str) -> None:
    operations, wanted = CASES[case]
    assert verdict("exactly-once", operations) == wanted


def test_a_duplicate_is_stated_once_with_its_first_deliveries() -> None:
    history = History()
    for each in [*BEGIN, *(event("delivery", at, "a") for at in (3, 4, 5, 6)), END]:
        history.end(history.begin(decode(encode(each))))
    assert list(HISTORY_CHECKS["exactly-once"](history, options={}, budget=Budget()).evidence) == [
        "subscriber 1 of k received 5 copies of a",
        "  client 0 publish(k, a) from 2.000 to 2.100 s",
        "  delivered at 2.050 s",
        "  delivered at 3.000 s",
        "  delivered at 4.000 s",
        "  and 2 more, until 6.000 s, in history.jsonl",
    ]
