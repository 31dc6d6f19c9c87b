"""Sockets, polls and servers that block in a node's threads, compared with Linux where possible."""

import asyncio
import ctypes
import errno
import json
import os
import runpy
import textwrap
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.errors import NotSupported

SEQUENCES = int(os.environ.get("PLANC_SEQUENCES", "40"))
CALLS = Path(__file__).with_name("blocking_calls.py")
HEAD = """import asyncio, os, select, selectors, socket, socketserver, threading, time

class Echo(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            self.wfile.write(line)

async def main(node):
    loop, here = asyncio.get_running_loop(), (node.address, 7000)
"""


def program(lines: str) -> str:
    return HEAD + textwrap.indent(textwrap.dedent(lines).strip(), "    ") + "\n"


def output(stage: Any, lines: str) -> str:
    async def scenario() -> None:
        await stage.start("n1", program(lines))
        await asyncio.sleep(100)
        assert not stage.world.refused

    stage.run(scenario)
    return str(stage.log("n1")).strip()


@pytest.mark.parametrize("name", ["stream", "datagrams", "edges"])
def test_calls_and_polls_answer_as_on_linux(stage: Any, name: str) -> None:
    async def scenario() -> None:
        node = await stage.start("n1", CALLS.read_text(), params={"name": name, "count": SEQUENCES})
        await node.wait_exit()

    # Loopback delivers within the system call, so Linux needs no time to settle.
    real = runpy.run_path(str(CALLS))["traces"](name, SEQUENCES, 0)
    stage.run(scenario)
    assert stage.log("n1").startswith("["), stage.log("n1")
    for seed, pair in enumerate(zip(json.loads(stage.log("n1")), real, strict=True)):
        for step, (found, expected) in enumerate(zip(*pair, strict=True)):
            assert found == expected, f"seed {seed}: {[str(e)[:32] for e in pair[1][: step + 1]]}"


WAITS = {
    "select": "select.select(files, [], [], 2.5)",
    "poll": "(p := select.poll(), [p.register(f, select.POLLIN) for f in files], p.poll(2500))",
    "epoll": "(p := select.epoll(), [p.register(f, select.POLLIN) for f in files], p.poll(2.5))",
    "selectors": "p = selectors.DefaultSelector(); [p.register(f,1) for f in files]; p.select(2.5)",
}
SOURCES = {
    "nothing": ("files = []", "None", "2.5"),
    "a pipe": ("r, w = os.pipe(); files = [r]", "os.write(w, b'x')", "1.0"),
    "a socket pair": ("r, w = socket.socketpair(); files = [r]", "w.send(b'x')", "1.0"),
    "an idle listener": ("files = [socket.create_server(here)]", "None", "2.5"),
    "a listener": ("files = [socket.create_server(here)]", "socket.create_connection(here)", "1.0"),
}


@pytest.mark.parametrize("wait", WAITS)
@pytest.mark.parametrize("run", ["await asyncio.to_thread(wait)", "wait()"])
def test_a_wait_ends_at_its_event_or_its_timeout(stage: Any, wait: str, run: str) -> None:
    async def scenario() -> None:
        for number, (setup, event, _) in enumerate(SOURCES.values()):
            lines = f"""
                {setup}
                def wait(): {WAITS[wait]}
                began = time.monotonic()
                threading.Timer(1, lambda: {event}).start()
                {run}
                print(round(time.monotonic() - began, 2))
            """
            await stage.start(f"n{number}", program(lines))
            await asyncio.sleep(5)

    stage.run(scenario)
    found = [stage.log(f"n{number}").strip() for number in range(len(SOURCES))]
    assert found == [seconds for *_, seconds in SOURCES.values()]


