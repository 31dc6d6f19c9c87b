"""Finder of a node's server among its processes, and of the children that `crash child` kills.

Names cannot tell a wrapper from a server: npm and its server are both `node`. Sockets and the shape
of the process tree can.

The server is the topmost process that listens on a TCP port, or the common parent of several that
do. Without a listener, connections decide in the same way, and then the first process with several
children.
"""

import signal
from collections.abc import Sequence

from planc_runtime.linux.process import process_tree_signals, procfs
from planc_runtime.linux.process.procfs import Process


class ServerChildren:
    """Its methods take all processes of one node."""

    def __init__(self) -> None:
        # A server that has lost all its workers but one may look like a wrapper.
        self._known_servers: set[tuple[int, int]] = set()

    def count(self, processes: Sequence[Process]) -> int:
        server = self._server(processes)
        return len(_children(server, processes)) if server else 0

    def kill_oldest(self, processes: Sequence[Process]) -> Process | None:
        """Send SIGKILL to the server's oldest child, and return it."""
        server = self._server(processes)
        if server is None or not (children := _children(server, processes)):
            return None
        self._known_servers.add(_identity(server))
        oldest = min(children, key=_identity)
        process_tree_signals.send(oldest.pid, signal.SIGKILL)
        return oldest

    def _server(self, processes: Sequence[Process]) -> Process | None:
        known = next((each for each in processes if _identity(each) in self._known_servers), None)
        return known or (_find_server(processes) if processes else None)


def _find_server(processes: Sequence[Process]) -> Process:
    sockets = {each: procfs.tcp_sockets(each.pid) for each in processes}
    listeners = procfs.listeners(processes[0].pid).keys()
    if listening := [each for each in processes if sockets[each] & listeners]:
        return _common_ancestor(listening, processes)
    if connected := [each for each in processes if sockets[each]]:
        server = _common_ancestor(connected, processes)
        # Otherwise it may be the only worker that has connected so far.
        if _children(server, processes):
            return server
    leaves = [each for each in processes if not _children(each, processes)]
    return _common_ancestor(leaves, processes)


def _common_ancestor(members: Sequence[Process], processes: Sequence[Process]) -> Process:
    """Return the lowest process that is, or is above, each member.

    Daemons and commands in a container form trees of their own. Only the oldest tree counts.
    """
    by_pid = {each.pid: each for each in processes}
    paths = [[each] for each in members]
    for path in paths:
        while parent := by_pid.get(path[0].parent):
            path.insert(0, parent)
    top = min((path[0] for path in paths), key=_identity)
    levels = zip(*(path for path in paths if path[0] == top), strict=False)
    shared: list[Process] = [level[0] for level in levels if len(set(level)) == 1]
    return shared[-1]


def _children(parent: Process, processes: Sequence[Process]) -> list[Process]:
    return [each for each in processes if each.parent == parent.pid]


def _identity(process: Process) -> tuple[int, int]:
    """Return a key that sorts older processes first."""
    return process.started, process.pid
