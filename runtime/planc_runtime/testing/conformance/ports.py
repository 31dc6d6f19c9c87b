"""Conformance tests for link faults that are limited to one port.

The echo service has a TCP and a UDP port, so each test impairs one and compares it with the other.
"""

import asyncio

from planc_runtime.interfaces.backend import FaultHandle, HasLinks, HasPortFaults
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs
from planc_runtime.interfaces.timed_fault_handle import TimedFaultHandle
from planc_runtime.testing.cluster_fixture import READY_WITHIN, ClusterFixture
from planc_runtime.testing.conformance.async_test_decorator import scenario
from planc_runtime.testing.conformance.links import BACK, BOTH, FORTH

_CUT = LinkRule(cut=True)


async def _impair(
    cluster: ClusterFixture, pairs: Pairs, rule: LinkRule, port: str, owners: str = "n1 n2"
) -> FaultHandle:
    assert isinstance(cluster.world, HasPortFaults)
    ports = {name: cluster.node(name).placement.ports[port] for name in owners.split()}
    fault = await cluster.world.impair_port(pairs, rule, ports)
    evidence = await fault.proven() if isinstance(fault, TimedFaultHandle) else fault.evidence
    assert evidence.hold is InjectionStatus.INSTALLED, evidence.proof
    return fault


async def _effect(fault: FaultHandle) -> int:
    healed = await fault.heal()
    assert healed.hold is InjectionStatus.INSTALLED, healed.proof
    assert healed.effect is not None
    return healed.effect.count


async def _received(cluster: ClusterFixture, count: int) -> int:
    """Wait until n2 has received a number of datagrams, and return how many it has."""
    deadline = cluster.world.now() + READY_WITHIN
    while True:
        found = len((await cluster.request("n2", "received")).split())
        if found >= count or cluster.world.now() > deadline:
            return found
        await asyncio.sleep(0.02)


class TestPorts:
    @scenario("on_port", "partition")
    async def test_a_cut_port_stalls_while_another_one_works(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "hold n2")
        fault = await _impair(cluster, BOTH, _CUT, "tcp")
        waiting = asyncio.ensure_future(cluster.request("n1", "held late", within=30.0))
        assert await cluster.is_unresponsive("n2", "relay n1 x", within=0.3)
        await cluster.request("n1", "send n2 3")
        assert await _received(cluster, 3) == 3
        assert not waiting.done()
        assert await _effect(fault) > 0
        assert await waiting == "late"

    @scenario("on_port", "partition")
    async def test_only_the_traffic_of_the_port_counts_as_an_effect(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        first = await _impair(cluster, BOTH, _CUT, "udp")
        second = await _impair(cluster, BOTH, _CUT, "udp")
        assert await cluster.request("n1", "relay n2 x") == "x"
        assert await _effect(first) == 0
        await cluster.request("n1", "send n2 3")
        assert await cluster.request("n1", "relay n2 x") == "x"
        assert await _effect(second) == 3
        await cluster.request("n1", "send n2 2")
        assert await _received(cluster, 2) == 2

    @scenario("on_port", "partition")
    async def test_the_responses_of_a_port_are_cut_in_one_direction(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        fault = await _impair(cluster, frozenset({BACK}), _CUT, "tcp", owners="n2")
        assert await cluster.is_unresponsive("n1", "relay n2 x", within=0.3)
        assert await cluster.request("n2", "relay n1 x") == "x"
        assert await _effect(fault) > 0

    @scenario("on_port", "partition")
    async def test_a_cut_of_the_whole_link_outlasts_that_of_a_port(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "hold n2")
        assert isinstance(cluster.world, HasLinks)
        whole = await cluster.world.impair(BOTH, _CUT)
        waiting = asyncio.ensure_future(cluster.request("n1", "held late", within=30.0))
        await asyncio.sleep(0.1)
        await (await _impair(cluster, BOTH, _CUT, "tcp")).heal()
        assert await cluster.is_unresponsive("n2", "relay n1 x", within=0.3)
        assert not waiting.done()
        assert await _effect(whole) > 0
        assert await waiting == "late"

    @scenario("on_port", "slow")
    async def test_the_delay_of_a_port_adds_to_that_of_its_link(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "hold n2")
        assert isinstance(cluster.world, HasLinks)
        other = await _impair(cluster, BOTH, LinkRule(delay=60.0), "udp")
        fault = await _impair(cluster, BOTH, LinkRule(delay=0.1), "tcp")
        whole = await cluster.world.impair(FORTH, LinkRule(delay=0.1))
        assert await cluster.timed("n1", "held x") >= 0.29
        await whole.heal()
        assert await cluster.timed("n1", "held x") >= 0.19
        assert await _effect(fault) > 0
        assert await cluster.fastest("n1", "held x", 0.19) < 0.19
        assert await _effect(other) == 0

    @scenario("on_port", "drop", "duplicate")
    async def test_packet_faults_apply_once_to_a_datagram_between_equal_ports(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        await _impair(cluster, BOTH, LinkRule(loss=1.0), "tcp")
        fault = await _impair(cluster, FORTH, LinkRule(duplicate=1.0), "udp")
        await cluster.request("n1", "send n2 3")
        assert await _received(cluster, 6) == 6
        assert await cluster.is_unresponsive("n1", "relay n2 x", within=0.3)
        assert await _effect(fault) == 3

    @scenario("on_port", "refuse", "cut")
    async def test_connections_are_refused_and_reset_by_port(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "hold n2")
        for rule in (LinkRule(refuse=True), LinkRule(reset=True)):
            other = await _impair(cluster, BOTH, rule, "udp")
            assert await cluster.request("n1", "relay n2 x") == "x"
            assert await cluster.request("n1", "held x") == "x"
            assert await _effect(other) == 0
        refusal = await _impair(cluster, FORTH, LinkRule(refuse=True), "tcp")
        assert "ConnectionRefusedError" in await cluster.request("n1", "relay n2 x")
        assert await _effect(refusal) == 1
        reset = await _impair(cluster, BOTH, LinkRule(reset=True), "tcp")
        assert (await cluster.request("n1", "held x")).startswith("error")
        assert await _effect(reset) > 0

    @scenario("on_port", "partition", "slow", "ipv6")
    async def test_faults_of_a_port_apply_to_ipv6(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "hold6 n2")
        await _impair(cluster, BOTH, LinkRule(delay=0.1), "tcp")
        assert await cluster.timed("n1", "held x") >= 0.19
        await _impair(cluster, BOTH, _CUT, "tcp")
        assert await cluster.is_unresponsive("n1", "held x", within=0.6)
