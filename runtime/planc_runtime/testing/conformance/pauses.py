"""Conformance tests for the pause fault: a frozen node does nothing and resumes with its state."""

import asyncio
from typing import cast

from planc_runtime.interfaces.backend import CanPause
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.node import NodeState
from planc_runtime.testing.cluster_fixture import ClusterFixture
from planc_runtime.testing.conformance.async_test_decorator import scenario


def _pausing(cluster: ClusterFixture) -> CanPause:
    assert isinstance(cluster.world, CanPause)
    return cast(CanPause, cluster.world)


class TestPauses:
    @scenario("pause")
    async def test_a_paused_node_is_silent_and_the_others_are_not(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        fault = await _pausing(cluster).pause("n1")
        assert fault.evidence.hold is InjectionStatus.INSTALLED
        assert cluster.node("n1").state is NodeState.PAUSED
        assert await cluster.is_unresponsive("n1")
        assert await cluster.request("n2", "echo here") == "here"

    @scenario("pause")
    async def test_a_resumed_node_keeps_its_state(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        await cluster.request("n1", "set k v")
        fault = await _pausing(cluster).pause("n1")
        waiting = asyncio.ensure_future(cluster.request("n1", "get k", within=30.0))
        await asyncio.sleep(0.3)
        assert not waiting.done()
        assert (await fault.heal()).hold is InjectionStatus.INSTALLED
        assert await waiting == "v"
        assert cluster.node("n1").state is NodeState.RUNNING

    @scenario("pause")
    async def test_healing_twice_is_harmless(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        fault = await _pausing(cluster).pause("n1")
        await fault.heal()
        await fault.heal()
        assert await cluster.request("n1", "echo here") == "here"

    @scenario("pause")
    async def test_two_pauses_hold_until_both_are_healed(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        first = await _pausing(cluster).pause("n1")
        second = await _pausing(cluster).pause("n1")
        await first.heal()
        assert await cluster.is_unresponsive("n1")
        await second.heal()
        assert await cluster.request("n1", "echo here") == "here"

    @scenario("pause")
    async def test_a_paused_node_can_be_killed_and_comes_back_running(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1")
        fault = await _pausing(cluster).pause("n1")
        assert (await cluster.node("n1").kill()).hold is InjectionStatus.INSTALLED
        await cluster.restart("n1")
        await fault.heal()
        assert cluster.node("n1").state is NodeState.RUNNING
        assert await cluster.request("n1", "echo here") == "here"

    @scenario("pause")
    async def test_a_node_that_is_down_is_not_paused(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        await cluster.node("n1").kill()
        fault = await _pausing(cluster).pause("n1")
        assert fault.evidence.hold is InjectionStatus.SKIPPED
        await fault.heal()
        assert cluster.node("n1").state is NodeState.CRASHED
