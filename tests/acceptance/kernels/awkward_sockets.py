"""Resets connections in awkward states in a private network, and checks both of their sockets."""

import os
import select
import socket
from contextlib import suppress

from planc_host.network_mode_variable import ROOT
from planc_host.system_calls import namespaces
from planc_runtime.linux.netns import tcp_reset
from planc_runtime.linux.netns.bridge import Bridge
from planc_runtime.linux.netns.rpc_server import enter_namespaces

BOTH_WAYS = [("a", "b"), ("b", "a")]


def new_socket(host: str, address: str) -> socket.socket:
    with namespaces.inside(bridge.hosts[host].network):
        return socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)


def connect(address: str, host: str = "a") -> list[socket.socket]:
    client = new_socket(host, address)
    client.connect((address, 80))
    return [client, listener.accept()[0]]


def in_child(work, end: socket.socket) -> None:
    if os.fork() == 0:
        with suppress(OSError):
            while work(end):
                pass
        os._exit(0)


def is_dead(end: socket.socket, milliseconds: int = 30_000) -> bool:
    waiting = select.poll()
    waiting.register(end, select.POLLHUP)
    return bool(waiting.poll(milliseconds))


def reset(state: str, ends: list[socket.socket]) -> None:
    assert tcp_reset.reset_links(bridge, [("a", "b", None, None)]), state
    assert all(map(is_dead, ends)), state


enter_namespaces(ROOT)
bridge = Bridge()
_, server, _ = map(bridge.add, "abc")
listener = new_socket("b", server.addresses[-1])
listener.bind(("", 80))
listener.listen()
bystanders = connect(server.address, "c")
for address in server.addresses:
    reset("many", [end for _ in range(100) for end in connect(address)])

    ends = connect(address)
    for end in ends:
        in_child(lambda each: each.send(bytes(1000)), end)
        in_child(lambda each: each.recv(1 << 16), end)
    select.select(ends, [], [], 0.1)
    reset("streaming both ways", ends)

    full, half_closed = connect(address), connect(address)
    for end in full:
        with suppress(BlockingIOError):
            while end.send(bytes(1 << 16), socket.MSG_DONTWAIT):
                pass
    half_closed[0].shutdown(socket.SHUT_WR)
    unaccepted, connecting = new_socket("a", address), new_socket("a", address)
    unaccepted.connect((address, 80))
    select.select([listener], [], [])
    bridge.cut(BOTH_WAYS, [])
    connecting.setblocking(False)
    connecting.connect_ex((address, 80))
    reset("partitioned", [*full, *half_closed, unaccepted, connecting])
    assert is_dead(listener.accept()[0])
    bridge.cut([], BOTH_WAYS)

    ends = connect(address)
    with namespaces.inside(server.network):
        assert tcp_reset.reset_peer(bridge.hosts["a"].addresses, None) == 1
    assert all(map(is_dead, ends)), "the reset of one end reaches the other"
assert not any(is_dead(end, 0) for end in bystanders)
