"""The cases from Jepsen's own checker tests, including those in which planc deliberately differs.

For example, Jepsen calls an empty history valid, and planc calls it inconclusive.
"""

import pytest

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.history import Operation
from support.histories import failed, history, op, unknown


def run_check(name: str, *operations: Operation, **options: object) -> str:
    check = HISTORY_CHECKS[name]
    return str(check(history(*operations), options=options, budget=Budget()).result)


def add(number: int, at: tuple[float, float]) -> Operation:
    return op(number, "add", "s", number, at=at)


def read(process: int, at: tuple[float, float], *found: int) -> Operation:
    return op(process, "read", "s", at=at, value=list(found))


# --- counters -----------------------------------------------------------------------------------


def test_a_counter_that_begins_at_zero_shows_nothing_else() -> None:
    assert run_check("counter-total", op(0, "read", "c", at=(0, 1), value=0), initial=0) == "passed"
    assert run_check("counter-total", op(0, "read", "c", at=(0, 1), value=1), initial=0) == "failed"
    refused = failed(0, "increment", "c", 1, at=(0, 1), error="no")
    zero = op(0, "read", "c", at=(2, 3), value=0)
    assert run_check("counter-total", refused, zero, initial=0) == "passed"
    assert run_check("counter-total", refused, zero) == "inconclusive"


@pytest.mark.parametrize(("found", "result"), [(6, "passed"), (15, "passed"), (100, "failed")])
def test_a_read_among_increments_may_show_any_of_them(found: int, result: str) -> None:
    increments = [op(n, "increment", "c", 2**n, at=(n, 20 + n)) for n in range(4)]
    first = op(8, "increment", "c", 0, at=(-2, -1))
    read = op(9, "read", "c", at=(5, 6), value=found)
    assert run_check("counter-total", first, *increments, read) \
        == result  # fmt: skip


def test_a_read_includes_earlier_acknowledged_increments() -> None:
    counted = op(1, "increment", "c", 1, at=(1, 4)), op(1, "increment", "c", 2, at=(5, 8))
    reads = op(0, "read", "c", at=(3, 6), value=3), op(0, "read", "c", at=(7, 9), value=5)
    assert run_check("counter-total", *counted, reads[0]) != "failed"
    assert run_check("counter-total", *counted, *reads) == "failed"


# --- sets ---------------------------------------------------------------------------------------


def test_an_element_that_was_never_read_is_inconclusive() -> None:
    assert run_check("set-total", add(0, (0, 1))) == "inconclusive"
    assert (
        run_check("set-total", unknown(0, "add", "s", 0, at=0), read(1, (1, 2))) == "inconclusive"
    )


@pytest.mark.parametrize("at", [(0, 5), (0, 3), (2, 3), (2, 5), (6, 7)])
def test_an_element_is_found_by_a_read_during_or_after_its_add(at: tuple[int, int]) -> None:
    """Only a read that began after the add completed must return the element."""
    added = add(0, (1, 4))
    assert run_check("linearizable", added, read(1, at, 0)) == "passed"
    assert run_check("linearizable", added, read(1, at)) == (
        "failed" if at[0] > 4 else "inconclusive"
    )
    assert run_check("set-total", added, read(1, at)) == ("failed" if at[0] > 4 else "inconclusive")


def test_elements_that_were_there_and_then_were_not_are_lost() -> None:
    reads = read(2, (5, 6), 1), read(2, (7, 8), 0, 1), read(2, (9, 10), 0), read(2, (11, 12))
    assert run_check("set-total", add(0, (1, 3)), add(1, (1, 3)), *reads) == "failed"
    assert run_check("set-total", add(0, (1, 3)), add(1, (1, 3)), *reads[:2]) == "passed"


def test_an_unexpected_element_fails_unless_it_is_initial() -> None:
    made = add(0, (0, 1)), read(1, (2, 3), 0, 9)
    assert run_check("set-total", *made) == "failed"
    assert run_check("set-total", *made, initial=[9]) == "passed"


# --- queues -------------------------------------------------------------------------------------


def test_an_unacknowledged_message_may_be_delivered() -> None:
    made = (
        unknown(1, "enqueue", "q", 1, at=0),
        op(2, "enqueue", "q", 2, at=(1, 2)),
        op(3, "dequeue", "q", at=(3, 4), value=1),
        op(3, "dequeue", "q", at=(5, 6), value=2),
    )
    for name in ("queue-total", "at-least-once", "exactly-once", "linearizable"):
        assert run_check(name, *made) == "passed"


def test_lost_duplicated_and_unexpected_messages_are_each_reported() -> None:
    made = (
        unknown(1, "enqueue", "q", "hung", at=0),
        op(2, "enqueue", "q", "kept", at=(1, 2)),
        op(3, "enqueue", "q", "twice", at=(3, 4)),
        op(5, "dequeue", "q", at=(5, 6), value="strange"),
        op(6, "dequeue", "q", at=(7, 8), value="twice"),
        op(7, "dequeue", "q", at=(9, 10), value="twice"),
        op(7, "dequeue", "q", at=(11, 12)),
    )
    found = HISTORY_CHECKS["queue-total"](history(*made), options={}, budget=Budget())
    counts = {name: found.data[name] for name in ("lost", "duplicated", "unexpected")}
    assert (str(found.result), counts) == (
        "failed",
        {"lost": 1, "duplicated": 1, "unexpected": 1},
    )


def test_a_message_may_be_delivered_during_its_enqueue() -> None:
    taken = op(2, "dequeue", "q", at=(0, 3), value=1)
    assert run_check("linearizable", taken, unknown(1, "enqueue", "q", 1, at=1)) == "passed"
    assert run_check("linearizable", op(1, "dequeue", "q", at=(0, 1), value=1)) == "failed"


# --- ids and locks ------------------------------------------------------------------------------


def test_an_id_is_issued_once() -> None:
    made = [op(n, "generate", at=(n, n + 1), value=n) for n in range(3)]
    assert run_check("unique-ids", *made) == "passed"
    assert run_check("unique-ids", *made, op(9, "generate", at=(9, 10), value=1)) == "failed"


def test_a_mutex_has_one_holder_and_only_the_holder_releases_it() -> None:
    taken, back = op(0, "acquire", at=(0, 1)), op(0, "release", at=(2, 3))
    assert run_check("linearizable", taken, back, op(1, "acquire", at=(4, 5))) == "passed"
    assert run_check("linearizable", taken, op(1, "acquire", at=(4, 5))) == "failed"
    assert run_check("linearizable", taken, back, op(0, "release", at=(4, 5))) == "failed"
    # Knossos's mutex has no owner and would accept this history.
    assert run_check("linearizable", taken, op(1, "release", at=(4, 5))) == "failed"


def test_the_delivery_of_a_refused_message_fails() -> None:
    """It fails even if no other message was acknowledged."""
    refused = failed(0, "enqueue", "q", 1, at=(0, 1), error="no")
    taken = op(1, "dequeue", "q", at=(2, 3), value=1)
    assert run_check("queue-total", refused, taken) == "failed"
    assert run_check("exactly-once", refused, taken) == "failed"


def test_of_two_holders_the_lines_that_matter_are_shown() -> None:
    held = op(0, "acquire", at=(0, 1)), op(1, "acquire", at=(2, 3)), op(1, "release", at=(4, 5))
    check = HISTORY_CHECKS["mutually-exclusive"]
    found = check(history(*held), options={}, budget=Budget())
    assert [line.split(" from")[0] for line in found.evidence] == [
        "client 0 acquire()",
        "client 1 acquire()",
    ]
