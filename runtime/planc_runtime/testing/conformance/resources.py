"""Conformance tests for resource probes, resource limits and name resolution faults."""

from typing import cast

from planc_runtime.interfaces.backend import HasNames, HasProbes, HasResources, MovesNames
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import ResourceRule
from planc_runtime.testing.cluster_fixture import ClusterFixture, NoResponse
from planc_runtime.testing.conformance.async_test_decorator import scenario


async def _cannot_read(cluster: ClusterFixture) -> bool:
    """Return whether n1 lacks a descriptor for the connection or for the file.

    If the previous connection closed just after the fault started, it freed one descriptor.
    """
    try:
        return (await cluster.request("n1", "read f", within=0.5)).startswith("error 24")
    except NoResponse:
        return True


class TestProbes:
    @scenario("probe")
    async def test_a_running_node_uses_something_and_a_dead_one_nothing(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1")
        alive = await cast(HasProbes, cluster.world).probe("n1")
        assert {"files"} <= set(alive)
        assert all(amount > 0 for amount in alive.values())
        await cluster.node("n1").kill()
        dead = await cast(HasProbes, cluster.world).probe("n1")
        assert dead == dict.fromkeys(alive, 0)

    @scenario("probe")
    async def test_every_open_connection_is_an_open_file(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        before = await cast(HasProbes, cluster.world).probe("n1")
        await cluster.request("n1", "hold n2")
        after = await cast(HasProbes, cluster.world).probe("n1")
        assert after["files"] > before["files"]


class TestResources:
    @scenario("throttle_cpu")
    async def test_a_throttled_node_takes_longer_and_its_peer_does_not(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        fault = await cast(HasResources, cluster.world).set_resources("n1", ResourceRule(cpu=0.05))
        assert fault.evidence.hold is not InjectionStatus.SKIPPED
        throttled = await cluster.timed("n1", "spin 1000")
        assert await cluster.fastest("n2", "spin 1000", throttled / 2) < throttled / 2
        await fault.heal()
        assert await cluster.fastest("n1", "spin 1000", throttled / 2) < throttled / 2

    @scenario("exhaust_files")
    async def test_no_further_file_can_be_opened_until_healed(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "write f x")
        fault = await cast(HasResources, cluster.world).set_resources(
            "n1", ResourceRule(files=True)
        )
        assert fault.evidence.hold is InjectionStatus.INSTALLED
        assert await _cannot_read(cluster)
        assert await cluster.request("n2", "echo here") == "here"
        await fault.heal()
        assert await cluster.request("n1", "read f") == "x"

    @scenario("limit_memory")
    async def test_a_node_short_of_memory_gets_no_more_until_healed(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        assert await cluster.request("n1", "grow 512") == "512"
        rule = ResourceRule(memory=256 << 20)
        fault = await cast(HasResources, cluster.world).set_resources("n1", rule)
        assert fault.evidence.hold is InjectionStatus.INSTALLED
        assert (await cluster.request("n1", "grow 512")).startswith("error 12")
        assert await cluster.request("n2", "grow 512") == "512"
        await fault.heal()
        assert await cluster.request("n1", "grow 512") == "512"


class TestNames:
    @scenario("move_name")
    async def test_a_name_moves_and_counts_its_lookups(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        assert isinstance(cluster.world, MovesNames)
        for node in ("n1", "n2"):
            address = cluster.node(node).placement.address
            assert bool(cluster.world.point_name("primary", address)) == (node == "n2")
            assert await cluster.request("n1", "resolve primary") == address

    @scenario("fail_names")
    async def test_names_fail_until_healed(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        assert not (await cluster.request("n1", "resolve n2")).startswith("error")
        fault = await cast(HasNames, cluster.world).fail_names("n1")
        assert (await cluster.request("n1", "resolve n2")).startswith("error")
        assert not (await cluster.request("n2", "resolve n1")).startswith("error")
        await fault.heal()
        assert not (await cluster.request("n1", "resolve n2")).startswith("error")
