"""Tests of the power that history expectations report, and of checks without any power."""

from typing import Any

import pytest

from planc_runtime.detection_power import power_of

RUN = "async with s.run(load, seconds=3.0) as run:\n    pass\n"


def test_a_pass_reports_its_power(play: Any) -> None:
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
        assert power.detected
        assert str(power) in expectation.measured
    assert first.expectations == again.expectations, "the same seed invents the same"


@pytest.mark.parametrize("holds", ["is_", "is_not"])
def test_a_history_in_which_nothing_could_be_wrong_is_inconclusive(play: Any, holds: str) -> None:
    """It shows neither that the property holds nor that a known weakness is gone. One read or write
    per key can always be ordered.
    """
    summary = play(f'{RUN}await s.expect(planc.history().{holds}("serializable"))')
    assert summary.verdict == "inconclusive"
    measured = summary.expectations[0].measured
    assert "which is inconclusive: every older result of a read would also" in measured


def test_a_known_weakness_that_is_absent_despite_enough_power_fails(play: Any) -> None:
    summary = play(f'{RUN}await s.expect(planc.history().is_not("linearizable"))')
    assert summary.verdict == "failed"
    assert "would have been detected" in summary.expectations[0].measured
