"""Tests of limits on measurements that are known only as an interval."""

from math import inf

import pytest

from planc_runtime.checkers.measures import Measurement
from planc_runtime.checkers.measures.interval_comparison import decide
from planc_runtime.engine.judge.measures import _verdict
from planc_runtime.engine.record.claims import Limit, Measured

WANTED = Measured("memory growth", "memory growth")
BOUNDS = {"n1": (1.0, 3.0), "n2": (5.0, 9.0), "n3": (-inf, inf)}


@pytest.mark.parametrize(
    ("each", "limit", "result", "expected"),
    [
        ({"n1": 2.0}, 4, "passed", "memory growth was 2 B on n1"),
        ({"n1": 2.0, "n2": 7.0}, 10, "passed", "memory growth was 7 B on n2"),
        ({"n1": 2.0, "n2": 7.0}, 8, "inconclusive", "may be anything from 5 B to 9 B"),
        ({"n1": 2.0, "n2": 7.0}, 4, "failed", "memory growth was 7 B on n2"),
        ({"n1": 2.0}, 1.5, "inconclusive", "and may be anything from 1 B to 3 B"),
        ({"n3": 20.0, "n1": 2.0}, 4, "inconclusive", "memory growth was 20 B on n3"),
        ({"n3": 20.0, "n2": 7.0}, 4, "failed", "memory growth was 7 B on n2"),
        ({"exact": 7.0}, 4, "failed", "memory growth was 7 B on exact"),
    ],
)
def test_a_limit_is_broken_where_a_whole_interval_is_beyond_it(
    each: dict[str, float], limit: float, result: str, expected: str
) -> None:
    bounds = {node: BOUNDS[node] for node in each if node in BOUNDS}
    found = Measurement(max(each.values()), "bytes", 20, each=each, bounds=bounds)
    bound = Measurement(limit, "", 1)
    claim = Limit(f"memory growth < {limit}", WANTED, "memory growth", "<", (limit,))
    verdict = _verdict(claim, found, [bound], lambda of: decide(of, "<", bound.interval))
    assert verdict.result.value == result
    assert expected in verdict.measured
