"""The mounts of one world's containers, none of which lets a container write to the user's data.

A volume is a fresh directory in the scratch directory. It is mounted through a volume of the
engine, because the engine then fills it with the image's files and gives it their owner.
"""

import os
import posixpath
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

lazy from docker.errors import NotFound

from planc_host.path_containment import is_below
from planc_runtime.backend_support.tenancy import require_host
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.backends.docker.storage.bind_copies import BindCopies, Resolved
from planc_runtime.backends.docker.storage.scratch import Scratch
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.container import Mount

_FILE_MODE = 0o444
"""The default permissions of a secret or a config, as in Compose."""


@dataclass(slots=True)
class NodeMounts:
    mounts: dict[str, dict[str, Any]] = field(default_factory=dict)
    """The engine's mounts by target."""
    tmpfs: dict[str, str] = field(default_factory=dict)
    """The options of each tmpfs by target."""
    volumes: dict[str, Path] = field(default_factory=dict)
    """The directories and files of this host that the node writes to, by target."""


class Volumes:
    def __init__(self, engine: EngineClient, scratch: Scratch, copies: BindCopies) -> None:
        self.root = scratch.root
        self._engine = engine
        self._scratch = scratch
        self._copies = copies
        self._paths: dict[object, Path] = {}

    async def prepare(self, mounts: Iterable[Mount], outputs: Collection[Path]) -> None:
        """Copy the writable bind mounts of all nodes, before any of them starts."""
        self._copies.outputs = outputs
        await self._copies.add(mount for mount in mounts if mount.kind == "bind")

    async def of(self, node: str, declared: Sequence[Mount], implied: Iterable[str]) -> NodeMounts:
        """Return a node's mounts. `implied` are the paths that its image declares as volumes."""
        await self._copies.add(mount for mount in declared if mount.kind == "bind")
        by_target = {_target(path): Mount("volume", path) for path in implied}
        by_target |= {_target(mount.target): mount for mount in declared}
        found = NodeMounts()
        for target, mount in sorted(by_target.items()):
            if mount.kind == "tmpfs":
                found.tmpfs[target] = _tmpfs_options(mount)
                continue
            for path, resolved in (await self._resolve(node, mount)).items():
                place = _target(path)
                covered = (other for other in by_target if is_below(other, target))
                if any(is_below(place, other, or_same=True) for other in covered):
                    continue
                read_only = mount.read_only or resolved.mount.get("ReadOnly", False)
                found.mounts[place] = resolved.mount | {"Target": place, "ReadOnly": read_only}
                if resolved.private is not None and not read_only:
                    found.volumes[place] = resolved.private
        return found

    async def _resolve(self, node: str, mount: Mount) -> dict[str, Resolved]:
        if mount.kind == "bind":
            return self._copies.resolve(mount)
        try:
            if mount.kind == "file":
                bind = {"Type": "bind", "Source": str(self._file(mount)), "ReadOnly": True}
                return {mount.target: Resolved(bind)}
            if mount.external:
                return {mount.target: await self._external(mount)}
            return {mount.target: self._volume(node, mount)}
        except OSError as error:
            raise CannotRun(
                f"node {node!r}: cannot create the mount at {mount.target}: {error.strerror}"
            ) from None

    def _volume(self, node: str, mount: Mount) -> Resolved:
        key = mount.source or (node, _target(mount.target))
        if key not in self._paths:
            self._paths[key] = self._scratch.new_folder(mount.source or f"{node}-{mount.target}")
        folder = self._paths[key]
        if mount.subpath:
            inner = Path(os.path.realpath(folder / mount.subpath))
            if not inner.is_relative_to(folder):
                raise CannotRun(f"the subpath {mount.subpath} leads out of its volume")
            if not os.path.lexists(inner):
                inner.mkdir(parents=True)
            return Resolved({"Type": "bind", "Source": str(inner)}, inner)
        options = {"type": "none", "o": "bind", "device": str(folder)}
        return Resolved(self._scratch.volume(folder, options, nocopy=mount.nocopy), folder)

    async def _external(self, mount: Mount) -> Resolved:
        if not mount.read_only:
            require_host(
                f"scenarios would share the external volume {mount.source}", is_certain=True
            )
        try:
            await self._engine.request(self._engine.client.api.inspect_volume, mount.source)
        except NotFound:
            raise CannotRun(
                f"the container engine does not have the external volume {mount.source}",
                help=f"docker volume create {mount.source}",
            ) from None
        options = {"NoCopy": mount.nocopy}
        return Resolved({"Type": "volume", "Source": mount.source, "VolumeOptions": options})

    def _file(self, mount: Mount) -> Path:
        """Return the file of a secret or a config. A file of the user keeps its permissions."""
        if mount.content is None:
            if not os.path.exists(mount.source or ""):
                raise CannotRun(
                    f"the file that is mounted at {mount.target} does not exist: {mount.source}",
                    help="create it, or correct the path",
                )
            return Path(mount.source or "")
        if mount not in self._paths:
            file = self._paths[mount] = self._scratch.new_path(mount.target)
            file.write_bytes(mount.content.encode("utf-8", "surrogateescape"))
            mode = _FILE_MODE if mount.mode is None else mount.mode
            try:
                os.chown(file, mount.uid or 0, mount.gid or 0)
            except PermissionError:
                # The intended owner reads it as one of the others.
                mode |= mode >> 6 & 0o5 | mode >> 3 & 0o5
            file.chmod(mode)
        return self._paths[mount]


def _target(path: str) -> str:
    return posixpath.normpath("/" + path.lstrip("/"))


def _tmpfs_options(mount: Mount) -> str:
    mode = None if mount.mode is None else f"{mount.mode:o}"
    values = {"size": mount.size, "mode": mode, "uid": mount.uid, "gid": mount.gid}
    options = [f"{name}={value}" for name, value in values.items() if value is not None]
    return ",".join(filter(None, [*options, mount.options, "ro" if mount.read_only else ""]))
