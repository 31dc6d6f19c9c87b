"""Benchmark of planc's own time and memory per workload operation.

    python tests/benchmarks/operation.py

Responses come from memory, which excludes the server and the kernel. Operations are timed in groups
of a hundred. The fastest tenth counts, because other work on the host can only slow them.
"""

import argparse
import asyncio
import itertools
import random
import statistics
import time
from collections import deque
from collections.abc import Callable
from contextvars import copy_context
from pathlib import Path
from typing import Any, ClassVar

from load import CONNECTIONS, HTTP, REDIS

from planc_runtime.clients import ClientSpec, Endpoint, connect
from planc_runtime.clients.tcp import connection as tcp_connection
from planc_runtime.engine.clients.factory import _operation as bound
from planc_runtime.history.history import History
from planc_runtime.plan.declarations.entities import Operation
from planc_runtime.plan.values.scope import Scope
from planc_runtime.workloads import KeySpace, LoadSpec, OperationShape, drive

HEAD = b"HTTP/1.1 200 OK\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: %d\r\n\r\n%b"
READ, WRITTEN = HEAD % (14, b'{"value": "7"}'), HEAD % (2, b"{}")
ANSWERS: dict[str, Callable[[bytes], bytes]] = {
    "http": lambda request: READ if request.startswith(b"GET") else WRITTEN,
    "redis": lambda request: b"$1\r\n7\r\n" if b"GET" in request else b"+OK\r\n",
}
BATCH = 100


class Answering:
    """A transport whose response is available at once."""

    arrived: ClassVar[deque[tuple[Any, bytes]]] = deque()

    def __init__(self, protocol: Any, over: str) -> None:
        self._protocol = protocol
        self._answer = ANSWERS[over]
        protocol.connection_made(self)

    def write(self, data: bytes) -> None:
        self.arrived.append((self._protocol, self._answer(data)))

    def abort(self) -> None:
        """Do nothing."""


async def measure(over: str, operations: tuple[Operation, ...], count: int) -> tuple[float, float]:
    """Return the microseconds and the retained bytes per operation."""

    async def connected(make: Callable[[], Any], host: str, port: int | None) -> None:
        Answering(make(), over)

    tcp_connection.connect = connected
    scope = Scope()
    client = ClientSpec("c", over, {each.name: bound(each, scope) for each in operations})
    shapes = {each.name: OperationShape(each.name, each.parameters) for each in operations}
    mix = {"read": 0.6, "write": 0.4}
    spec = LoadSpec("w", shapes, mix, clients=CONNECTIONS, keys=KeySpace(100), limit=count)
    connections = [
        connect(client, [Endpoint("n1", "here", 1)], clock=time.monotonic, rng=random.Random(n))
        for n in range(CONNECTIONS)
    ]
    history, before = History(), resident()
    work = drive(
        spec,
        connections,
        [copy_context() for _ in connections],
        history=history,
        clock=time.monotonic,
        rng=random.Random(1),
        values=itertools.count(1),
        processes=itertools.count(),
        seconds=None,
    )
    times = []
    async with asyncio.TaskGroup() as group:
        driven = group.create_task(work)
        while not driven.done():
            await asyncio.sleep(0)
            while len(Answering.arrived) >= CONNECTIONS:
                began = time.perf_counter()
                answer(BATCH)
                times.append((time.perf_counter() - began) / BATCH)
            answer(len(Answering.arrived))
    assert len(history) == count
    return statistics.quantiles(times, n=10)[0] * 1e6, (resident() - before) / count


def answer(count: int) -> None:
    """Bring so many answers, or all there are."""
    for _ in range(count):
        if Answering.arrived:
            protocol, data = Answering.arrived.popleft()
            protocol.data_received(data)


def resident() -> int:
    """Return the bytes of memory that this process has."""
    return int(Path("/proc/self/statm").read_text().split()[1]) * 4096


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--count", type=int, default=1_000_000, help="of operations")
    options = parser.parse_args()
    rows = [
        "| planc's own share of an operation | µs | bytes retained |",
        "| --- | ---: | ---: |",
    ]
    for over, operations in (("http", HTTP), ("redis", REDIS)):
        spent, left = asyncio.run(measure(over, operations, options.count))
        rows.append(f"| {'HTTP' if over == 'http' else 'Redis'} | {spent:.1f} | {left:.0f} |")
    print("\n".join(rows))


if __name__ == "__main__":
    main()
