"""Bounds on the work of a load, in function calls, which do not depend on the host's speed."""

import asyncio
import itertools
import random
import select
import socket
import time
from types import SimpleNamespace
from typing import Any

import pytest

from benchmarks.load import CONNECTIONS, HOST, HTTP, REDIS, driven
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads.mix import _shuffle
from support.call_counts import calls_per_unit

OVERDUE = 1e12
"""A rate at which all operations are due at once."""
OPERATIONS = {"http": HTTP, "redis": REDIS}
RESPONSES = {
    "http": b'HTTP/1.1 200 OK\r\nContent-Length: 14\r\n\r\n{"value": "1"}',
    "redis": b"$1\r\n1\r\n",
}


async def requests(over: str, count: int, rate: float) -> int:
    """Send the benchmark's load to a server in the same event loop, which fixes the batches."""
    loop = asyncio.get_running_loop()
    peers: dict[int, socket.socket] = {}

    def serve() -> None:
        for descriptor, _ in ready.poll(0):
            if descriptor not in peers:
                peer = server.accept()[0]
                peers[peer.fileno()] = peer
                ready.register(peer, select.EPOLLIN)
            elif peers[descriptor].recv(4096):
                peers[descriptor].send(RESPONSES[over])
            else:
                peers.pop(descriptor).close()

    with socket.create_server((HOST, 0), backlog=CONNECTIONS) as server, select.epoll() as ready:
        ready.register(server, select.EPOLLIN)
        loop.add_reader(ready, serve)
        sent = await driven(over, OPERATIONS[over], server.getsockname()[1], 600, rate, count)
        loop.remove_reader(ready)
    for peer in peers.values():
        peer.close()
    assert sent.load.outcomes[Outcome.OK] == count
    return count


@pytest.mark.only_on("Linux")
@pytest.mark.parametrize(
    ("over", "rate", "most"),
    [("http", 0, 34.7), ("redis", 0, 41.1), ("http", OVERDUE, 61.5)],
    ids=["http", "redis", "http with a rate"],
)
def test_the_calls_for_each_request_are_bounded(
    over: str, rate: float, most: float, monkeypatch: pytest.MonkeyPatch
) -> None:
    # With this clock, no request times out on a slow host.
    ticks = itertools.count(step=1e-6)
    clocks = SimpleNamespace(monotonic=lambda: next(ticks), process_time=time.process_time)
    monkeypatch.setattr("benchmarks.load.time", clocks)
    # The clock that the tests give to a loop makes calls of its own.
    monkeypatch.setattr(asyncio.SelectorEventLoop, "time", asyncio.BaseEventLoop.time)
    calls = calls_per_unit(lambda size: asyncio.run(requests(over, size, rate)), 2000, 6000)
    assert calls.total() <= most, str(calls.most_common())
    # The client and the server each need one of both.
    assert calls["socket.send"] == calls["socket.recv"] == 2


def test_the_mix_is_shuffled_as_by_the_standard_library() -> None:
    """The faster shuffle is unbiased if it makes the same draws."""
    ours, theirs = random.Random(1), random.Random(1)
    for size in range(130):
        batch: list[Any] = list(range(size))
        expected = batch.copy()
        _shuffle(batch, ours)
        theirs.shuffle(expected)
        assert batch == expected
    assert ours.getstate() == theirs.getstate()
