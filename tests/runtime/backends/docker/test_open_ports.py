"""The watcher of a starting container's ports, on a process in a network of its own."""

import asyncio
import shutil
import subprocess
import sys

import pytest

from planc_runtime.backends.docker.open_ports import OpenPorts

pytestmark = pytest.mark.process

SERVER = """
import socket, sys
print(flush=True)
for port in sys.stdin:
    server = socket.create_server(("", int(port)))  # This closes the previous one.
    print(flush=True)
"""


@pytest.fixture
def server():
    if shutil.which("unshare") is None:
        pytest.skip("needs unshare")
    command = ["unshare", "--map-root-user", "--net", sys.executable, "-S", "-c", SERVER]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        if not process.stdout.readline():
            pytest.skip("this host allows no network namespace")
        yield process


def listen(server, port):
    server.stdin.write(b"%d\n" % port)
    server.stdin.flush()
    server.stdout.readline()


def test_the_tables_are_not_read_again_while_no_socket_opens(server, monkeypatch):
    ports, reads = OpenPorts(server.pid), []
    monkeypatch.setattr(ports, "_read", lambda: reads.append(1) or set())

    assert not asyncio.run(ports.wait_for_new(0.3))
    assert len(reads) <= 2


def test_a_port_ends_the_wait(server):
    ports = OpenPorts(server.pid)

    async def wait():
        asyncio.get_running_loop().call_soon(listen, server, 8000)
        return await asyncio.wait_for(ports.wait_for_new(3600), 60)

    assert asyncio.run(wait())


def test_a_port_that_replaces_another_socket_is_found(server):
    ports = OpenPorts(server.pid)
    listen(server, 8000)
    assert asyncio.run(ports.wait_for_new(60))

    listen(server, 8001)

    assert asyncio.run(ports.wait_for_new(0.05))
