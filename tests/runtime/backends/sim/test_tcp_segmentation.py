"""TCP segmentation, and the state of sockets whose process is paused or killed."""

import asyncio
import socket
from typing import Any

import pytest

from planc_runtime.backends.sim.networking.tcp_segmentation import MSS
from planc_runtime.interfaces.fault_rules import LinkRule


def reads(stage: Any, writes: list[bytes], rate: float | None = None, **run: int) -> Any:
    """Return the instant and the bytes of every read, for 20 connections that send the same."""

    async def scenario() -> list[list[tuple[float, bytes]]]:
        found: list[list[tuple[float, bytes]]] = []

        class Receiver(asyncio.Protocol):
            def data_received(self, data: bytes) -> None:
                found[-1].append((stage.world.now(), data))

        if rate is not None:
            await stage.world.impair(frozenset({("planc", "planc")}), LinkRule(rate=rate))
        await asyncio.get_running_loop().create_server(Receiver, None, 80)
        for _ in range(20):
            found.append([])
            _, writer = await asyncio.open_connection("127.0.0.1", 80)
            for data in writes:
                writer.write(data)
            await asyncio.sleep(1)
        return found

    return stage.run(scenario, **run)


def sizes(found: Any) -> set[tuple[int, ...]]:
    return {tuple(len(data) for _, data in connection) for connection in found}


LARGE = bytes(range(250)) * 200


def test_a_large_write_is_split_by_the_seed_and_keeps_its_time(stage: Any) -> None:
    split = reads(stage, [LARGE])

    assert all(len(each) > 1 and each[0] % MSS == 0 for each in sizes(split))
    assert all(b"".join(data for _, data in each) == LARGE for each in split)
    assert all(len({at for at, _ in each}) == 1 for each in split)
    assert split == reads(stage, [LARGE])
    assert sizes(split) != sizes(reads(stage, [LARGE], seed=8))


def test_small_writes_are_sometimes_merged_and_never_split(stage: Any) -> None:
    assert sizes(reads(stage, [b"one", b"two"])) == {(3, 3), (6,)}


def test_a_slow_link_delivers_segment_by_segment(stage: Any) -> None:
    first = reads(stage, [LARGE], rate=1e6)[0]

    assert {len(data) for _, data in first[:-1]} == {MSS}
    # The headers of each segment take their time too.
    assert first[-1][0] - first[0][0] == pytest.approx(8 * (len(LARGE) - MSS) / 1e6, rel=0.05)


def test_a_writer_that_never_reads_learns_that_its_peer_has_died(stage: Any) -> None:
    async def scenario() -> None:
        node = await stage.start("n1")
        _, writer = await asyncio.open_connection("n1", 7000)
        await node.kill()
        for _ in range(3):
            await asyncio.sleep(0.1)
            writer.write(b"anybody there?\n")
        with pytest.raises(BrokenPipeError):
            await writer.wait_closed()

    stage.run(scenario)


CARELESS = """
    import asyncio

    async def main(node):
        await asyncio.start_server(
            lambda r, w: kept.append(w), None, 7000, reuse_address=False, backlog=2
        )
        await asyncio.Future()

    kept = []
"""


def test_a_crashed_server_without_reuse_address_cannot_bind_for_a_minute(stage: Any) -> None:
    async def scenario() -> list[bool]:
        node = await stage.start("n1", CARELESS)
        _, writer = await asyncio.open_connection("n1", 7000)
        await node.kill()
        writer.close()
        running = []
        for pause in (59, 2):
            await asyncio.sleep(pause)
            running.append((await stage.start("n1", CARELESS)).running is not None)
        return running

    assert stage.run(scenario) == [False, True]


def test_a_paused_server_queues_no_more_than_its_backlog(stage: Any) -> None:
    async def scenario() -> tuple[int, int]:
        await stage.start("n1", CARELESS)
        handle = await stage.world.pause("n1")
        tasks = [asyncio.ensure_future(asyncio.open_connection("n1", 7000)) for _ in range(5)]
        during, _ = await asyncio.wait(tasks, timeout=0.5)
        await handle.heal()
        after, _ = await asyncio.wait(tasks, timeout=2)
        return len(during), len(after)

    assert stage.run(scenario) == (3, 5)


def test_servers_that_share_a_port_share_its_connections(stage: Any) -> None:
    async def scenario() -> set[bytes]:
        for name in (b"a", b"b"):
            await asyncio.start_server(lambda r, w, n=name: w.write(n), None, 80, reuse_port=True)
        # Newer Pythons close a connection whose writer is collected.
        connections = [await asyncio.open_connection("127.0.0.1", 80) for _ in range(20)]
        return {await reader.read(1) for reader, _ in connections}

    assert stage.run(scenario) == {b"a", b"b"}


def test_datagram_endpoints_share_a_port_only_with_reuse_port(stage: Any) -> None:
    async def scenario() -> None:
        endpoint = asyncio.get_running_loop().create_datagram_endpoint
        for _ in range(2):
            await endpoint(asyncio.DatagramProtocol, ("127.0.0.1", 53), reuse_port=True)
        with pytest.raises(OSError, match="in use"):
            await endpoint(asyncio.DatagramProtocol, ("127.0.0.1", 53))

    stage.run(scenario)


def test_a_socket_that_is_dropped_frees_its_port(stage: Any) -> None:
    async def scenario() -> None:
        with pytest.warns(ResourceWarning):
            socket.socket().bind(("127.0.0.1", 80))
        await asyncio.start_server(print, None, 80)

    stage.run(scenario)


def test_a_blocking_socket_sends_all_before_its_shutdown_and_can_wait_for_all(stage: Any) -> None:
    source = """
        import asyncio, socket

        async def echo(reader, writer):
            await asyncio.sleep(1)
            writer.write(await reader.read())

        def ask(address):
            with socket.create_connection((address, 7000)) as sock:
                sock.sendall(bytes(500_000))
                sock.shutdown(socket.SHUT_WR)
                print(len(sock.recv(500_000, socket.MSG_WAITALL)))

        async def main(node):
            await asyncio.start_server(echo, None, 7000)
            await asyncio.to_thread(ask, node.address)
    """

    async def scenario() -> int:
        return int(await (await stage.start("n1", source)).wait_exit())

    assert (stage.run(scenario), stage.log("n1")) == (0, "500000\n")
