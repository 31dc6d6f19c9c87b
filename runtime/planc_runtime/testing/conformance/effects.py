"""What a system has met of a trouble is counted: nothing where nobody was, and all that was there.

A backend may leave it open (`Evidence.effect` is None); what it does say has to be so.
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
        pytest.skip("this backend does not tell what met it")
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
    async def test_a_cut_between_two_who_do_not_talk_meets_nobody(
        self, scene: ClusterFixture
    ) -> None:
        await scene.start("n1", "n2", "n3")
        cut = await _links(scene, LinkRule(cut=True))
        assert await scene.ask("n1", "relay n3 x") == "x"
        assert await _met(cut) == 0
        cut = await _links(scene, LinkRule(cut=True))
        assert await scene.silent("n1", "relay n2 x", within=1.0)
        assert await _met(cut) > 0

    @scenario("partition")
    async def test_two_cuts_of_a_link_do_not_meet_each_other(self, scene: ClusterFixture) -> None:
        await scene.start("n1", "n2")
        first = await _links(scene, LinkRule(cut=True))
        second = await _links(scene, LinkRule(cut=True))
        assert await _met(second) == 0
        assert await _met(first) == 0

    @scenario("slow")
    async def test_a_slow_link_meets_those_who_use_it(self, scene: ClusterFixture) -> None:
        await scene.start("n1", "n2")
        assert await _met(await _links(scene, LinkRule(delay=0.02))) == 0
        slow = await _links(scene, LinkRule(delay=0.02))
        assert await scene.ask("n1", "relay n2 x") == "x"
        assert await _met(slow) > 0

    @scenario("limit")
    async def test_a_narrow_link_meets_those_who_wait_for_it(self, scene: ClusterFixture) -> None:
        await scene.start("n1", "n2")
        await scene.ask("n1", "hold n2")
        assert await _met(await _links(scene, LinkRule(rate=80_000.0))) == 0
        narrow = await _links(scene, LinkRule(rate=80_000.0))
        await scene.ask("n1", f"held {'x' * 2000}")
        assert await _met(narrow) > 0

    @scenario("drop")
    async def test_losses_are_those_that_were_lost(self, scene: ClusterFixture) -> None:
        await scene.start("n1", "n2")
        loss = await _links(scene, LinkRule(loss=1.0))
        await scene.ask("n1", "send n2 7")
        await scene.settle()
        assert await _met(loss) == 7

    @scenario("refuse")
    async def test_connections_that_stay_open_meet_no_refusal(self, scene: ClusterFixture) -> None:
        await scene.start("n1", "n2")
        await scene.ask("n1", "hold n2")
        refusal = await _links(scene, LinkRule(refuse=True))
        assert await scene.ask("n1", "held x") == "x"
        assert await _met(refusal) == 0
        refusal = await _links(scene, LinkRule(refuse=True))
        assert "ConnectionRefusedError" in await scene.ask("n1", "relay n2 x")
        assert await _met(refusal) == 1

    @scenario("cut")
    async def test_only_a_connection_that_is_open_can_be_cut(self, scene: ClusterFixture) -> None:
        await scene.start("n1", "n2")
        assert await _met(await _links(scene, LinkRule(reset=True))) == 0
        await scene.ask("n1", "hold n2")
        assert await _met(await _links(scene, LinkRule(reset=True))) > 0

    @scenario("fill_disk")
    async def test_a_full_disk_meets_those_who_write(self, scene: ClusterFixture) -> None:
        await scene.start("n1")
        assert await _met(await _disk(scene, DiskRule(full=True))) == 0
        full = await _disk(scene, DiskRule(full=True))
        await scene.ask("n1", f"write f {'x' * 9000}")
        assert await _met(full) > 0

    @scenario("fail_fsync")
    async def test_what_a_node_met_outlives_it(self, scene: ClusterFixture) -> None:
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
    async def test_descriptors_are_missed_by_those_who_need_one(
        self, scene: ClusterFixture
    ) -> None:
        await scene.start("n1")
        await scene.settle()
        assert await _met(await _limit(scene, ResourceRule(files=True))) == 0
        none = await _limit(scene, ResourceRule(files=True))
        assert await scene.silent("n1", "hold n1", within=1.0)
        assert await _met(none) > 0

    @scenario("limit_memory")
    async def test_memory_is_missed_by_those_who_ask_for_it(self, scene: ClusterFixture) -> None:
        await scene.start("n1")
        assert await _met(await _limit(scene, ResourceRule(memory=1 << 40))) == 0
        little = await _limit(scene, ResourceRule(memory=256 << 20))
        assert (await scene.ask("n1", "grow 512")).startswith("error 12")
        assert await _met(little) > 0
