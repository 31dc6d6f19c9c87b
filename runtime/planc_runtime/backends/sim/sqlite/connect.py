"""Patch for `sqlite3.connect` that opens a node's databases through the simulated VFS."""

import os
from typing import Any
from urllib.parse import quote, unquote, urlsplit

from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.patches.path_operations import absolute_path
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.sqlite.vfs import NAME, installed

_URI = 6
"""The position of `uri` among the positional arguments after the database."""


def apply(patches: Patches) -> None:
    def patch(module: Any) -> None:
        library = installed()
        real = module.connect
        if library is None:
            patches.function(
                module, "connect", per_process(real, _unmodelled_fallback(real), nodes_only=True)
            )
            return
        seeded = False

        def connect(process: Process, database: Any, *args: Any, **keywords: Any) -> Any:
            nonlocal seeded
            if not seeded:
                # SQLite has a single random stream, so all nodes share it.
                seeded = True
                library.seed(process.entropy.getrandbits(31) | 1)
            uri = args[_URI] if len(args) > _URI else keywords.get("uri", False)
            name = database.decode() if isinstance(database, bytes) else str(database)
            full_uri = _simulated_uri(
                name if uri and name.startswith("file:") else _as_uri(name), process
            )
            if len(args) > _URI:
                args = (*args[:_URI], True, *args[_URI + 1 :])
            else:
                keywords["uri"] = True
            return real(full_uri, *args, **keywords)

        patches.function(module, "connect", per_process(real, connect, nodes_only=True))
        patches.undo(library.seed, 0)

    patches.when_imported("sqlite3.dbapi2", patch)


def _unmodelled_fallback(real: Any) -> Any:
    """Return a fallback that uses real files, and marks them as bypassing the disk model."""

    def connect(process: Process, database: Any, *args: Any, **keywords: Any) -> Any:
        name = os.fsdecode(database)
        if name.startswith("file:"):
            name = _native_uri(name, process)
        elif name and not name.startswith(":"):
            name = absolute_path(process, name)
            process.host.disk.unseen.add(os.path.basename(name))
        return real(name, *args, **keywords)

    return connect


def _as_uri(name: str) -> str:
    return f"file:{quote(name)}"


def _native_uri(uri: str, process: Process) -> str:
    """Make a URI that SQLite opens by itself start in the node's working directory."""
    parts = urlsplit(uri)
    is_in_memory = not {"mode=memory", "vfs=memdb"}.isdisjoint(parts.query.split("&"))
    if is_in_memory or parts.path in ("", ":memory:"):
        return uri
    return f"{_as_uri(absolute_path(process, unquote(parts.path)))}?{parts.query}"


def _simulated_uri(uri: str, process: Process) -> str:
    """Add the simulated VFS to a URI, and scope a shared in-memory database to the node."""
    path, _, options = uri.partition("?")
    parameters = options.split("&") if options else []
    if "cache=shared" in parameters and (path == "file::memory:" or "mode=memory" in parameters):
        path = f"file:{process.pid}-{path.removeprefix('file:').strip(':/')}"
        parameters = [
            *(each for each in parameters if each not in ("mode=memory", "vfs=memdb")),
            "mode=memory",
        ]
    if any(each.startswith("vfs=") for each in parameters):
        return _native_uri(f"{path}?{'&'.join(parameters)}", process)
    return f"{path}?{'&'.join([*parameters, f'vfs={NAME}'])}"
