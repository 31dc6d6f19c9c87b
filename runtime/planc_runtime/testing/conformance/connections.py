"""Conformance tests for silent cuts, replies that are cut short, and refused requests.

The observer is a plain stream on the client's host.
"""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest

from planc_runtime.interfaces.backend import FaultHandle, HasLinks, HasPortFaults
from planc_runtime.interfaces.fault_rules import LinkRule
from planc_runtime.testing.cluster_fixture import PORTS, READY_WITHIN, ClusterFixture
from planc_runtime.testing.conformance.async_test_decorator import scenario

_OF_N1 = frozenset({("n1", "client"), ("n1", "n2")})
_SILENTLY, _MID_REPLY = LinkRule(forget=True), LinkRule(cut_replies=True)


@asynccontextmanager
async def _used_connection(
    cluster: ClusterFixture, *, ipv6: bool = False
) -> AsyncIterator[tuple[asyncio.StreamReader, asyncio.StreamWriter]]:
    place = cluster.node("n1").placement
    opening = asyncio.open_connection(place.address6 if ipv6 else place.address, place.ports["tcp"])
    reader, writer = await cluster.as_client(opening)
    try:
        async with asyncio.timeout(2 * READY_WITHIN):
            writer.write(b"echo a\n")
            assert await reader.readline() == b"ok a\n"
            yield reader, writer
    finally:
        writer.close()


async def _impair(cluster: ClusterFixture, rule: LinkRule) -> FaultHandle:
    assert isinstance(cluster.world, HasLinks)
    return await cluster.world.impair(_OF_N1, rule)


async def _healed(fault: FaultHandle) -> int:
    effect = (await fault.heal()).effect
    assert effect is not None
    return effect.count


async def _hears_nothing(reader: asyncio.StreamReader) -> None:
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.3):
            await reader.read(1)


async def _loses_connections(cluster: ClusterFixture, *, ipv6: bool = False) -> None:
    async with (
        _used_connection(cluster, ipv6=ipv6) as (waiting, late_writer),
        _used_connection(cluster, ipv6=ipv6) as (sending, writer),
    ):
        fault = await _impair(cluster, _SILENTLY)
        writer.write(b"echo b\n")
        await _hears_nothing(sending)
        async with _used_connection(cluster, ipv6=ipv6) as (new, new_writer):
            assert await _healed(fault) >= 2
            new_writer.write(b"echo c\n")
            assert await new.readline() == b"ok c\n"
        with pytest.raises(ConnectionResetError):
            await sending.read(1)
        await _hears_nothing(waiting)
        late_writer.write(b"echo d\n")
        with pytest.raises(ConnectionResetError):
            await waiting.read(1)


async def _cuts_replies(cluster: ClusterFixture, *, ipv6: bool = False) -> None:
    for text in (b"b", b"0123456789" * 5000):
        async with _used_connection(cluster, ipv6=ipv6) as (reader, writer):
            fault = await _impair(cluster, _MID_REPLY)
            writer.write(b"echo %s\n" % text)
            part = await reader.read()
            assert part
            assert (b"ok " + text).startswith(part)
            assert await _healed(fault) == 1


async def _refuses_requests(cluster: ClusterFixture, *, ipv6: bool = False) -> None:
    assert isinstance(cluster.world, HasLinks)
    rule = LinkRule(refuse_requests=(1.0, 429))
    for body in (b"", b"0123456789" * 100_000):
        async with _used_connection(cluster, ipv6=ipv6) as (reader, writer):
            fault = await cluster.world.impair(frozenset({("client", "n1")}), rule)
            writer.write(b"echo b\n")
            assert await reader.readline() == b"ok b\n"
            writer.write(b"PUT / HTTP/1.1\r\nContent-Length: %d\r\n\r\n" % len(body))
            if body:
                await _hears_nothing(reader)
                writer.write(body)
            response = await reader.read()
            assert response.startswith(b"HTTP/1.1 429 ")
            assert response.endswith(b"\r\n\r\n")
            assert await _healed(fault) == 1


class TestConnections:
    @scenario("refuse_requests")
    async def test_only_http_requests_are_refused(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await _refuses_requests(cluster)

    @scenario("refuse_requests", "ipv6", "slow")
    async def test_requests_are_refused_on_a_slow_link(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        slow = await _impair(cluster, LinkRule(delay=0.02))
        await _refuses_requests(cluster, ipv6=True)
        await slow.heal()

    @scenario("cut_silently")
    async def test_only_a_sender_learns_of_a_lost_connection(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await _loses_connections(cluster)
        async with _used_connection(cluster) as (reader, _):
            fault = await _impair(cluster, _SILENTLY)
            await cluster.node("n1").kill()
            await fault.heal()
            await _hears_nothing(reader)

    @scenario("cut_mid_reply")
    async def test_a_part_of_a_reply_arrives_and_then_fin(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        async with _used_connection(cluster) as (idle, writer):
            await _cuts_replies(cluster)
            writer.write(b"echo c\n")
            assert await idle.readline() == b"ok c\n"
        assert isinstance(cluster.world, HasLinks)
        fault = await cluster.world.impair(frozenset({("n1", "n2")}), _MID_REPLY)
        assert await cluster.request("n1", "relay n2 request") == "request"
        await cluster.request("n2", "relay n1 reply")
        assert await _healed(fault) == 1

    @scenario("cut_silently", "cut_mid_reply", "ipv6", "slow")
    async def test_both_work_on_a_slow_link_with_ipv6(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        slow = await _impair(cluster, LinkRule(delay=0.02))
        await _cuts_replies(cluster, ipv6=True)
        await _loses_connections(cluster, ipv6=True)
        await slow.heal()

    @scenario("cut_silently", "cut_mid_reply", "on_port")
    async def test_both_can_be_limited_to_a_port(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        assert isinstance(cluster.world, HasPortFaults)
        for rule in (_SILENTLY, _MID_REPLY):
            for name, port in PORTS.items():
                async with _used_connection(cluster) as (reader, writer):
                    fault = await cluster.world.impair_port(_OF_N1, rule, {"n1": port})
                    writer.write(b"echo b\n")
                    if name == "tcp" and rule.forget:
                        await _hears_nothing(reader)
                    else:
                        assert (await reader.readline() == b"ok b\n") == (name != "tcp")
                    assert bool(await _healed(fault)) == (name == "tcp")
