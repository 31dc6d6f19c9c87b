"""Expectations on a history say what they would have noticed; one that says nil proves nothing."""

from __future__ import annotations

from typing import Any

import pytest

from planc_runtime.power import power_of

RUN = "async with s.run(load, seconds=3.0) as run:\n    pass\n"


def test_a_green_says_how_much_it_would_have_noticed(play: Any) -> None:
    body = f"""{RUN}
await s.expect(planc.history().is_("linearizable"))
await s.expect(planc.no_acknowledged_write_is_lost())
await s.expect(planc.history().is_("read-your-writes"), planc.before_faults())
"""
    first, again = play(body), play(body)
    assert first.verdict == "passed"
    for expectation in first.expectations:
        power = power_of(expectation.data)
        assert power is not None
        assert power.noticed
        assert str(power) in expectation.measured
    assert first.expectations == again.expectations, "the same seed invents the same"


@pytest.mark.parametrize("holds", ["is_", "is_not"])
def test_a_history_in_which_nothing_could_be_wrong_decides_nothing(play: Any, holds: str) -> None:
    """Neither that all is well nor that a known weakness is gone.

    Reads and writes of one key each can always have happened one after the other.
    """
    summary = play(f'{RUN}await s.expect(planc.history().{holds}("serializable"))')
    assert summary.verdict == "inconclusive"
    measured = summary.expectations[0].measured
    assert "which is inconclusive: every older result of a read would also" in measured


def test_a_weakness_that_does_not_show_although_it_would_have_is_a_failure(play: Any) -> None:
    summary = play(f'{RUN}await s.expect(planc.history().is_not("linearizable"))')
    assert summary.verdict == "failed"
    assert "would have been detected" in summary.expectations[0].measured
