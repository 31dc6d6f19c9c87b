"""A node supervisor in isolation, with the test acting as the world's supervisor."""

import os
import socket
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from planc_runtime.linux.supervisor.json_lines import LineBuffer, Message
from planc_runtime.linux.supervisor.node_supervisor import NodeSupervisor
from planc_runtime.linux.supervisor.world_supervisor import _supervise_node

from ...backends.local.conftest import MARK, eventually_sync, marked, wait_gone

pytestmark = pytest.mark.system

DAEMON = """
import os, time
if os.fork(): os._exit(0)
os.setsid()
if os.fork(): os._exit(0)
open("up", "w").close()
time.sleep(1000)
"""


@pytest.fixture
def start(mark: str, tmp_path: Path) -> Message:
    argv = [sys.executable, "-c", DAEMON]
    env = {**os.environ, MARK: mark}
    log = str(tmp_path / "log")
    return {
        "key": "n1#1",
        "argv": argv,
        "env": env,
        "cwd": str(tmp_path),
        "log": log,
        "save": False,
    }


@pytest.fixture
def channel(start: Message) -> Iterator[socket.socket]:
    """The supervisor's connection to a forked node supervisor."""
    ours, theirs = socket.socketpair()
    pid = os.fork()
    if pid == 0:
        _supervise_node(start, theirs, theirs.fileno())
    theirs.close()
    yield ours
    ours.close()
    os.waitpid(pid, 0)


def test_a_supervisor_that_dies_with_unread_messages_counts_as_gone(
    channel: socket.socket, mark: str, tmp_path: Path
) -> None:
    """With unread data, closing a socket causes a reset instead of an end of file."""
    eventually_sync((tmp_path / "up").exists)
    channel.close()
    wait_gone(marked(mark), 5.0)


def test_a_crashing_node_supervisor_kills_its_node(
    start: Message, mark: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def broken(node_supervisor: NodeSupervisor, message: Message) -> None:
        raise RuntimeError("a bug in the node supervisor")

    monkeypatch.setattr(NodeSupervisor, "_handle", broken)
    ours, theirs = socket.socketpair()
    pid = os.fork()
    if pid == 0:
        os.dup2(os.open(tmp_path / "errors", os.O_WRONLY | os.O_CREAT), 2)
        _supervise_node(start, theirs, theirs.fileno())
    theirs.close()
    eventually_sync((tmp_path / "up").exists)
    (said,) = LineBuffer().feed(ours.recv(4096))
    assert said["event"] == "started"
    ours.sendall(b'{"op":"kill"}\n')
    assert ours.recv(4096) == b""
    _, status = os.waitpid(pid, 0)
    assert os.waitstatus_to_exitcode(status) == 1
    assert "a bug in the node supervisor" in (tmp_path / "errors").read_text()
    assert marked(mark) == []
    ours.close()
