"""Conformance tests for disk faults: failed writes, failed or slow syncs, and lost or damaged
data.
"""

from random import Random
from typing import cast

import pytest

from planc_runtime.faults.file_damage import DAMAGES
from planc_runtime.interfaces.backend import DamagesFiles, FaultHandle, HasDisks, HasPartialOutcomes
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import DiskRule
from planc_runtime.testing.cluster_fixture import ClusterFixture
from planc_runtime.testing.conformance.async_test_decorator import scenario
from planc_vocabulary.disk_outcomes import ChosenOutcome, DiskOutcome


def _disks(cluster: ClusterFixture) -> HasDisks:
    assert isinstance(cluster.world, HasDisks)
    return cast(HasDisks, cluster.world)


async def _set(cluster: ClusterFixture, rule: DiskRule) -> FaultHandle:
    fault = await _disks(cluster).set_disk("n1", rule)
    assert fault.evidence.hold is InjectionStatus.INSTALLED
    return fault


class TestDisks:
    @scenario("fill_disk")
    async def test_a_full_disk_takes_no_writes_until_healed(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        fault = await _set(cluster, DiskRule(full=True))
        assert (await cluster.request("n1", f"write f {'x' * 9000}")).startswith("error 28")
        assert await cluster.request("n2", "write f x") == "x"
        await fault.heal()
        assert await cluster.request("n1", "write f x") == "x"

    @scenario("fill_disk_to")
    async def test_a_disk_shows_its_share_and_takes_writes(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        await _set(cluster, DiskRule(used=0.97))
        assert await cluster.request("n1", "used") == "97%"
        assert await cluster.request("n1", "write f x") == "x"

    @scenario("fail_writes")
    async def test_a_read_only_disk_serves_only_reads(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        await cluster.request("n1", "write f x")
        fault = await _set(cluster, DiskRule(read_only=True))
        assert (await cluster.request("n1", "write f y")).startswith("error 30")
        assert await cluster.request("n1", "read f") == "x"
        await fault.heal()
        assert await cluster.request("n1", "write f y") == "y"

    @scenario("slow_reads", "slow_writes")
    async def test_slow_reads_and_writes_end_late(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        await _set(cluster, DiskRule(write_delay=0.2))
        assert await cluster.timed("n1", "write f x") >= 0.2
        await _set(cluster, DiskRule(read_delay=0.2))
        assert await cluster.timed("n1", "read f") >= 0.2

    @scenario("fail_fsync")
    async def test_a_failing_fsync_returns_an_error_until_healed(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "write f x")
        await cluster.request("n2", "write f x")
        fault = await _set(cluster, DiskRule(fail_sync=True))
        assert (await cluster.request("n1", "sync f")).startswith("error 5")
        assert await cluster.request("n2", "sync f") == "f"
        await fault.heal()
        assert await cluster.request("n1", "sync f") == "f"

    @scenario("fail_fsync")
    async def test_a_bad_disk_outlives_a_restart_of_the_node(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        await cluster.request("n1", "write f x")
        fault = await _set(cluster, DiskRule(fail_sync=True))
        await cluster.node("n1").kill()
        await cluster.restart("n1")
        assert (await cluster.request("n1", "sync f")).startswith("error 5")
        await fault.heal()
        assert await cluster.request("n1", "sync f") == "f"

    @scenario("slow_disk")
    async def test_a_slow_disk_syncs_late(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        await cluster.request("n1", "write f x")
        fault = await _set(cluster, DiskRule(delay=0.5))
        assert await cluster.timed("n1", "sync f") >= 0.5
        await fault.heal()

    @scenario("lose_unsynced")
    async def test_a_power_cut_loses_what_was_not_synced(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        await cluster.request("n1", "write safe x")
        await cluster.request("n1", "sync safe")
        await cluster.request("n1", "write unsafe x")
        await cluster.node("n1").kill()
        assert (await _disks(cluster).lose_unsynced("n1")).hold is InjectionStatus.INSTALLED
        await cluster.restart("n1")
        assert await cluster.request("n1", "read safe") == "x"
        assert await cluster.request("n1", "read unsafe") != "x"

    @scenario("lose_unsynced", "fill_disk", "fail_fsync")
    async def test_partial_outcomes(self, cluster: ClusterFixture) -> None:
        world = cluster.world
        if not isinstance(world, HasPartialOutcomes):
            pytest.skip("the backend has no partial outcomes")
        await cluster.start("n1")
        await cluster.request("n1", f"write torn {'x' * 2000}")
        await _set(cluster, DiskRule(full=True, outcome=DiskOutcome.ONE_FAILURE))
        await _set(cluster, DiskRule(fail_sync=True, outcome=DiskOutcome.ONE_FAILURE))
        assert (await cluster.request("n1", "write f x")).startswith("error 28")
        assert await cluster.request("n1", "write f x") == "x"
        assert (await cluster.request("n1", "sync f")).startswith("error 5")
        await cluster.node("n1").kill()
        await world.lose_unsynced_partly("n1", None, ChosenOutcome(DiskOutcome.TORN_WRITE))
        assert cluster.node("n1").files.read("torn") == b"x" * 1024
        # A restart does not repeat a single failure.
        await cluster.restart("n1")
        assert await cluster.request("n1", "write f x") == "x"
        assert await cluster.request("n1", "sync f") == "f"
        fault = await _set(cluster, DiskRule(full=True, outcome=DiskOutcome.SHORT_WRITE))
        assert (await cluster.request("n1", f"write short {'x' * 9000}")).startswith("error 28")
        assert cluster.node("n1").files.read("short") == b"x" * 4096
        await fault.heal()
        assert await cluster.request("n1", "write f x") == "x"

    @scenario()
    async def test_a_kill_alone_loses_nothing_that_was_written(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1")
        await cluster.request("n1", "write f x")
        await cluster.node("n1").kill()
        await cluster.restart("n1")
        assert await cluster.request("n1", "read f") == "x"

    @scenario("flip_bits")
    async def test_so_many_bits_are_flipped_and_only_in_these_files(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1")
        for name in ("wal-1", "other"):
            await cluster.request("n1", f"write {name} {'x' * 100}")
            await cluster.request("n1", f"sync {name}")
        await cluster.node("n1").kill()
        evidence = await _disks(cluster).flip_bits("n1", "wal-*", 3)
        assert evidence.hold is InjectionStatus.INSTALLED
        content = cluster.node("n1").files.read("wal-1")
        assert sum((byte ^ ord("x")).bit_count() for byte in content) == 3
        assert cluster.node("n1").files.read("other") == b"x" * 100

    @scenario("flip_bits")
    async def test_files_can_be_truncated_and_deleted(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        for name in ("wal-1", "wal-2", "other"):
            await cluster.request("n1", f"write {name} {'x' * 100}")
            await cluster.request("n1", f"sync {name}")
        world = cluster.world
        assert isinstance(world, DamagesFiles)
        for damage, pattern in (("truncate", "wal-1"), ("delete", "wal-2")):
            evidence = await world.damage_files("n1", pattern, DAMAGES[damage], Random(1))
            assert evidence.hold is InjectionStatus.INSTALLED
        await cluster.node("n1").kill()
        await cluster.restart("n1")
        assert len(await cluster.request("n1", "read wal-1")) < 100
        assert cluster.node("n1").files.glob("wal-2") == []
        assert await cluster.request("n1", "read other") == "x" * 100
