"""Bounds on the memory of a history, in traced bytes for each operation."""

import tracemalloc
from collections.abc import Callable

from hypothesis import given
from hypothesis import strategies as st

from planc_host.startup_tuning import CollectionsPaused
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.history.columnar_buffer import Completion, Invocation
from planc_runtime.history.normalize import normalize_history
from planc_vocabulary.operation_semantics import parse_meaning

COUNT = 10_000


def loaded() -> History:
    history, args = History(), ("key",)
    fetch, ok = Invocation("fetch", "w", parse_meaning("read(key)")), Completion(Outcome.OK)
    for number in range(COUNT):
        index = history.columns.begin(fetch, 1, args, number, number)
        history.columns.end(index, number + 0.5, ok, None)
    return history


def peak_of(work: Callable[[], object]) -> float:
    """Checkers run without the garbage collector, so this does too."""
    tracemalloc.start()
    try:
        with CollectionsPaused():
            work()
        return tracemalloc.get_traced_memory()[1] / COUNT
    finally:
        tracemalloc.stop()


def test_the_buffer_gives_way_to_the_objects() -> None:
    assert peak_of(lambda: loaded().operations) < 410


def test_checks_in_turn_hold_one_normalized_copy_at_a_time() -> None:
    history = History(loaded().operations)
    assert peak_of(lambda: [len(normalize_history(history)) for _ in range(5)]) < 230


def test_renumbering_takes_much_less_than_the_operations() -> None:
    assert peak_of(History(loaded().operations).renumber) < 200


TIMES, ORDINALS = st.sampled_from([0.0, 1.0, 2.0]), st.integers(-1, 3)


@given(st.lists(st.tuples(TIMES, st.none() | TIMES, ORDINALS, ORDINALS), max_size=8))
def test_renumbering_orders_by_time_then_ordinal_then_position(
    rows: list[tuple[float, float | None, int, int]],
) -> None:
    history = History(
        [Operation(0, 0, "read", (), a, a, b, began=c, ended=d) for a, b, c, d in rows]
    )
    events = [(a, c, at, "began") for at, (a, _, c, _) in enumerate(rows) if c >= 0]
    events += [
        (9 if b is None else b, d, at, "ended") for at, (_, b, _, d) in enumerate(rows) if d >= 0
    ]

    history.renumber()

    ordinals = [getattr(history[at], name) for _, _, at, name in sorted(events)]
    assert ordinals == list(range(history.columns.events))
