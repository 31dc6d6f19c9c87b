"""Privilege dropping for a node's programs, because many databases refuse to run as root."""

import re
from pathlib import Path
lazy import pwd

from planc_host.system_calls.processes import user_id
from planc_runtime.backend_support.launch import user_prefix
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.node import NodeFiles

_READ_SEARCH = "dac_read_search", 1 << 2
"""The name and bit of the capability that bypasses directory permissions (capabilities(7))."""


def as_user(user: str, argv: tuple[str, ...], data: Path, files: NodeFiles) -> tuple[str, ...]:
    """Return a command that runs a program as a user, and make that user own the data directory.

    The command is unchanged unless planc runs as root. Raises CannotRun.
    """
    if not user or user_id() != 0:
        return argv
    try:
        account = pwd.getpwnam(user)
    except KeyError:
        raise CannotRun(
            f"there is no user {user!r} on this host",
            help="install the database's package, which creates it, or change `user` in the "
            "service",
        ) from None
    files.set_owner(account.pw_uid, account.pw_gid)
    setpriv = (
        user_prefix.PROGRAM,
        f"--reuid={account.pw_uid}",
        f"--regid={account.pw_gid}",
        "--init-groups",
    )
    return (*setpriv, *_access_options(user, data), *argv)


def _access_options(user: str, data: Path) -> tuple[str, ...]:
    """Return the setpriv options that let a user traverse a closed parent directory, such as
    /root.
    """
    closed = [each for each in data.resolve().parents if not each.stat().st_mode & 0o001]
    if not closed:
        return ()
    name, bit = _READ_SEARCH
    if not _capabilities() & bit:
        raise CannotRun(
            f"user {user!r} cannot enter {closed[-1]}, which contains the data of the nodes",
            help="set PLANC_VOLUMES to a folder that this user can enter",
        )
    return (f"--inh-caps=+{name}", f"--ambient-caps=+{name}")


def _capabilities() -> int:
    status = Path("/proc/self/status").read_text(encoding="utf-8")
    found = re.search(r"^CapEff:\s*([0-9a-f]+)$", status, re.MULTILINE)
    return int(found[1], 16) if found else 0
