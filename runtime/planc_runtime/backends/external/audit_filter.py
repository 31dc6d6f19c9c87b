"""The guard's filter on systems without seccomp, which uses Python's audit events (PEP 578).

It sees every socket of Python in planc's process and in the Python processes of the plan's own
code. It does not see the sockets of C libraries, such as libpq, or those of commands.
"""

import contextlib
import errno
import json
import os
import socket
import sys
from pathlib import Path
from typing import Any

from planc_host.process_variables import GUARD_VARIABLE
from planc_runtime.backends.external.allowed_hosts import AllowedHosts, plain_ip
from planc_vocabulary.server_addresses import Address, parse_address

_EVENTS = frozenset({"socket.connect", "socket.sendto", "socket.sendmsg"})


class AuditFilter:
    def __init__(self, record: Path | None = None) -> None:
        self.hosts: AllowedHosts | None = None
        """None between scenarios, when the project's other tests may connect anywhere."""
        self._record = record
        sys.addaudithook(self._audit)

    def _audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event not in _EVENTS or (hosts := self.hosts) is None:
            return
        sock, target = arguments
        if target is None or sock.family not in (socket.AF_INET, socket.AF_INET6):
            return
        # Python has already resolved a name, and uses its first address.
        host = target[0] or ("::" if sock.family == socket.AF_INET6 else "0.0.0.0")
        found = socket.getaddrinfo(host, None, sock.family, sock.type)
        address = Address(plain_ip(str(found[0][4][0])), target[1])
        if hosts.permits(address):
            return
        # Resolvers connect datagram sockets to compare routes, which sends nothing.
        if sock.type != socket.SOCK_DGRAM or event != "socket.connect":
            hosts.refused[address] = None
            if self._record is not None:
                with self._record.open("a", encoding="utf-8") as record:
                    print(address, file=record)
        raise OSError(errno.EACCES, os.strerror(errno.EACCES))


def guard_environment(allowed: tuple[str, ...], record: Path) -> dict[str, str]:
    """Return the variables that make `guard_python_process` filter a process."""
    return {GUARD_VARIABLE: json.dumps([allowed, str(record)])}


def guard_python_process(setting: str) -> None:
    """Filter this process as the world that started it has asked."""
    allowed, record = json.loads(setting)
    AuditFilter(Path(record)).hosts = AllowedHosts(allowed)


def refused_in_python_processes(record: Path) -> list[Address]:
    with contextlib.suppress(FileNotFoundError):
        # The last line may be incomplete.
        return [parse_address(line) for line in record.read_text("utf-8").split("\n")[:-1]]
    return []
