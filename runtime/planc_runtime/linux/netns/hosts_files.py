"""Writer of the per-node /etc/hosts files that provide name resolution inside the test network.

Without them, servers that look up their clients would wait for an unreachable name server. The
files are in the scenario directory and are mounted over /etc/hosts in each node's mount namespace.
They are rewritten in place, because a bind mount refers to the inode.
"""

import os
from collections import Counter
from collections.abc import Iterable, Sequence

from planc_host.system_calls import namespaces
from planc_runtime.linux.netns import dns_server

_HOSTS = "/etc/hosts"
_NSSWITCH = "/etc/nsswitch.conf"
_PREFERENCES = "/etc/gai.conf"
_RESOLV_CONF = "/etc/resolv.conf"
_PREFERRED = """\
precedence ::1/128 50
precedence ::ffff:0:0/96 35
precedence ::/0 40
precedence fc00::/7 3
"""
"""The order of RFC 6724, which glibc does not use by default: IPv4 before unique local
addresses.
"""
_LOCALHOST_ENTRIES = ("127.0.0.1 localhost", "::1 ip6-localhost ip6-loopback")


class HostsFiles:
    def __init__(self, folder: str) -> None:
        self._folder = folder
        self._addresses: dict[str, tuple[str, ...]] = {}
        self._hide_counts: Counter[str] = Counter()
        """The number of active faults that hide the other names from each node."""
        self._ipv4_only: set[str] = set()
        self._own_lines: dict[str, str] = {}
        os.makedirs(folder, exist_ok=True)
        self._write(os.path.basename(_NSSWITCH), _nsswitch())
        self._write(os.path.basename(_PREFERENCES), _PREFERRED)
        self._write(os.path.basename(_RESOLV_CONF), dns_server.RESOLV_CONF)

    def add(self, name: str, *addresses: str) -> None:
        """Register a host and create its hosts file.

        The new entry is appended to the other files. Truncating and rewriting a file costs a
        hundred times as much, and each of n hosts touches n files.
        """
        new = name not in self._addresses
        self._addresses[name] = addresses
        if not new:
            self._rewrite()
            return
        self._write(f"{name}.hosts", self._text(name))
        lines = self._lines([name])
        for node in self._addresses:
            if node != name and not self._hide_counts[node]:
                self._write(f"{node}.hosts", lines, "a")

    def add_entries(self, node: str, entries: Iterable[Sequence[str]]) -> None:
        """Give one node further pairs of a name and an address, which precede all others."""
        self._own_lines[node] = "".join(f"{address} {name}\n" for name, address in entries)
        self._write(f"{node}.hosts", self._text(node))

    def hide(self, node: str, hidden: bool) -> int:
        """Hide or restore the other names for a node, and return the number of names in its
        file.
        """
        self._hide_counts[node] += 1 if hidden else -1
        self._write(f"{node}.hosts", self._text(node))
        return len(self._known(node))

    def is_hidden(self, node: str) -> bool:
        return self._hide_counts[node] > 0

    def omit_ipv6(self, names: Iterable[str]) -> None:
        """List only the IPv4 address of these hosts. A proxy would balance between both."""
        if new := set(names) - self._ipv4_only:
            self._ipv4_only |= new
            self._rewrite()

    def show(self, node: str) -> None:
        """Mount a node's files over those in /etc, in the mount namespace of this process."""
        mounts = {_HOSTS: f"{node}.hosts"}
        mounts |= {path: os.path.basename(path) for path in (_NSSWITCH, _PREFERENCES, _RESOLV_CONF)}
        for target, name in mounts.items():
            if os.path.exists(target):
                namespaces.bind(self._path(name), target)

    def _rewrite(self) -> None:
        for node in self._addresses:
            self._write(f"{node}.hosts", self._text(node))

    def _text(self, node: str) -> str:
        fixed = "\n".join(_LOCALHOST_ENTRIES) + "\n" + self._own_lines.get(node, "")
        return fixed + self._lines(self._known(node))

    def _lines(self, names: Iterable[str]) -> str:
        return "".join(
            f"{address} {name}\n"
            for name in names
            for address in self._addresses[name][: 1 if name in self._ipv4_only else None]
        )

    def _known(self, node: str) -> list[str]:
        return [node] if self._hide_counts[node] else list(self._addresses)

    def _path(self, name: str) -> str:
        return os.path.join(self._folder, name)

    def _write(self, name: str, text: str, mode: str = "w") -> None:
        with open(self._path(name), mode, encoding="utf-8") as file:
            file.write(text)


def _nsswitch() -> str:
    """Return this host's nsswitch.conf, changed to resolve host names only from files and DNS."""
    try:
        with open(_NSSWITCH, encoding="utf-8", errors="replace") as file:
            lines = [line for line in file if not line.startswith("hosts:")]
    except OSError:
        lines = []
    return "".join([*lines, "hosts: files dns\n"])
