"""Tests that each load is measured from its first operation to its end."""

from typing import Any

import pytest

BRISK = (
    'brisk = planc.workload("brisk", on=store, client=kv, clients=4, rate=100.0, mix={"write": 1})'
)


def rates(summary: Any) -> list[float]:
    return [expectation.data["value"] for expectation in summary.expectations]


def test_loads_one_after_the_other_are_measured_each_in_its_own_time(play: Any) -> None:
    summary = play(
        f"""
        {BRISK}
        async with s.run(load, seconds=2.0): pass
        await s.wait(3.0)
        async with s.run(brisk, seconds=4.0): pass
        await s.expect(planc.throughput(on=load) >= 49.0)
        await s.expect(planc.throughput(on=brisk) >= 99.0)
        await s.expect(planc.goodput(on=load) >= 49.0)
        await s.expect(planc.throughput() >= 82.0)
        """
    )
    assert rates(summary) == pytest.approx([50, 100, 50, 500 / 6], rel=0.01)


def test_a_load_that_runs_again_is_measured_while_it_ran(play: Any) -> None:
    summary = play(
        """
        async with s.run(load, seconds=2.0): pass
        await s.wait(6.0)
        async with s.run(load, seconds=2.0): pass
        await s.expect(planc.throughput(on=load) >= 49.0)
        await s.expect(planc.availability_over_time(on=load) >= 1.0)
        """
    )
    assert rates(summary) == pytest.approx([50, 1], rel=0.01)


def test_a_load_is_measured_while_it_is_under_way(play: Any) -> None:
    summary = play(
        """
        await s.wait(5.0)
        async with s.run(load, seconds=6.0) as run:
            run.at(4.0, planc.do_expect(planc.throughput() > 45.0))
        """
    )
    assert rates(summary) == pytest.approx([50], rel=0.02)


def test_a_window_is_restricted_to_its_load(play: Any) -> None:
    summary = play(
        """
        s.mark("begin")
        await s.wait(2.0)
        async with s.run(load, seconds=4.0): pass
        await s.wait(2.0)
        s.mark("end")
        await s.expect(planc.throughput(window=planc.between_marks("begin", "end")) > 45.0)
        """
    )
    assert rates(summary) == pytest.approx([50], rel=0.01)
