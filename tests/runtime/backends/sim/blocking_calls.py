"""Generated sequences of socket and poll calls. They run on Linux, and as a simulated node."""

import asyncio
import errno
import json
import os
import select
import selectors
import socket
import struct
import time
from random import Random
from typing import Any

HOST = "127.77.0.2"
EVENTS = select.POLLIN | select.POLLOUT | select.POLLRDHUP
STREAM_CALLS = ["send", "recv"] * 4 + ["peek", "error", "close", "linger", "peer", "duplicate"]
STREAM_CALLS += ["SHUT_RD", "SHUT_WR", "SHUT_RDWR"]


def outcome(call: Any, *arguments: Any) -> Any:
    try:
        return repr(call(*arguments))
    except OSError as error:
        return errno.errorcode[error.errno] if error.errno else type(error).__name__


def readiness(sock: socket.socket) -> list[Any]:
    """Return what each interface reports for a socket."""
    if sock.fileno() < 0:
        return []
    poller = select.poll()
    poller.register(sock, EVENTS)
    found: list[Any] = [[events for _, events in poller.poll(0)]]
    found.append([len(each) for each in select.select([sock], [sock], [sock], 0)])
    with select.epoll() as epoll:
        epoll.register(sock, EVENTS)
        found.append([events for _, events in epoll.poll(0)])
    for kind in (selectors.SelectSelector, selectors.PollSelector, selectors.EpollSelector):
        with kind() as selector:
            selector.register(sock, selectors.EVENT_READ)
            found.append(len(selector.select(0)))
    return found


def act(ends: list[socket.socket], side: int, call: str, draw: Random) -> Any:
    sock, size = ends[side], draw.choice((1, 5, 100))
    if call == "duplicate":
        with sock:
            ends[side] = sock.dup()
        return None
    if call.startswith("SHUT"):
        return sock.shutdown(getattr(socket, call))
    calls: dict[str, Any] = {
        "send": lambda: sock.send(draw.randbytes(size)),
        "recv": lambda: sock.recv(size),
        "peek": lambda: sock.recv(size, socket.MSG_PEEK),
        "error": lambda: sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR),
        "linger": lambda: sock.setsockopt(1, socket.SO_LINGER, struct.pack("ii", 1, 0)),
        "peer": lambda: bool(sock.getpeername()),
        "close": sock.close,
    }
    return calls[call]()


def steps(ends: list[socket.socket], calls: list[str], draw: Random, settle: float) -> list[Any]:
    trace = []
    for _ in range(10):
        side, call = draw.randrange(2), draw.choice(calls)
        if ends[side].fileno() >= 0:
            result = outcome(act, ends, side, call, draw)
            time.sleep(settle)
            trace.append([side, call, result, *map(readiness, ends)])
    for end in ends:
        end.close()
    return trace


def stream(draw: Random, settle: float) -> list[Any]:
    """Connect without blocking, to a port that may be closed, and act on both ends."""
    with socket.create_server((HOST, 0)) as listener:
        address, client = listener.getsockname(), socket.socket()
        listener.setblocking(False)
        client.setblocking(False)
        trace = [readiness(client), readiness(listener), outcome(listener.accept)]
        if is_refused := draw.random() < 0.1:
            listener.close()
        trace.append(outcome(client.connect, address))
        select.select([], [client], [], 5)
        trace += [readiness(client), readiness(listener)]
        if is_refused:
            with client:
                return [*trace, outcome(act, [client], 0, "error", draw), readiness(client)]
        trace += [client.connect_ex(address), client.connect_ex(address)]
        server, peer = listener.accept()
        server.setblocking(False)
        trace.append(peer == client.getsockname())
    for end in (client, server):
        # Nagle's algorithm would hold data back on Linux.
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return trace + steps([client, server], STREAM_CALLS, draw, settle)


def datagrams(draw: Random, settle: float) -> list[Any]:
    ends = [socket.socket(type=socket.SOCK_DGRAM) for _ in range(2)]
    for end in ends:
        end.bind((HOST, 0))
        end.setblocking(False)
    for end, other in (ends, ends[::-1]):
        end.connect(other.getsockname())
    return steps(ends, ["send", "recv"] * 3 + ["peek", "error", "close", "peer"], draw, settle)


def edges(draw: Random, settle: float) -> list[Any]:
    """Poll a connection with a level-triggered, edge-triggered or one-shot epoll."""
    mask = select.EPOLLIN | draw.choice((0, select.EPOLLET, select.EPOLLONESHOT))
    with (
        socket.create_server((HOST, 0)) as listener,
        socket.create_connection(listener.getsockname()) as client,
        listener.accept()[0] as server,
        select.epoll() as epoll,
    ):
        server.setblocking(False)
        epoll.register(server, mask)
        calls: dict[str, Any] = {
            "send": lambda: client.send(b"abc"),
            "recv": lambda: server.recv(2),
            "poll": lambda: [events for _, events in epoll.poll(0)],
            "modify": lambda: epoll.modify(server, mask),
            "register": lambda: epoll.register(server, mask),
            "unregister": lambda: epoll.unregister(server),
        }
        trace = []
        for call in draw.choices(list(calls), (3, 2, 6, 1, 1, 0.3), k=16):
            trace.append([call, outcome(calls[call])])
            time.sleep(settle)
        return trace


def traces(name: str, count: int, settle: float) -> list[Any]:
    return [globals()[name](Random(seed), settle) for seed in range(count)]


async def main(node: Any) -> None:
    found = await asyncio.to_thread(traces, node.params["name"], node.params["count"], 0.002)
    print(json.dumps(found))
    os._exit(0)
