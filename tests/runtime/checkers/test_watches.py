"""The watch checkers: order, validity, agreement and completeness of events."""

import random
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import assume, given, settings
from hypothesis import strategies as st

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.history import Operation, Outcome, Result, Verdict
from support.histories import history, op

BOTH = ("watch-ordered", "watch-complete")


def run_check(name: str, *operations: Operation) -> Verdict:
    return HISTORY_CHECKS[name](history(*operations), options={}, budget=Budget())


def write(value: int, at: float, key: str = "x") -> Operation:
    return op(1, "write", key, value, at=(at, at + 0.5))


def poll(*events: Any, process: int = 5, at: float = 20) -> Operation:
    return op(process, "watch", "x", at=(at, at + 1), value=list(events))


WRITES = [write(n, n) for n in range(1, 5)]


@pytest.mark.parametrize("name", BOTH)
def test_events_in_order_pass(name: str) -> None:
    verdict = run_check(name, *WRITES, poll(1, 2), poll(3, 4, at=30), poll(2, 3, process=6))
    assert verdict.result is Result.PASSED
    assert verdict.measured == "6 events received by 2 watchers match the writes"


@pytest.mark.parametrize(
    ("events", "reason"),
    [
        ((1, 3, 2), "the watcher on client 5 received 2 after 3"),
        ((1, 1), "x = 1 was delivered twice"),
        ((9,), "x = 9 was delivered, but no client wrote it"),
    ],
)
def test_each_anomaly_is_named(events: tuple[int, ...], reason: str) -> None:
    for name in BOTH:
        verdict = run_check(name, *WRITES, poll(*events))
        assert verdict.result is Result.FAILED
        assert verdict.measured.startswith(reason)
        assert any(bar["culprit"] for bar in verdict.data["evidence"]["operations"])


def test_a_gap_violates_only_watch_complete() -> None:
    assert run_check("watch-ordered", *WRITES, poll(1, 4)).result is Result.PASSED
    verdict = run_check("watch-complete", *WRITES, poll(1, 4))
    assert verdict.result is Result.FAILED
    assert verdict.measured == "x = 2 was never delivered to the watcher on client 5"
    # A write before the first event or after the last may be outside the watch.
    assert run_check("watch-complete", *WRITES, poll(2, 3)).result is Result.PASSED


def test_an_indeterminate_write_may_be_delivered_or_not() -> None:
    maybe = replace(WRITES[1], outcome=Outcome.UNKNOWN)
    rest = [WRITES[0], *WRITES[2:]]
    assert run_check("watch-complete", maybe, *rest, poll(1, 3, 4)).result is Result.PASSED
    assert run_check("watch-complete", maybe, *rest, poll(1, 2, 3, 4)).result is Result.PASSED
    aborted = replace(maybe, outcome=Outcome.FAIL)
    assert run_check("watch-ordered", aborted, *rest, poll(1, 2)).result is Result.FAILED


def test_watchers_agree_on_the_order_of_concurrent_writes() -> None:
    writes = [op(n, "write", "x", n, at=(0, 10)) for n in (1, 2)]
    one, other = poll(1, 2), poll(2, 1, process=6)
    assert run_check("watch-ordered", *writes, one).result is Result.PASSED
    assert run_check("watch-ordered", *writes, other).result is Result.PASSED
    verdict = run_check("watch-ordered", *writes, one, other)
    assert verdict.result is Result.FAILED
    assert "in the opposite order" in verdict.measured


def test_revisions_never_go_back() -> None:
    events = [{"value": n, "revision": r} for n, r in ((1, 4), (2, 3))]
    verdict = run_check("watch-ordered", *WRITES, poll(*events))
    assert verdict.measured == "revision 3 was delivered after 4"


def test_records_name_keys_and_deletes() -> None:
    writes = [write(1, 1, "a"), op(1, "delete", "a", at=(2, 3)), write(2, 4, "b")]
    events = [{"key": "a", "value": 1}, {"key": "a", "value": None}, {"key": "b", "value": 2}]
    everything = op(5, "watch", at=(20, 21), value=events)
    assert run_check("watch-complete", *writes, everything).result is Result.PASSED
    dropped = replace(everything, value=[events[0], {"key": "a", "value": 3}])
    again = write(3, 3.2, "a")
    assert run_check("watch-complete", *writes, again, dropped).measured.startswith(
        "a = nothing was never delivered to the watcher on client "
    )


def test_no_watcher_or_no_event_is_inconclusive() -> None:
    assert run_check("watch-ordered", *WRITES).result is Result.INCONCLUSIVE
    assert run_check("watch-ordered", *WRITES, poll()).result is Result.INCONCLUSIVE
    for name in BOTH:
        assert run_check(name, *WRITES, poll(1), poll(2, process=6)).result is Result.INCONCLUSIVE


def test_a_watcher_that_repeatedly_misses_a_write_is_inconclusive() -> None:
    looks = [poll(at=at) for at in (30, 40, 50)]
    assert run_check("watch-ordered", *WRITES, poll(1, 2), *looks).result is Result.PASSED
    verdict = run_check("watch-complete", *WRITES, poll(1, 2), *looks)
    assert verdict.result is Result.INCONCLUSIVE
    assert verdict.measured == (
        "the watcher on client 5 did not receive x = 3, although it polled 4 times after that"
        " write: it may lag, or the event may be lost"
    )
    assert run_check("watch-complete", *WRITES, poll(1, 2), *looks[:1]).result is Result.PASSED
    assert run_check("watch-complete", *WRITES, poll(1, 2), *looks, poll(3, 4, at=60)).result is (
        Result.PASSED
    )
    # A watcher without any event has missed the writes after its first poll.
    early = [poll(at=at, process=6) for at in (0, 30, 40, 50)]
    silent = run_check("watch-complete", *WRITES, poll(1, 2, 3, 4), *early)
    assert silent.measured.startswith("the watcher on client 6 did not receive x = 2")


@settings(max_examples=100, deadline=None)
@given(seed=st.integers(0, 2**32))
def test_any_corruption_of_the_events_is_found(seed: int) -> None:
    """The writes are sequential, so the expected events and every corruption are fully known."""
    rng = random.Random(seed)
    writes = [write(n, n) for n in range(1, rng.randrange(4, 12))]
    start = rng.randrange(len(writes) - 2)
    seen = [w.args[1] for w in writes[start:]]
    cut = rng.randrange(len(seen) + 1)
    for name in BOTH:
        fine = run_check(name, *writes, poll(*seen[:cut]), poll(*seen[cut:], at=30))
        assert fine.result is Result.PASSED
    victim = rng.randrange(1, len(seen) - 1)
    swapped = list(seen)
    swapped[victim], swapped[victim - 1] = swapped[victim - 1], swapped[victim]
    invented = [*seen[:victim], 999, *seen[victim:]]
    doubled = [*seen[:victim], seen[victim - 1], *seen[victim:]]
    for events in (swapped, invented, doubled):
        assert run_check("watch-ordered", *writes, poll(*events)).result is Result.FAILED
    dropped = [*seen[:victim], *seen[victim + 1 :]]
    assert run_check("watch-complete", *writes, poll(*dropped)).result is Result.FAILED
    unacknowledged = [
        replace(w, outcome=Outcome.FAIL) if w.args[1] == seen[victim] else w for w in writes
    ]
    assume(len(seen) > 2)
    assert run_check("watch-ordered", *unacknowledged, poll(*seen)).result is Result.FAILED
