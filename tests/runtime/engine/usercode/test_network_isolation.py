"""Tests that user code reaches only the nodes, including through sockets that C code creates."""

import socket
from collections.abc import Iterator
from typing import Any

import pytest

from planc_host.network_mode_variable import ROOT, USERNS
from planc_runtime.linux.detection import network_mode
from planc_runtime.results.summary import ScenarioVerdict

pytestmark = pytest.mark.system

KNOCKING = """
import ctypes, os, socket, struct

libc = ctypes.CDLL(None, use_errno=True)

def knock(address, port):
    "As a driver in C does: Python's own sockets are not concerned."
    where = struct.pack("!H4s8x", port, socket.inet_aton(address))
    name = struct.pack("=H", socket.AF_INET) + where
    number = libc.socket(socket.AF_INET, socket.SOCK_STREAM, 0)
    try:
        return "open" if libc.connect(number, name, len(name)) == 0 else "closed"
    finally:
        os.close(number)

def both(address):
    return [knock(address, 8000), knock("127.0.0.1", OUTSIDE)]

def status(node):
    return {"seen": both(node.placement.address)}

async def later(address):
    return both(address)

class Client:
    def __init__(self, endpoint):
        self.endpoint = endpoint

    def read(self, k):
        return both(self.endpoint.address)

    async def write(self, k, v):
        return both(self.endpoint.address)
"""
BODY = """
await s.expect(planc.node(store, "n1")["status"]["seen"] == ["open", "closed"])
stepped = await s.python("own:both", planc.node(store, "n1")["ip"])
await s.expect(stepped == ["open", "closed"])
awaited = await s.python("own:later", planc.node(store, "n1")["ip"])
await s.expect(awaited == ["open", "closed"])
await s.expect(planc.python("own:both", planc.node(store, "n1")["ip"]) == ["open", "closed"])
blocking = await s.call(own, "read", "a")
await s.expect(blocking == ["open", "closed"])
mixed = await s.call(own, "write", "a", "b")
await s.expect(mixed == ["open", "closed"])
"""


@pytest.fixture
def outside() -> Iterator[int]:
    """Provide a port on this host that any local process can connect to."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        socket.create_connection(("127.0.0.1", port), timeout=5).close()
        yield port


@pytest.mark.skipif(network_mode.select().name not in (ROOT, USERNS), reason="there is no lab here")
def test_user_code_cannot_leave_the_test_network(user_code: Any, outside: int) -> None:
    summary = user_code(KNOCKING.replace("OUTSIDE", str(outside)), BODY, status=True)
    failed = [(e.line, e.measured) for e in summary.expectations if e.result.value != "passed"]
    assert (summary.verdict, failed) == (ScenarioVerdict.PASSED, []), summary.because


CUT = """
import socket

def reaches(address, within):
    try:
        socket.create_connection((address, 8000), timeout=within).close()
    except TimeoutError:
        return False
    return True

def addresses(history):
    return len({operation.value for operation in history if operation.outcome == "ok"})

class Client:
    def __init__(self, endpoint):
        self.endpoint = endpoint

    def read(self, k):
        with socket.create_connection((self.endpoint.address, 8000)) as line:
            return line.getsockname()[0]

    async def write(self, k, v):
        raise NotImplementedError
"""


@pytest.mark.skipif(network_mode.select().name not in (ROOT, USERNS), reason="there is no lab here")
def test_clients_have_addresses_of_their_own_and_steps_are_cut_off_like_them(
    user_code: Any,
) -> None:
    summary = user_code(
        CUT,
        """
        async with s.run(load, seconds=1.0): pass
        await s.expect(planc.python("own:addresses", planc.history()) == 4)
        before = await s.python("own:reaches", planc.node(store, "n1")["ip"], 30)
        await s.expect(before == True)
        await s.do(planc.isolate(planc.node(store, "n1")))
        after = await s.python("own:reaches", planc.node(store, "n1")["ip"], 0.5)
        await s.expect(after == False)
        """,
    )
    assert summary.verdict is ScenarioVerdict.PASSED, summary.because
