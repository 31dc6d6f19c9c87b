"""Conformance tests for effect counters, which must be zero exactly if a fault affected nothing.

A backend may leave `Evidence.effect` as None, but the counts that it does report must be correct.
"""

from __future__ import annotations

from typing import cast

import pytest

from planc_runtime.interfaces.backend import FaultHandle, HasDisks, HasLinks, HasResources
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import DiskRule, LinkRule, ResourceRule
from planc_runtime.testing.cluster_fixture import ClusterFixture
from planc_runtime.testing.conformance.scenario import scenario

FORTH = frozenset({("n1", "n2")})
BOTH = FORTH | {("n2", "n1")}


async def _met(lease: FaultHandle) -> int:
    healed = await lease.heal()
    if healed.effect is None:
        pytest.skip("this backend does not report the effect of this fault")
    assert healed.hold is InjectionStatus.INSTALLED
    assert healed.effect.told
    return healed.effect.count


async def _links(scene: ClusterFixture, rule: LinkRule) -> FaultHandle:
    return await cast(HasLinks, scene.world).impair(BOTH, rule)


async def _limit(scene: ClusterFixture, rule: ResourceRule) -> FaultHandle:
    return await cast(HasResources, scene.world).set_resources("n1", rule)


async def _disk(scene: ClusterFixture, rule: DiskRule) -> FaultHandle:
    return await cast(HasDisks, scene.world).set_disk("n1", rule)


class TestEffects:
    @scenario("partition")
    async def test_a_partition_has_an_effect_only_with_traffic(self, scene: ClusterFixture) -> None:
        await scene.start("n1", "n2", "n3")
        cut = await _links(scene, LinkRule(cut=True))
        assert await scene.ask("n1", "relay n3 x") == "x"
        assert await _met(cut) == 0
        cut = await _links(scene, LinkRule(cut=True))
        assert await scene.silent("n1", "relay n2 x", within=1.0)
        assert await _met(cut) > 0

    @scenario("partition")
    async def test_the_probes_of_one_partition_do_not_count_for_another(
        self, scene: ClusterFixture
    ) -> None:
        await scene.start("n1", "n2")
        first = await _links(scene, LinkRule(cut=True))
        second = await _links(scene, LinkRule(cut=True))
        assert await _met(second) == 0
        assert await _met(first) == 0

    @scenario("slow")
    async def test_a_delay_has_an_effect_only_with_traffic(self, scene: ClusterFixture) -> None:
        await scene.start("n1", "n2")
        assert await _met(await _links(scene, LinkRule(delay=0.02))) == 0
        slow = await _links(scene, LinkRule(delay=0.02))
        assert await scene.ask("n1", "relay n2 x") == "x"
        assert await _met(slow) > 0

    @scenario("limit")
    async def test_a_rate_limit_has_an_effect_only_if_packets_queue(
        self, scene: ClusterFixture
    ) -> None:
        await scene.start("n1", "n2")
        await scene.ask("n1", "hold n2")
        assert await _met(await _links(scene, LinkRule(rate=80_000.0))) == 0
        narrow = await _links(scene, LinkRule(rate=80_000.0))
        await scene.ask("n1", f"held {'x' * 2000}")
        assert await _met(narrow) > 0

    @scenario("drop")
    async def test_dropped_packets_are_counted_exactly(self, scene: ClusterFixture) -> None:
        await scene.start("n1", "n2")
        loss = await _links(scene, LinkRule(loss=1.0))
        await scene.ask("n1", "send n2 7")
        await scene.settle()
        assert await _met(loss) == 7

    @scenario("refuse")
    async def test_a_refusal_affects_only_new_connections(self, scene: ClusterFixture) -> None:
        await scene.start("n1", "n2")
        await scene.ask("n1", "hold n2")
        refusal = await _links(scene, LinkRule(refuse=True))
        assert await scene.ask("n1", "held x") == "x"
        assert await _met(refusal) == 0
        refusal = await _links(scene, LinkRule(refuse=True))
        assert "ConnectionRefusedError" in await scene.ask("n1", "relay n2 x")
        assert await _met(refusal) == 1

    @scenario("cut")
    async def test_a_reset_affects_only_open_connections(self, scene: ClusterFixture) -> None:
        await scene.start("n1", "n2")
        assert await _met(await _links(scene, LinkRule(reset=True))) == 0
        await scene.ask("n1", "hold n2")
        assert await _met(await _links(scene, LinkRule(reset=True))) > 0

    @scenario("fill_disk")
    async def test_a_full_disk_has_an_effect_only_with_writes(self, scene: ClusterFixture) -> None:
        await scene.start("n1")
        assert await _met(await _disk(scene, DiskRule(full=True))) == 0
        full = await _disk(scene, DiskRule(full=True))
        await scene.ask("n1", f"write f {'x' * 9000}")
        assert await _met(full) > 0

    @scenario("fail_fsync")
    async def test_effect_counters_survive_a_restart(self, scene: ClusterFixture) -> None:
        await scene.start("n1")
        await scene.ask("n1", "write f x")
        await scene.ask("n1", "sync f")
        assert await _met(await _disk(scene, DiskRule(fail_sync=True))) == 0
        bad = await _disk(scene, DiskRule(fail_sync=True))
        assert (await scene.ask("n1", "sync f")).startswith("error 5")
        await scene.node("n1").kill()
        await scene.again("n1")
        assert await _met(bad) == 1

    @scenario("exhaust_files")
    async def test_descriptor_exhaustion_has_an_effect_only_if_one_is_needed(
        self, scene: ClusterFixture
    ) -> None:
        await scene.start("n1")
        await scene.settle()
        assert await _met(await _limit(scene, ResourceRule(files=True))) == 0
        none = await _limit(scene, ResourceRule(files=True))
        assert await scene.silent("n1", "hold n1", within=1.0)
        assert await _met(none) > 0

    @scenario("limit_memory")
    async def test_a_memory_limit_has_an_effect_only_if_it_is_exceeded(
        self, scene: ClusterFixture
    ) -> None:
        await scene.start("n1")
        assert await _met(await _limit(scene, ResourceRule(memory=1 << 40))) == 0
        little = await _limit(scene, ResourceRule(memory=256 << 20))
        assert (await scene.ask("n1", "grow 512")).startswith("error 12")
        assert await _met(little) > 0
