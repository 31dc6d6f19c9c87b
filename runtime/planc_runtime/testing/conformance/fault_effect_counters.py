"""Conformance tests that a backend's counters show correctly whether a fault affected anything.

A backend may leave `Evidence.effect` as None, but the counts that it does report must be correct.
"""

from typing import cast

import pytest

from planc_runtime.interfaces.backend import FaultHandle, HasDisks, HasLinks, HasResources
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import DiskRule, LinkRule, ResourceRule
from planc_runtime.testing.cluster_fixture import ClusterFixture
from planc_runtime.testing.conformance.async_test_decorator import scenario

FORTH = frozenset({("n1", "n2")})
BOTH = FORTH | {("n2", "n1")}


async def _effect_count(fault: FaultHandle) -> int:
    healed = await fault.heal()
    if healed.effect is None:
        pytest.skip("this backend does not report the effect of this fault")
    assert healed.hold is InjectionStatus.INSTALLED
    assert healed.effect.summary
    return healed.effect.count


async def _links(cluster: ClusterFixture, rule: LinkRule) -> FaultHandle:
    return await cast(HasLinks, cluster.world).impair(BOTH, rule)


async def _limit(cluster: ClusterFixture, rule: ResourceRule) -> FaultHandle:
    return await cast(HasResources, cluster.world).set_resources("n1", rule)


async def _disk(cluster: ClusterFixture, rule: DiskRule) -> FaultHandle:
    return await cast(HasDisks, cluster.world).set_disk("n1", rule)


class TestEffects:
    @scenario("partition")
    async def test_a_partition_has_an_effect_only_with_traffic(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2", "n3")
        cut = await _links(cluster, LinkRule(cut=True))
        assert await cluster.request("n1", "relay n3 x") == "x"
        assert await _effect_count(cut) == 0
        cut = await _links(cluster, LinkRule(cut=True))
        assert await cluster.is_unresponsive("n1", "relay n2 x", within=1.0)
        assert await _effect_count(cut) > 0

    @scenario("partition")
    async def test_the_probes_of_one_partition_do_not_count_for_another(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        first = await _links(cluster, LinkRule(cut=True))
        second = await _links(cluster, LinkRule(cut=True))
        assert await _effect_count(second) == 0
        assert await _effect_count(first) == 0

    @scenario("slow")
    async def test_a_delay_has_an_effect_only_with_traffic(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        assert await _effect_count(await _links(cluster, LinkRule(delay=0.02))) == 0
        slow = await _links(cluster, LinkRule(delay=0.02))
        assert await cluster.request("n1", "relay n2 x") == "x"
        assert await _effect_count(slow) > 0

    @scenario("limit")
    async def test_a_rate_limit_has_an_effect_only_if_packets_queue(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "hold n2")
        assert await _effect_count(await _links(cluster, LinkRule(rate=80_000.0))) == 0
        narrow = await _links(cluster, LinkRule(rate=80_000.0))
        await cluster.request("n1", f"held {'x' * 2000}")
        assert await _effect_count(narrow) > 0

    @scenario("drop")
    async def test_dropped_packets_are_counted_exactly(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        loss = await _links(cluster, LinkRule(loss=1.0))
        await cluster.request("n1", "send n2 7")
        await cluster.settle()
        assert await _effect_count(loss) == 7

    @scenario("refuse")
    async def test_a_refusal_affects_only_new_connections(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "hold n2")
        refusal = await _links(cluster, LinkRule(refuse=True))
        assert await cluster.request("n1", "held x") == "x"
        assert await _effect_count(refusal) == 0
        refusal = await _links(cluster, LinkRule(refuse=True))
        assert "ConnectionRefusedError" in await cluster.request("n1", "relay n2 x")
        assert await _effect_count(refusal) == 1

    @scenario("cut")
    async def test_a_reset_affects_only_open_connections(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        assert await _effect_count(await _links(cluster, LinkRule(reset=True))) == 0
        await cluster.request("n1", "hold n2")
        assert await _effect_count(await _links(cluster, LinkRule(reset=True))) > 0

    @scenario("fill_disk")
    async def test_a_full_disk_has_an_effect_only_with_writes(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1")
        assert await _effect_count(await _disk(cluster, DiskRule(full=True))) == 0
        full = await _disk(cluster, DiskRule(full=True))
        await cluster.request("n1", f"write f {'x' * 9000}")
        assert await _effect_count(full) > 0

    @scenario("fail_fsync")
    async def test_effect_counters_survive_a_restart(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        await cluster.request("n1", "write f x")
        await cluster.request("n1", "sync f")
        assert await _effect_count(await _disk(cluster, DiskRule(fail_sync=True))) == 0
        bad = await _disk(cluster, DiskRule(fail_sync=True))
        assert (await cluster.request("n1", "sync f")).startswith("error 5")
        await cluster.node("n1").kill()
        await cluster.restart("n1")
        assert await _effect_count(bad) == 1

    @scenario("exhaust_files")
    async def test_descriptor_exhaustion_has_an_effect_only_if_one_is_needed(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1")
        await cluster.settle()
        assert await _effect_count(await _limit(cluster, ResourceRule(files=True))) == 0
        none = await _limit(cluster, ResourceRule(files=True))
        assert await cluster.is_unresponsive("n1", "hold n1", within=1.0)
        assert await _effect_count(none) > 0

    @scenario("limit_memory")
    async def test_a_memory_limit_has_an_effect_only_if_it_is_exceeded(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1")
        assert await _effect_count(await _limit(cluster, ResourceRule(memory=1 << 40))) == 0
        little = await _limit(cluster, ResourceRule(memory=256 << 20))
        assert (await cluster.request("n1", "grow 512")).startswith("error 12")
        assert await _effect_count(little) > 0
