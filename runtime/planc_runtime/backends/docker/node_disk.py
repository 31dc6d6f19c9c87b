"""Access to the data directory and the volumes of a node, whichever user owns their files.

A container's files belong to the user of its image. Unless planc runs as root, the functions that
touch them therefore run in a fork of the netns server, which can write only to the files of this
scenario.
"""

import asyncio
import os
import pickle
import shutil
import socket
from collections.abc import Callable, Collection
from dataclasses import replace
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

from planc_host.output_folders import JOURNALS
from planc_runtime.backend_support import file_damage
from planc_runtime.backend_support.file_damage import SizeChange, Volumes
from planc_runtime.backend_support.launch.config_files import write_file, write_files
from planc_runtime.backend_support.local_storage import LocalFiles, copy_files
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import Damage
from planc_runtime.interfaces.node import Launch, Placement
from planc_runtime.linux.host_faults import bit_flips
from planc_runtime.linux.netns.rpc_client import NetnsClient

_VOLUMES = ".volumes"
"""The subdirectory of a download that holds the files of the volumes."""


class FileAccess:
    """A runner of functions that need access to the files of any user."""

    def __init__(self, rpc: NetnsClient) -> None:
        self._rpc = rpc

    def __call__[T](self, function: Callable[..., T], *arguments: Any) -> T:
        """Call a function of planc's runtime. It, its arguments and its result are pickled."""
        return self._submit(function, arguments)()

    async def in_thread[T](self, function: Callable[..., T], *arguments: Any) -> T:
        """Call a slow function without blocking the event loop."""
        return await asyncio.to_thread(self._submit(function, arguments))

    def _submit[T](self, function: Callable[..., T], arguments: tuple[Any, ...]) -> Callable[[], T]:
        if os.geteuid() == 0:
            return partial(function, *arguments)
        own, other = socket.socketpair()
        with other:
            self._rpc.request_with_fd("file_task", other.fileno())
        return partial(_exchange, own, function, arguments)


def _exchange[T](
    server: socket.socket, function: Callable[..., T], arguments: tuple[Any, ...]
) -> T:
    with server, server.makefile("rwb") as stream:
        pickle.dump((function, arguments), stream)
        stream.flush()
        try:
            result, error = pickle.load(stream)
        except EOFError:
            raise CannotRun("the process that accesses the files of a node exited") from None
    if error is not None:
        raise error
    found: T = result
    return found


def serve_file_task(descriptor: int) -> None:
    """Run one function for `FileAccess`."""
    with socket.socket(fileno=descriptor) as connection, connection.makefile("rwb") as stream:
        response: tuple[Any, Exception | None]
        try:
            function, arguments = pickle.load(stream)
            response = function(*arguments), None
        except Exception as error:
            response = None, error
        pickle.dump(response, stream)


def give_files(folder: Path, uid: int, gid: int) -> None:
    """Make a user the owner of everything that containers have written below a folder."""
    for parent, folders, files in os.walk(folder):
        for name in (*folders, *files):
            os.lchown(os.path.join(parent, name), uid, gid)


def remove_journals(directory: Path) -> None:
    """Remove the write journals from a scenario's directory. They belong to root."""
    shutil.rmtree(directory / JOURNALS, ignore_errors=True)


class NodeDisk:
    """The `NodeFiles` of a container. A file of a volume is named by its path in the container."""

    def __init__(
        self, placement: Placement, volumes: Callable[[], Volumes], access: FileAccess
    ) -> None:
        self._shown = placement.data
        # The netns server does not see the link that shortens the path.
        self._data = placement.data.resolve()
        self._placement = replace(placement, data=self._data)
        self._local = LocalFiles(self._placement)
        self._volumes = volumes
        self.access = access

    def read(self, path: str) -> bytes:
        if Path(path).is_relative_to(self._shown):
            path = str(self._data / Path(path).relative_to(self._shown))
        return self.access(_read, self._data, path, self._volumes())

    def write(self, path: str, text: str, mode: int | None = None) -> None:
        self.access(write_file, self._data, path, text, mode)

    def write_launch_files(self, launch: Launch) -> None:
        """Write the files of a launch. Raises CannotRun."""
        if launch.files:
            self.access(write_files, launch, self._placement)

    def glob(self, pattern: str) -> list[str]:
        return self.access(_glob, self._local, self._data, pattern, self._volumes())

    def set_owner(self, uid: int, gid: int) -> None:
        self.access(self._local.set_owner, uid, gid)

    def download(self, target: Path) -> None:
        target.mkdir(parents=True, exist_ok=True)
        self.access(_download, self._data, target.absolute(), self._volumes())

    def upload(self, source: Path) -> None:
        self.access(_upload, self._data, source.absolute(), self._volumes())

    async def matching_code(self, pattern: str, ready: float) -> frozenset[str]:
        find = file_damage.matching_code
        return await self.access.in_thread(find, self._data, pattern, ready, self._volumes())

    def flip(
        self, pattern: str, count: int, draw: Random, spared: Collection[str] = ()
    ) -> list[bit_flips.Flip]:
        return self.access(
            bit_flips.flip, self._data, pattern, count, draw, self._volumes(), spared
        )

    def damage(
        self, pattern: str, damage: Damage, draw: Random, spared: Collection[str] = ()
    ) -> list[SizeChange]:
        changes, state = self.access(
            _damage, self._data, pattern, damage, draw, self._volumes(), spared
        )
        draw.setstate(state)
        return changes


def _read(data: Path, path: str, volumes: Volumes) -> bytes:
    """Read a file. A relative path is tried in the data directory, and then in each volume."""
    files = [file_damage.locate(data, path, volumes)]
    if not path.startswith("/"):
        files += [folder / path for _, folder in sorted(volumes.items())]
    elif volumes and files[0] == Path(path) and not files[0].is_relative_to(data):
        # This host's file with the same path is not the container's.
        raise FileNotFoundError(path)
    return next(filter(Path.exists, files), files[0]).read_bytes()


def _glob(data: LocalFiles, root: Path, pattern: str, volumes: Volumes) -> list[str]:
    found = [] if pattern.startswith("/") else data.glob(pattern)
    for point, folder in sorted(volumes.items()):
        inside = pattern.removeprefix(f"{point}/")
        is_listed = folder == root and inside == pattern
        if folder.is_dir() and not inside.startswith("/") and not is_listed:
            files = filter(Path.is_file, folder.glob(inside))
            found += sorted(f"{point}/{file.relative_to(folder)}" for file in files)
    return found


def _damage(
    data: Path,
    pattern: str,
    damage: Damage,
    draw: Random,
    volumes: Volumes,
    spared: Collection[str],
) -> tuple[list[SizeChange], Any]:
    return file_damage.damage(data, pattern, damage, draw, volumes, spared), draw.getstate()


def _download(data: Path, target: Path, volumes: Volumes) -> None:
    copy_files(data, target)
    for number, (_, folder) in enumerate(sorted(volumes.items())):
        copy_files(folder, target / _VOLUMES / str(number))
    # The files keep their owners, and the user needs their directories to delete them.
    owner = target.stat()
    for created, _, _ in os.walk(target):
        os.chown(created, owner.st_uid, owner.st_gid)


def _upload(data: Path, source: Path, volumes: Volumes) -> None:
    copy_files(source, data)
    shutil.rmtree(data / _VOLUMES, ignore_errors=True)
    for number, (_, folder) in enumerate(sorted(volumes.items())):
        copy_files(source / _VOLUMES / str(number), folder)
