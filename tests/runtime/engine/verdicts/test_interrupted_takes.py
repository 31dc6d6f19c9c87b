"""Tests of the messages that a fault at a step of a dequeue accounts for."""

import pytest

from planc_runtime.engine.judge.interrupted_takes import are_accounted_for
from planc_runtime.history import Operation
from support.histories import history, op, unknown


def trial(start: int, *, delivered: int) -> list[Operation]:
    """Three messages, a dequeue that a fault interrupts 4.5 s after the start, and a drain."""
    messages = [start, start + 1, start + 2]
    drain = enumerate([*messages[3 - delivered :], None], start + 6)
    return [
        *(op(0, "enqueue", each, at=(each, each + 0.5)) for each in messages),
        unknown(1, "dequeue", at=start + 4, until=start + 5),
        *(op(2, "dequeue", at=(time, time + 0.5), value=each) for time, each in drain),
    ]


@pytest.mark.parametrize(
    ("delivered", "moments", "is_accounted_for"),
    [
        ((2, 2), [4.5, 24.5], True),
        ((2, 2), [4.5], False),
        ((2, 2), [4.5, 23.5], False),
        ((3, 1), [4.5, 24.5], False),
        ((1, 3), [4.5, 24.5], False),
    ],
)
def test_each_fault_accounts_for_one_message_that_was_waiting(
    delivered: tuple[int, int], moments: list[float], is_accounted_for: bool
) -> None:
    operations = history(*trial(0, delivered=delivered[0]), *trial(20, delivered=delivered[1]))
    assert are_accounted_for(operations, moments) == is_accounted_for
