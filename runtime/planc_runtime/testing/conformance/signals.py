"""Conformance tests for signals to a node's processes."""

import asyncio
from typing import cast

from planc_runtime.interfaces.backend import CrashesChildren, SendsSignals
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.node import NodeState
from planc_runtime.testing.cluster_fixture import READY_WITHIN, ClusterFixture
from planc_runtime.testing.conformance.async_test_decorator import scenario


def _sending(cluster: ClusterFixture) -> SendsSignals:
    assert isinstance(cluster.world, SendsSignals)
    return cast(SendsSignals, cluster.world)


class TestSignals:
    @scenario("signal")
    async def test_only_the_target_receives_a_signal(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        for name in ("n1", "n2"):
            await cluster.request(name, "listen_for SIGHUP")
        evidence = await _sending(cluster).send_signal("n1", "HUP")
        assert evidence.hold is InjectionStatus.INSTALLED
        async with asyncio.timeout(READY_WITHIN):
            while await cluster.request("n1", "heard") != "SIGHUP":  # noqa: ASYNC110
                await asyncio.sleep(0.02)
        assert await cluster.request("n2", "heard") == ""

    @scenario("signal")
    async def test_a_signal_without_a_handler_terminates_the_node(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1")
        await _sending(cluster).send_signal("n1", "USR1")
        async with asyncio.timeout(READY_WITHIN):
            assert await cluster.node("n1").wait_exit() == -10
        assert cluster.node("n1").state is NodeState.CRASHED

    @scenario("signal")
    async def test_a_signal_that_is_ignored_by_default_does_nothing(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1")
        await _sending(cluster).send_signal("n1", "WINCH")
        assert await cluster.request("n1", "echo here") == "here"

    @scenario("signal")
    async def test_a_signal_to_a_node_that_is_down_is_skipped(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1")
        await cluster.node("n1").kill()
        assert (await _sending(cluster).send_signal("n1", "HUP")).hold is InjectionStatus.SKIPPED

    @scenario("crash_child")
    async def test_a_server_is_not_mistaken_for_a_child(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        assert isinstance(cluster.world, CrashesChildren)
        world = cast(CrashesChildren, cluster.world)
        assert await world.count_children("n1") == 0
        assert (await world.crash_child("n1")).hold is InjectionStatus.SKIPPED
        assert await cluster.request("n1", "echo here") == "here"
