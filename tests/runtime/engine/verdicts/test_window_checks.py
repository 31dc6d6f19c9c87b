"""Tests that an expectation with a window uses only what happened inside that window."""

from typing import Any

EXPECTED = {
    'planc.history().is_("linearizable"), window=planc.during_faults()': "inconclusive",
    'planc.history().is_("linearizable"), window=planc.after_heal()': "passed",
    "planc.availability(window=planc.during_faults()) >= 0.01": "failed",
    'planc.latency("max", window=planc.during_faults()) < 5': "inconclusive",
    "planc.goodput(window=planc.during_faults()) == 0": "passed",
    "planc.count(planc.history()) > 0, window=planc.during_faults()": "inconclusive",
    "planc.count(planc.history()) < 60, window=planc.before_faults()": "passed",
    "planc.count(planc.history()) > 60, window=planc.before_faults()": "failed",
    "planc.count(planc.leaders(store)) == 1, window=planc.during_faults()": "inconclusive",
    "planc.count(planc.leaders(store)) == 1, window=planc.after_heal()": "passed",
    'planc.recovery(of="write") < 3': "passed",
    # Both sides are lower bounds, so neither the comparison nor its negation can be decided.
    'planc.latency("max") > planc.latency("p99")': "inconclusive",
    'planc.negate(planc.latency("max") < 5)': "inconclusive",
    'planc.latency("max", window=planc.before_faults()) < planc.latency("max")': "passed",
}


def test_nothing_is_answered_while_all_nodes_are_paused(play: Any) -> None:
    body = """
async with s.run(load, seconds=6.0) as run:
    run.at(1.0, planc.pause(planc.nodes_of(store), seconds=2.0))
"""
    summary = play(body + "\n".join(f"await s.expect({each})" for each in EXPECTED))
    results = [each.result.value for each in summary.expectations]
    assert dict(zip(EXPECTED, results, strict=True)) == EXPECTED