SERVERS = {
    "threads": "await asyncio.to_thread(socketserver.ThreadingTCPServer(here, Echo).serve_forever)",
    "a joined thread": """
        thread = threading.Thread(target=socketserver.TCPServer(here, Echo).serve_forever)
        thread.start()
        thread.join()
    """,
    "a loop in a thread": """
        async def echo(reader, writer):
            writer.write(await reader.readline())
        async def serve():
            await (await asyncio.start_server(echo, *here)).serve_forever()
        await asyncio.to_thread(asyncio.run, serve())
    """,
    "sock_recv": """
        listener = socket.create_server(here)
        listener.setblocking(False)
        while True:
            with (await loop.sock_accept(listener))[0] as peer:
                await loop.sock_sendall(peer, await loop.sock_recv(peer, 100))
    """,
    "an accepted socket": """
        class Protocol(asyncio.Protocol):
            def connection_made(self, transport): self.data_received = transport.write
        listener = socket.create_server(here)
        while True:
            peer, _ = await asyncio.to_thread(listener.accept)
            await loop.connect_accepted_socket(Protocol, peer)
    """,
}


@pytest.mark.parametrize("server", SERVERS)
def test_servers_answer_pause_and_restart(stage: Any, server: str) -> None:
    source = "import socketserver\nsocketserver.TCPServer.allow_reuse_address = True\n"
    source += program(SERVERS[server])

    async def scenario() -> list[str]:
        node = await stage.start("n1", source)
        await stage.start("n2", source)
        answers = [await stage.ask("n1", "a"), await stage.ask("n2", "b")]
        pause = await stage.world.pause("n1")
        asking = asyncio.create_task(stage.ask("n1", "c"))
        await asyncio.sleep(3)
        assert not asking.done()
        await pause.heal()
        answers.append(await asking)
        await node.kill()
        with pytest.raises(ConnectionRefusedError):
            await stage.ask("n1", "lost")
        await stage.start("n1", source)
        assert not stage.world.refused
        return [*answers, await stage.ask("n1", "d")]

    assert stage.run(scenario) == ["a", "b", "c", "d"]


def test_a_sender_blocks_until_the_peer_reads_and_loses_nothing(stage: Any) -> None:
    lines = """
        listener, data = socket.create_server(here), os.urandom(2_000_000)
        def send():
            with socket.create_connection(here) as sock:
                sock.sendall(data)
            print("sent after", int(time.monotonic() - began))
        def receive():
            peer, _ = listener.accept()
            time.sleep(7)
            return peer.makefile("rb").read()
        began = time.monotonic()
        _, received = await asyncio.gather(asyncio.to_thread(send), asyncio.to_thread(receive))
        print(received == data)
    """
    assert output(stage, lines) == "sent after 7\nTrue"


def test_timeouts_of_sockets_pass_in_virtual_time(stage: Any) -> None:
    lines = """
        listener, port = socket.create_server(here), socket.socket(type=socket.SOCK_DGRAM)
        client, pair = socket.create_connection(here), socket.socketpair()
        peer, _ = listener.accept()
        for sock in (listener, port, peer, pair[0]):
            call = listener.accept if sock is listener else lambda: sock.recv(1)
            sock.settimeout(3)
            began = time.monotonic()
            try: await asyncio.to_thread(call)
            except TimeoutError: print(round(time.monotonic() - began, 1))
    """
    assert output(stage, lines).split() == ["3.0"] * 4


def test_a_busy_poll_lets_time_pass(stage: Any) -> None:
    lines = """
        listener = socket.create_server(here)
        def spin():
            while not select.select([listener], [], [], 0)[0]: pass
        threading.Timer(0.2, socket.create_connection, [here]).start()
        await asyncio.to_thread(spin)
        print("connected")
    """
    assert output(stage, lines) == "connected"


def test_one_node_may_block_its_event_loop_but_two_are_skipped(stage: Any) -> None:
    source = program("socketserver.TCPServer(here, Echo).serve_forever()")

    async def scenario() -> None:
        await stage.start("n1", source)
        assert await stage.ask("n1", "a") == "a"
        await stage.start("n2", source)
        await stage.ask("n1", "b")

    with pytest.raises(NotSupported, match=r"two nodes at once, as 'n1' does at .*n1.py") as caught:
        stage.run(scenario)
    assert "asyncio.to_thread" in caught.value.help


