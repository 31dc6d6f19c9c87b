"""The rules by which an access is harmless, or needs the host without neighbours."""

import os
import re
from collections.abc import Mapping, Sequence
from pathlib import PurePosixPath

from planc_host.path_containment import is_below
from planc_runtime.backend_support.file_reads import records_reads
from planc_runtime.backend_support.tenancy import Cause, Tenancy
from planc_runtime.linux.sharing.accesses import Access, Use

_MEMORY = "/dev/shm"
_KERNEL = ("/dev/", "/proc/", "/sys/")
_SYSTEM_SERVERS = ("/run/systemd/", "/run/nscd/", "/run/dbus/", "/var/lib/sss/")
"""The C library asks these for names and users, and sends them its log."""
_TOOL_FILES = re.compile(
    r"/(__pycache__|\.npm|node-compile-cache|hsperfdata_[^/]+|\.cache/go-build)(/|$)"
    r"|/\.coverage\.[^/]+$"
)
"""What these tools keep is made for processes that run at once, and holds no data of a service."""


class SharingPolicy:
    """The policy for the programs of one node supervisor, whose environment is `env`."""

    def __init__(
        self, tenancy: Tenancy, own: Sequence[str], who: str, env: Mapping[str, str]
    ) -> None:
        self._tenancy, self._who = tenancy, who
        private = filter(None, (*own, env.get("PYTHONPYCACHEPREFIX")))
        self._private = tuple(f"{os.path.realpath(each)}/" for each in private)
        named = ("/tmp", "/var/tmp", _MEMORY, env.get("TMPDIR") or "/tmp")
        self._temporary = {os.path.realpath(each) for each in named}
        self.has_host = False

    def allows(self, access: Access) -> bool:
        """Return False if the run is evicted. The access must then never happen."""
        use, name = access
        if use is Use.KEY:
            return self._tenancy.claim(name, f"{self._who} uses {name}, as another scenario does")
        if use is Use.UNSEEN:
            return self.allows_unseen(f"{self._who} may write any file through {name}")
        if self._is_private(name) or self._is_own_temporary(name):
            return True
        verb = "connects to" if use is Use.CONNECT else "writes"
        reason = f"{self._who} {verb} {name}, which scenarios would share"
        exists, folder = os.path.lexists(name), os.path.dirname(name)
        is_random = use is Use.CREATE_PRIVATELY and folder in self._temporary and not exists
        # Whoever uses shared memory opens it for writing, and so must claim it.
        if is_random or (folder == _MEMORY and use in (Use.CHANGE, Use.CREATE_PRIVATELY)):
            return self._tenancy.claim(name, reason)
        if use in (Use.CREATE, Use.CREATE_PRIVATELY) and os.path.isdir(name):
            # `mkdir -p` tries every parent, but a neighbour's folder may be its lock.
            is_free = not self._tenancy.is_claimed_by_neighbour(name)
            return is_free or self.ask_for_host(reason, Cause.CONFLICT)
        if not (exists if use in (Use.CHANGE, Use.CONNECT) else os.path.isdir(folder)):
            return True  # The call is bound to fail.
        if use is Use.APPEND and _is_log(name):
            self._tenancy.note_log(name)
            return True
        return self.ask_for_host(reason, file=name)

    def allows_unseen(self, reason: str, cause: Cause = Cause.NEEDS_HOST) -> bool:
        return self._tenancy.tolerates(reason) or self.ask_for_host(reason, cause)

    def ask_for_host(self, reason: str, cause: Cause = Cause.NEEDS_HOST, file: str = "") -> bool:
        self.has_host = self._tenancy.ask_for_host(reason, cause, file)
        return self.has_host

    def _is_private(self, path: str) -> bool:
        if f"{path}/".startswith(self._private) or path.startswith(_SYSTEM_SERVERS):
            return True
        if path.startswith(_KERNEL):
            return not (is_below(path, _MEMORY) or is_below(path, "/dev/mqueue"))
        return _TOOL_FILES.search(path) is not None

    def _is_own_temporary(self, path: str) -> bool:
        inner = PurePosixPath(path)
        tops = (each for each in (inner, *inner.parents) if str(each.parent) in self._temporary)
        return any(self._tenancy.has_claimed(str(each)) for each in tops)


def _is_log(path: str) -> bool:
    """Return whether a file is taken for a log until it is read; see `Tenancy.note_log`."""
    file = PurePosixPath(path)
    is_named_so = ".log" in file.suffixes or file.parent.name in ("log", "logs")
    return is_named_so and records_reads(str(file.parent))
