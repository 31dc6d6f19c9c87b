"""`sqlite3.connect` of nodes: the same databases, on the file system of their machine."""

from __future__ import annotations

import os
from typing import Any
from urllib.parse import quote

from planc_runtime.backends.sim.patches.files import placed
from planc_runtime.backends.sim.patches.patching import Patches, per_process
from planc_runtime.backends.sim.process import Process
from planc_runtime.backends.sim.sqlite.system import NAME, installed

_URI = 6
"""Which of the arguments behind the database is `uri`, where they are given by position."""


def apply(patches: Patches) -> None:
    def patch(module: Any) -> None:
        library = installed()
        real = module.connect
        if library is None:
            patches.function(module, "connect", per_process(real, _unseen(real), nodes_only=True))
            return
        seeded = False

        def connect(process: Process, database: Any, *args: Any, **keywords: Any) -> Any:
            nonlocal seeded
            if not seeded:
                # One stream for all nodes: the library has no other.
                seeded = True
                library.seed(process.entropy.getrandbits(31) | 1)
            uri = args[_URI] if len(args) > _URI else keywords.get("uri", False)
            name = database.decode() if isinstance(database, bytes) else str(database)
            where = _located(name if uri and name.startswith("file:") else _as_uri(name), process)
            if len(args) > _URI:
                args = (*args[:_URI], True, *args[_URI + 1 :])
            else:
                keywords["uri"] = True
            return real(where, *args, **keywords)

        patches.function(module, "connect", per_process(real, connect, nodes_only=True))
        patches.undo(library.seed, 0)

    patches.when_imported("sqlite3.dbapi2", patch)


def _unseen(real: Any) -> Any:
    """Where sqlite can't be given a file system, its files are real, and the disk says so."""

    def connect(process: Process, database: Any, *args: Any, **keywords: Any) -> Any:
        name = os.fsdecode(database)
        if name and not name.startswith((":", "file:")):
            name = placed(process, name)
            process.machine.disk.unseen.add(os.path.basename(name))
        return real(name, *args, **keywords)

    return connect


def _as_uri(name: str) -> str:
    return f"file:{quote(name)}"


def _located(uri: str, process: Process) -> str:
    """Say whose file system it is on; a database in memory that is shared is shared in the node."""
    path, _, options = uri.partition("?")
    given = options.split("&") if options else []
    if "cache=shared" in given and (path == "file::memory:" or "mode=memory" in given):
        path = f"file:{process.pid}-{path.removeprefix('file:').strip(':/')}"
        given = [*(one for one in given if one not in ("mode=memory", "vfs=memdb")), "mode=memory"]
    if not any(one.startswith("vfs=") for one in given):
        given.append(f"vfs={NAME}")
    return f"{path}?{'&'.join(given)}"
