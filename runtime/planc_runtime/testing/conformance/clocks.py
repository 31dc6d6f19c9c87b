"""Conformance tests for the clock faults skew, jump and drift."""

import asyncio
from typing import cast

from planc_runtime.interfaces.backend import FaultHandle, HasClocks
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import ClockRule
from planc_runtime.testing.cluster_fixture import ClusterFixture
from planc_runtime.testing.conformance.async_test_decorator import scenario

_READING = 5.0
"""Seconds that may pass between reading two clocks on a busy host."""


async def _set(cluster: ClusterFixture, rule: ClockRule) -> FaultHandle:
    assert isinstance(cluster.world, HasClocks)
    fault = await cast(HasClocks, cluster.world).set_clock("n1", rule)
    assert fault.evidence.hold is InjectionStatus.INSTALLED
    return fault


async def _ahead(cluster: ClusterFixture, what: str = "clock") -> float:
    """Return how far n1 is ahead of n2."""
    second = float(await cluster.request("n2", what))
    return float(await cluster.request("n1", what)) - second


class TestClocks:
    @scenario("skew")
    async def test_a_skewed_clock_is_off_by_so_much_until_healed(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        fault = await _set(cluster, ClockRule(offset=3600.0))
        assert abs(await _ahead(cluster) - 3600.0) < _READING
        await fault.heal()
        assert abs(await _ahead(cluster)) < _READING

    @scenario("skew", "jump")
    async def test_a_clock_can_be_behind(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await _set(cluster, ClockRule(offset=-86400.0))
        assert abs(await _ahead(cluster) + 86400.0) < _READING

    @scenario("skew")
    async def test_a_skew_leaves_the_monotonic_clock_alone(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        before = await _ahead(cluster, "ticks")
        await _set(cluster, ClockRule(offset=3600.0))
        assert abs(await _ahead(cluster, "ticks") - before) < _READING

    @scenario("skew")
    async def test_a_skew_outlives_a_restart_of_the_node(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await _set(cluster, ClockRule(offset=3600.0))
        await cluster.node("n1").kill()
        await cluster.restart("n1")
        assert abs(await _ahead(cluster) - 3600.0) < _READING

    @scenario("drift")
    async def test_a_drifting_clock_gains(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        before = await _ahead(cluster)
        await _set(cluster, ClockRule(drift=0.5))
        await asyncio.sleep(4.0)
        assert await _ahead(cluster) - before > 1.0
