"""The program in a holder pod that signals the node's processes, and serves its files and names.

It reads one JSON request per line. When its input ends, the runner is gone, and it kills the node.
"""

import base64
import io
import json
import os
import shutil
import signal
import socket
import sys
import tarfile
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from planc_runtime.backend_support.launch.config_files import write_file
from planc_runtime.interfaces.name_table import NameTable
from planc_runtime.linux.netns import dns_server

_STOPPED, _DEAD = "Tt", "ZX"
_SIGNAL_TIMEOUT = 5.0
_DNS_HEADER = 12


def _processes(container: str) -> dict[int, list[str]]:
    """Return the fields after the name in /proc/PID/stat, for the live processes of a container."""
    found = {}
    for folder in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            fields = (folder / "stat").read_text(errors="replace").rpartition(")")[2].split()
            if fields[0] not in _DEAD and container in (folder / "cgroup").read_text():
                found[int(folder.name)] = fields
    return found


class Holder:
    def __init__(self, data: Path, upstream: str, search: str) -> None:
        self._data = data
        self._upstream = upstream
        self._search = f".{search}"
        self._names = NameTable()
        self._containers: set[str] = set()

    def do_signal(self, container: str, name: str, everyone: bool) -> int:
        """Signal a container's first process or all of them. Return how many got the signal."""
        self._containers.add(container)
        number = int(name) if name.isdigit() else signal.Signals[name]
        deadline, signalled = time.monotonic() + _SIGNAL_TIMEOUT, set[int]()
        while True:
            found = _processes(container)
            by_age = sorted(found, key=lambda pid: (int(found[pid][19]), pid))
            if number == signal.SIGSTOP:
                by_age = [pid for pid in by_age if found[pid][0] not in _STOPPED]
            for pid in by_age if everyone else by_age[:1]:
                with suppress(ProcessLookupError):
                    os.kill(pid, number)
                    signalled.add(pid)
            # A process may fork meanwhile, so these two are repeated until none is left.
            if not by_age or number not in (signal.SIGSTOP, signal.SIGKILL):
                return len(signalled)
            if time.monotonic() > deadline:
                raise TimeoutError(f"{len(by_age)} processes did not react to {name}")
            time.sleep(0.002)

    def do_watch(self, container: str) -> None:
        self._containers.add(container)

    def do_names(self, groups: dict[str, list[str]], unlisted: list[str]) -> None:
        table = NameTable()
        table.groups |= groups | {name + self._search: each for name, each in groups.items()}
        for address in unlisted:
            table.set_listed(address, False)
        self._names = table

    def do_read(self, path: str) -> str:
        return base64.b64encode((self._data / path).read_bytes()).decode()

    def do_write(self, path: str, text: str, mode: int | None) -> None:
        write_file(self._data, path, text, mode)

    def do_glob(self, pattern: str) -> list[str]:
        found = (path for path in self._data.glob(pattern) if path.is_file())
        return sorted(str(path.relative_to(self._data)) for path in found)

    def do_set_owner(self, uid: int, gid: int) -> None:
        os.chown(self._data, uid, gid)

    def do_clear(self, folder: str) -> None:
        # The directory itself is a mount, so it stays.
        shutil.rmtree(folder, ignore_errors=True)

    def do_download(self) -> str:
        return pack(self._data)

    def do_upload(self, folder: str, archive: str) -> None:
        unpack(archive, Path(folder))

    def serve_names(self, listener: socket.socket) -> None:
        """Answer for the scenario's names, and pass other queries on to the cluster's DNS."""
        while True:
            with suppress(OSError, IndexError):
                query, client = listener.recvfrom(4096)
                if _name_in(query) not in self._names.groups:
                    arguments = (listener, query, client)
                    threading.Thread(target=self._forward, args=arguments, daemon=True).start()
                elif response := dns_server.respond(query, self._names):
                    listener.sendto(response, client)

    def _forward(self, listener: socket.socket, query: bytes, client: Any) -> None:
        family = socket.AF_INET6 if ":" in self._upstream else socket.AF_INET
        with suppress(OSError), socket.socket(family, socket.SOCK_DGRAM) as upstream:
            upstream.settimeout(_SIGNAL_TIMEOUT)
            upstream.connect((self._upstream, 53))
            upstream.send(query)
            listener.sendto(upstream.recv(65535), client)

    def kill_all(self) -> None:
        for container in list(self._containers):
            self.do_signal(container, "SIGKILL", True)


def _name_in(query: bytes) -> str:
    labels, at = [], _DNS_HEADER
    while length := query[at]:
        labels.append(query[at + 1 : at + 1 + length])
        at += 1 + length
    return b".".join(labels).decode("latin-1").lower()


def pack(folder: Path) -> str:
    """Return the directories and regular files of a directory, as a tar archive in base64."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w", dereference=True) as archive:
        for path in sorted(folder.rglob("*")):
            # A running node may remove a temporary file at any time.
            with suppress(FileNotFoundError):
                if (path.is_file() or path.is_dir()) and not path.is_symlink():
                    archive.add(path, str(path.relative_to(folder)), recursive=False)
    return base64.b64encode(buffer.getvalue()).decode()


def unpack(archive: str, folder: Path) -> None:
    """Extract the result of `pack`, with the permissions and, under root, the owners."""
    folder.mkdir(parents=True, exist_ok=True)
    with tarfile.open(fileobj=io.BytesIO(base64.b64decode(archive))) as opened:
        for member in opened:
            path = folder / member.name
            if not path.resolve().is_relative_to(folder.resolve()):
                raise PermissionError(f"{member.name} is outside the directory")
            if member.isdir():
                path.mkdir(exist_ok=True)
            elif member.isfile() and (content := opened.extractfile(member)):
                path.unlink(missing_ok=True)
                path.write_bytes(content.read())
            path.chmod(member.mode & 0o777)
            if os.geteuid() == 0:
                os.chown(path, member.uid, member.gid)


def main() -> None:
    data, upstream, search = sys.argv[1:]
    holder = Holder(Path(data), upstream, search)
    listener = dns_server.open_socket()
    listener.setblocking(True)
    threading.Thread(target=holder.serve_names, args=(listener,), daemon=True).start()
    try:
        for line in sys.stdin:
            verb, *arguments = json.loads(line)
            try:
                response = {"value": getattr(holder, f"do_{verb}")(*arguments)}
            except (OSError, KeyError, ValueError) as error:
                reason = getattr(error, "strerror", None) or str(error)
                response = {"errno": getattr(error, "errno", None), "error": reason}
            print(json.dumps(response), flush=True)
    finally:
        holder.kill_all()


if __name__ == "__main__":
    main()
