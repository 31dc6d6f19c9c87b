"""Conformance tests for starting, stopping and killing nodes, and for access to their logs and
files.
"""

import asyncio
from dataclasses import replace
from pathlib import Path

import pytest

from planc_runtime.interfaces.backend import Backend, Settings, World
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.node import NodeState
from planc_runtime.testing.cluster_fixture import PORTS, READY_WITHIN, ClusterFixture
from planc_runtime.testing.conformance.async_test_decorator import scenario
lazy from planc_runtime.errors import PlancError

_MODULE = """
from planc_runtime.testing.echo_service import Service

remembered = []


class Remembering(Service):
    async def do_remember(self, word):
        remembered.append(word)
        return " ".join(remembered)


async def main(node):
    await Remembering(node).run()
"""


def _write_module(folder: Path) -> None:
    folder.mkdir()
    (folder / "conformance_service.py").write_text(_MODULE)


class TestLife:
    @scenario()
    async def test_each_node_has_an_address_and_a_folder_of_its_own(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.create("n1", "n2", "n3")
        places = [cluster.node(name).placement for name in ("n1", "n2", "n3")]
        assert len({place.address for place in places}) == 3
        assert len({place.data for place in places}) == 3
        assert all(place.ports == PORTS for place in places)
        assert all(cluster.node(place.name).files.glob("**/*") == [] for place in places)

    @scenario()
    async def test_a_started_node_runs_and_serves(self, cluster: ClusterFixture) -> None:
        await cluster.create("n1")
        assert cluster.node("n1").state is NodeState.CREATED
        evidence = await cluster.restart("n1")
        assert evidence.hold is InjectionStatus.INSTALLED
        assert cluster.node("n1").state is NodeState.RUNNING
        assert cluster.node("n1").exit_status is None

    @scenario()
    async def test_nodes_know_themselves_and_reach_each_other(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2", "n3")
        assert await cluster.request("n2", "name") == "n2 n1 n2 n3"
        assert await cluster.request("n1", "relay n3 hello") == "hello"

    @scenario()
    async def test_what_a_node_prints_is_in_its_log(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        log = cluster.node("n1").log
        async with asyncio.timeout(READY_WITHIN):
            while b"n1 serves" not in log.read():  # noqa: ASYNC110
                await asyncio.sleep(0.02)

    @scenario()
    async def test_a_running_node_is_not_started_twice(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        await cluster.request("n1", "set k v")
        evidence = await cluster.node("n1").start(cluster.launch("n1"))
        assert evidence.hold is InjectionStatus.SKIPPED
        assert await cluster.request("n1", "get k") == "v"

    @scenario(required="crash")
    async def test_a_killed_node_is_gone_without_a_graceful_shutdown(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        evidence = await cluster.node("n1").kill()
        assert evidence.hold is InjectionStatus.INSTALLED
        assert evidence.proof
        assert cluster.node("n1").state is NodeState.CRASHED
        assert cluster.node("n1").exit_status == -9
        assert await cluster.is_unresponsive("n1")
        assert cluster.node("n1").files.glob("farewell") == []
        assert await cluster.request("n2", "echo here") == "here"

    @scenario(required="crash")
    async def test_a_connection_to_a_killed_node_breaks(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "hold n2")
        await cluster.node("n2").kill()
        assert (await cluster.request("n1", "held x")).startswith("error")

    @scenario(required="stop")
    async def test_a_stopped_node_shuts_down_gracefully(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        evidence = await cluster.node("n1").stop()
        assert evidence.hold is InjectionStatus.INSTALLED
        assert cluster.node("n1").state is NodeState.STOPPED
        assert await cluster.is_unresponsive("n1")
        assert cluster.node("n1").files.glob("farewell") == ["farewell"]
        assert await cluster.request("n2", "echo here") == "here"

    @scenario(required="restart")
    async def test_a_restart_keeps_the_files_and_forgets_the_memory(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1")
        await cluster.request("n1", "set k v")
        await cluster.request("n1", "write f v")
        await cluster.request("n1", "sync f")
        await cluster.node("n1").kill()
        await cluster.restart("n1")
        assert cluster.node("n1").state is NodeState.RUNNING
        assert await cluster.request("n1", "get k") == "-"
        assert await cluster.request("n1", "read f") == "v"

    @scenario()
    async def test_files_of_the_launch_are_there_at_every_start(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", files={"etc/settings": "first"})
        assert await cluster.request("n1", "read etc/settings") == "first"
        await cluster.node("n1").stop()
        await cluster.restart("n1", files={"etc/settings": "second"})
        assert await cluster.request("n1", "read etc/settings") == "second"

    @scenario()
    async def test_each_node_has_an_environment_of_its_own(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", env={"PLANC_TEST_VARIABLE": "one"})
        await cluster.start("n2")
        assert await cluster.request("n1", "env PLANC_TEST_VARIABLE") == "one"
        assert await cluster.request("n2", "env PLANC_TEST_VARIABLE") == "-"

    @scenario()
    async def test_nodes_of_one_service_share_no_variables(self, cluster: ClusterFixture) -> None:
        """The module is next to the plan, like the services of users."""
        await cluster.create("n1", "n2")
        folder = cluster.directory / "systems"
        _write_module(folder)
        for name in ("n1", "n2"):
            await cluster.restart(name, entry="conformance_service:main", path=(folder,))
        assert await cluster.request("n1", "remember x") == "x"
        assert await cluster.request("n1", "remember y") == "x y"
        assert await cluster.request("n2", "remember z") == "z"
        await cluster.node("n1").kill()
        await cluster.restart("n1", entry="conformance_service:main", path=(folder,))
        assert await cluster.request("n1", "remember w") == "w"

    @scenario()
    async def test_parameters_and_planted_bugs_reach_the_node(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.create("n1")
        info = cluster.launch("n1").info
        given = replace(info, params={"size": 3}, planted=frozenset({"stale_read", "lost_vote"}))
        await cluster.restart("n1", info=given)
        assert await cluster.request("n1", "param size") == "3"
        assert await cluster.request("n1", "param planted") == "lost_vote stale_read"

    @scenario()
    async def test_a_node_that_is_down_cannot_be_ended_again(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        await cluster.node("n1").kill()
        assert (await cluster.node("n1").kill()).hold is InjectionStatus.SKIPPED
        assert (await cluster.node("n1").stop()).hold is InjectionStatus.SKIPPED
        assert cluster.node("n1").state is NodeState.CRASHED

    @scenario()
    async def test_an_unexpected_exit_is_a_crash_with_its_status(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2", "n3")
        for name, request, status in (("n1", "exit 3", 3), ("n2", "raise", 1), ("n3", "exit 0", 0)):
            await cluster.is_unresponsive(name, request)
            assert await cluster.node(name).wait_exit() == status
            assert cluster.node(name).state is NodeState.CRASHED
            assert cluster.node(name).exit_status == status

    @scenario()
    async def test_wait_exit_returns_when_the_node_exits(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        waiting = asyncio.ensure_future(cluster.node("n1").wait_exit())
        await asyncio.sleep(0.1)
        assert not waiting.done()
        await cluster.node("n1").kill()
        assert await waiting == -9

    @scenario(required="restart")
    async def test_many_restarts_leave_a_node_as_good_as_new(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        for _ in range(5):
            await cluster.node("n1").kill()
            await cluster.restart("n1")
        assert await cluster.request("n1", "echo alive") == "alive"

    @scenario()
    async def test_the_clock_of_the_world_follows_the_event_loop(
        self, cluster: ClusterFixture
    ) -> None:
        before = cluster.world.now()
        await asyncio.sleep(0.25)
        assert cluster.world.now() - before >= 0.2499

    @scenario()
    async def test_a_log_can_be_read_in_parts_and_saved(self, cluster: ClusterFixture) -> None:
        await cluster.create("n1")
        log, copy = cluster.node("n1").log, cluster.directory / "saved" / "n1.log"
        assert (log.size(), log.read()) == (0, b"")
        await cluster.restart("n1")
        await cluster.node("n1").stop()
        full_log = log.read()
        assert log.exists()
        assert log.size() == len(full_log) > 5
        assert (log.read(2), log.read(2, 3)) == (full_log[2:], full_log[2:5])
        log.save(copy)
        assert copy.read_bytes() == full_log

    @scenario()
    async def test_files_can_be_read_written_and_restored(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1")
        files, copy = cluster.node("n1").files, cluster.directory / "saved"
        await cluster.request("n1", "write f first")
        assert files.read("f") == b"first"
        with pytest.raises(FileNotFoundError):
            files.read("absent")
        files.download(copy)
        await cluster.node("n1").kill()
        files.write("f", "second")
        files.write("etc/g", "other")
        assert (files.read("f"), files.glob("etc/*")) == (b"second", ["etc/g"])
        files.upload(copy)
        await cluster.restart("n1")
        assert await cluster.request("n1", "read f") == "first"

    @scenario()
    async def test_the_world_declares_whether_time_is_real(self, cluster: ClusterFixture) -> None:
        assert isinstance(cluster.world.real_time, bool)

    def test_the_result_of_the_scenario_comes_back(self, backend: Backend, tmp_path: Path) -> None:
        async def main(world: World) -> str:
            return world.name

        assert backend.execute(Settings(1, tmp_path), main) == backend.name

    def test_a_failing_scenario_ends_its_nodes(self, backend: Backend, tmp_path: Path) -> None:
        nodes = []

        async def main(world: World) -> None:
            cluster = ClusterFixture(world)
            await cluster.start("n1")
            nodes.append(cluster.node("n1"))
            raise LookupError("the scenario failed")

        with pytest.raises(LookupError, match="the scenario failed"):
            backend.execute(Settings(1, tmp_path), main)
        assert nodes[0].exit_status is not None

    @scenario()
    async def test_a_missing_program_raises_an_error(self, cluster: ClusterFixture) -> None:
        await cluster.create("n1")
        launch = replace(cluster.launch("n1"), entry=None, argv=("planc-no-such-program",))
        with pytest.raises(PlancError):
            await cluster.node("n1").start(launch)
        assert cluster.node("n1").state is NodeState.CREATED