def test_patched_functions_can_be_stored_in_classes_and_copied(stage: Any) -> None:
    lines = """
        import copy, pickle
        class Holder:
            lock, poll, clock = threading.Lock, select.epoll, time.monotonic
        Holder().lock(), Holder().poll(), Holder().clock()
        print(copy.deepcopy(time.time) is pickle.loads(pickle.dumps(time.time)) is time.time)
    """
    assert output(stage, lines) == "True"


def test_an_ipv6_socket_reaches_ipv4_through_mapped_addresses(stage: Any) -> None:
    lines = """
        old, new = (socket.socket(f, socket.SOCK_DGRAM) for f in (socket.AF_INET, socket.AF_INET6))
        old.bind(here)
        new.sendto(b"x", ("::ffff:" + node.address, 7000))
        old.sendto(*old.recvfrom(9))
        print(new.recvfrom(9))
    """
    assert output(stage, lines) == "(b'x', ('::ffff:10.77.0.1', 7000, 0, 0))"


C_SOCKET = "import _socket; sock = _socket.socket(); "
FAILED_BIND = C_SOCKET + "import logging\ntry: sock.bind(here)\nexcept OSError: sock.close(); "
LIBC_BIND = """import ctypes; libc = ctypes.CDLL(None, use_errno={})
number, address = libc.socket(2, 1, 0), b"\\2\\0\\0\\0" + socket.inet_aton(node.address) + bytes(8)
if libc.bind(number, address, 16): libc.close(number); raise RuntimeError("no luck")"""


@pytest.mark.parametrize(
    "lines",
    [
        C_SOCKET + "sock.bind(('127.0.0.1', 0)); await asyncio.sleep(9)",
        C_SOCKET + "sock.bind(('127.0.0.1', 0)); loop.add_reader(sock, print)",
        C_SOCKET + "sock.bind(('127.0.0.1', 0)); sock.listen(); sock._accept()",
        C_SOCKET + "sock.bind(here)",
        C_SOCKET + "await asyncio.to_thread(sock.bind, here)",
        FAILED_BIND + "print('no luck'); await asyncio.sleep(9)",
        FAILED_BIND + "logging.basicConfig(format='%(asctime)s'); logging.exception('')",
        FAILED_BIND + "raise SystemExit(1)",
        LIBC_BIND.format(False),
        LIBC_BIND.format(True),
        "import grpc; grpc.insecure_channel(f'unix:{node.data}/socket')",
        "import psycopg; await psycopg.AsyncConnection.connect(host=str(node.data))",
    ],
)
def test_a_socket_of_c_code_skips_the_scenario(stage: Any, lines: str) -> None:
    pytest.importorskip(lines.removeprefix("import ").partition(";")[0])

    async def scenario() -> None:
        await stage.start("n1", program(lines))
        await asyncio.sleep(1)
        raise stage.world.refused[0]

    with pytest.raises(NotSupported) as caught:
        stage.run(scenario)
    assert "--on local" in caught.value.help


@pytest.mark.parametrize(
    "lines",
    [
        "print('Network is unreachable, Cannot assign requested address')",
        "import errno; raise OSError(errno.ENETUNREACH, 'Network is unreachable')",
    ],
)
def test_the_words_of_a_network_error_skip_nothing(stage: Any, lines: str) -> None:
    ctypes.set_errno(errno.ENETUNREACH)  # Nor does an error from before the run.

    assert "Network is unreachable" in output(stage, lines)


def test_a_foreign_address_is_an_ordinary_error(stage: Any) -> None:
    lines = """
        try: socket.socket().bind(("10.1.2.3", 7000))
        except OSError as error: print(os.strerror(error.errno))
    """
    assert output(stage, lines) == "Cannot assign requested address"
