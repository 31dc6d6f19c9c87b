"""Tests of `Strategy.stop_at`, which ends a scenario as soon as one check has failed."""

from typing import Any

import pytest

from planc_runtime.engine.strategy import Strategy
from planc_runtime.results.summary import ScenarioVerdict

BODY = """
    s.never(planc.count(planc.leaders(store)) == 2)
    async with s.run(steady, seconds=4.0) as run:
        run.at(0.5, planc.crash(planc.node(store, "n1"), seconds=0.5))
        run.always(planc.count(planc.leaders(store)) == 1)
    await s.expect(planc.count(planc.leaders(store)) == 3)
    await s.wait(4.0)
    """


@pytest.mark.parametrize(
    ("stop_at", "failed", "seconds"),
    [(14, [14], 0), (15, [14, 15], 4), (11, [14, 15], 8)],
    ids=["an invariant", "an expectation", "a check that passes"],
)
def test_only_a_failure_on_the_named_line_ends_the_scenario(
    play: Any, stop_at: int, failed: list[int], seconds: int
) -> None:
    summary = play(BODY, {"strategy": Strategy(stop_at=stop_at)})
    assert summary.verdict is ScenarioVerdict.FAILED
    lines = [each.line for each in summary.expectations if each.result.value == "failed"]
    assert lines == [f"tiny.plan:{number}" for number in failed]
    assert int(summary.duration) == seconds
    assert all(fault.end is not None for fault in summary.faults)
