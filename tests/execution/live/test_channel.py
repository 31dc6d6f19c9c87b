"""A message to the cluster never overtakes what the test did on its connections before it."""

import asyncio
import socket
import struct
import sys
import threading
from contextlib import ExitStack, closing, contextmanager

import pytest

from planc.live.channel import Channel
from planc_runtime.remote import protocol
from planc_runtime.remote.outflow import WINDOW

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="loopback may deliver later")


class Cluster:
    """The other end of a channel, with one node."""

    def __init__(self, stack):
        self.channel = stack.enter_context(closing(Channel()))
        self._stack, self._runner = stack, stack.enter_context(asyncio.Runner())
        self._reader, self._writer = self._runner.run(
            asyncio.open_connection(sock=self.channel.other_end.dup())
        )
        stack.callback(self._writer.close)
        self.send("nodes", nodes=[{"host": "api", "is_up": True}])
        self.channel.inbox.get()
        self._port = self.channel.forward("api", 80)

    def send(self, kind, **fields):
        self._writer.write(protocol.encode(kind, **fields))

    def connect(self):
        return self._stack.enter_context(socket.create_connection(("127.0.0.1", self._port)))

    def kinds_before(self, last):
        kinds = []
        while (kind := self._runner.run(protocol.receive(self._reader)).kind) != last:
            kinds.append(kind)
        return kinds

    @contextmanager
    def busy_host(self):
        """Keep the channel's thread from running until the block has been left."""
        stopped, resumed = threading.Event(), threading.Event()
        self.channel._loop.call_soon_threadsafe(lambda: (stopped.set(), resumed.wait()))
        stopped.wait()
        try:
            yield
            self.channel.send("leave")
        finally:
            resumed.set()


@pytest.fixture
def cluster():
    with ExitStack() as stack:
        yield Cluster(stack)


@pytest.fixture
def kept(cluster):
    """A connection whose node has crashed."""
    peer = cluster.connect()
    cluster.kinds_before("open")
    cluster.send("eof", stream=0)
    assert peer.recv(1) == b""
    return peer


def test_a_request_on_a_kept_connection(cluster, kept):
    with cluster.busy_host():
        kept.sendall(b"GET")
    assert cluster.kinds_before("leave") == ["data"]


def test_a_reset(cluster, kept):
    with cluster.busy_host():
        kept.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        kept.close()
    assert cluster.kinds_before("leave") == ["reset"]


def test_connections_that_wait_for_no_answer(cluster):
    with cluster.busy_host():
        for _ in range(3):
            with cluster.connect() as peer:
                peer.sendall(b"GET")
    assert cluster.kinds_before("leave") == ["open"] * 3 + ["data", "eof"] * 3


def test_a_stalled_connection_does_not_hold_a_message_back(cluster, kept):
    for _ in range(WINDOW):
        kept.sendall(b"GET")
        cluster.kinds_before("data")
    with cluster.busy_host():
        kept.sendall(b"GET")
    assert cluster.kinds_before("leave") == []
    cluster.send("ack", stream=0)
    assert cluster.kinds_before("data") == []
