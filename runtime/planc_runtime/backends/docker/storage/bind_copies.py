"""Private substitutes for the host paths that containers may write to.

A small tree is copied. A large one gets an overlay, whose upper layer takes the writes, and is
copied only for disk faults or where the kernel refuses that.
 All nodes of a world share the substitute of a path, so
one service sees what another writes, even through a mount of a parent or a subdirectory.
"""

import asyncio
import os
import re
import stat
import sys
from collections.abc import Collection, Iterable
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import Any

lazy from docker.errors import DockerException

from planc_runtime.backend_support.tenancy import require_host
from planc_runtime.backends.docker import host_image_builder
from planc_runtime.backends.docker.engine_client import EngineClient, explain
from planc_runtime.backends.docker.ownership_labels import Labels
from planc_runtime.backends.docker.storage import tree_copy
from planc_runtime.backends.docker.storage.scratch import Scratch
from planc_runtime.container_engine.runner_context import KERNEL_TREES, sent_file
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.container import Mount
from planc_runtime.linux.host_faults import interception_needs
from planc_vocabulary.faults import DAMAGING

MAX_COPIED_FILES = 2000
MAX_COPIED_BYTES = 128 << 20
_DISK_FAULTS = interception_needs.FILES | DAMAGING
"""These act on the files of this host, where an overlay is not mounted."""


@dataclass(frozen=True, slots=True)
class Resolved:
    """A mount for the engine, without its target."""

    mount: dict[str, Any]
    private: Path | None = None
    """The substitute, if it is a plain file or directory."""


class BindCopies:
    def __init__(
        self, engine: EngineClient, scratch: Scratch, run_labels: Labels, faults: frozenset[str]
    ) -> None:
        self._engine = engine
        self._scratch = scratch
        self._run_labels = run_labels
        self._may_overlay = not faults & _DISK_FAULTS
        self._substitutes: dict[Path, Resolved] = {}
        self._lock = asyncio.Lock()
        self.outputs: Collection[Path] = ()
        """The directories that planc writes, which are not copied."""

    async def add(self, mounts: Iterable[Mount]) -> None:
        """Create the substitutes that some bind mounts need. Raises CannotRun."""
        by_source = [(_source(mount), mount) for mount in mounts]
        async with self._lock:
            for source, mount in sorted(by_source, key=lambda pair: pair[0].parts):
                try:
                    await self._engine.request(self._add, source, mount)
                except OSError as error:
                    raise CannotRun(
                        f"cannot copy {source} for the mount at {mount.target}: {error}",
                        help="planc copies what a container may write to; mount it read-only",
                    ) from None

    def resolve(self, mount: Mount) -> dict[str, Resolved]:
        """Return the mounts that show a host path, by target: its own and those nested in it."""
        source = _source(mount)
        own = self._substitute(source)
        if own is None:
            if _is_channel(source) and not source.is_char_device():
                require_host(f"scenarios would share {source}, which a container mounts")
            found = {mount.target: Resolved(_bind(source) | {"ReadOnly": not _is_channel(source)})}
        else:
            found = {mount.target: own}
        for inner, substitute in self._substitutes.items():
            # A read-only tree has no mount point for a path that does not exist.
            if source in inner.parents and (own is not None or os.path.exists(inner)):
                found[str(PurePosixPath(mount.target, inner.relative_to(source)))] = substitute
        return found

    def _substitute(self, source: Path) -> Resolved | None:
        root = self._root_of(source)
        if root is None or root == source:
            return None if root is None else self._substitutes[root]
        copy = self._substitutes[root].private
        assert copy is not None
        inner = copy / source.relative_to(root)
        return Resolved(_bind(inner), inner)

    def _root_of(self, source: Path) -> Path | None:
        return next((path for path in (source, *source.parents) if path in self._substitutes), None)

    def _add(self, source: Path, mount: Mount) -> None:
        exists, root = _exists(source), self._root_of(source)
        if not exists and not mount.create_source:
            raise CannotRun(
                f"the source of the mount at {mount.target} does not exist: {source}",
                help="create it, or correct the path",
            )
        if root == source:
            return
        if root is not None and (copy := self._substitutes[root].private) is not None:
            inner = copy / source.relative_to(root)
            # A node may already have put a link there, which would lead to the user's files.
            if os.path.exists(inner) and inner.resolve() == inner:
                return
        if not exists:
            folder = self._scratch.new_folder(source.name)
            self._substitutes[source] = Resolved(_bind(folder), folder)
        elif root is not None or not (mount.read_only or _is_channel(source) or _is_kernel(source)):
            self._substitutes[source] = self._make(source)

    def _make(self, source: Path) -> Resolved:
        if _is_channel(source):
            return Resolved(_bind(source))
        if source == Path(source.anchor):
            raise OSError("it is the whole file system")
        skipped = [str(path) for path in (*self.outputs, self._scratch.root)]
        if self._may_overlay and _is_large(source, skipped) and (overlay := self._overlay(source)):
            return overlay
        copy = self._scratch.new_path(source.name)
        try:
            tree_copy.copy(str(source), str(copy), skipped)
        except PermissionError:
            copy = self._scratch.new_path(source.name)
            script = [sys.executable, "-I", "-S", tree_copy.__file__]
            below = [_below("/source", path, source) for path in skipped]
            self._run_as_root(
                [*script, "/source", f"/copies/{copy.name}", *filter(None, below)],
                _bind(source) | {"Target": "/source", "ReadOnly": True},
                _bind(self._scratch.root) | {"Target": "/copies"},
            )
        return Resolved(_bind(copy), copy)

    def _overlay(self, source: Path) -> Resolved | None:
        """Return an overlay of a directory, or None if it would not work."""
        # An overlay does not show the file systems that are mounted inside its lower layer.
        if re.search(r"[,:\\]", f"{source}{self._scratch.root}") or _has_submounts(source):
            return None
        layers = self._scratch.new_folder(source.name)
        upper, work, status = layers / "upper", layers / "work", source.stat()
        options = {
            "type": "overlay",
            "device": "overlay",
            "o": f"lowerdir={source},upperdir={upper},workdir={work}",
        }
        volume = self._scratch.volume(layers, options, nocopy=True)
        upper.mkdir()
        work.mkdir()
        upper.chmod(stat.S_IMODE(status.st_mode))
        try:
            owner = f"{status.st_uid}:{status.st_gid}"
            self._run_as_root(["chown", owner, "/overlay"], volume | {"Target": "/overlay"})
        except OSError:
            return None
        return Resolved(volume)

    def _run_as_root(self, command: list[str], *mounts: dict[str, Any]) -> None:
        """Run a program of this host in a container. Raises OSError if it fails."""
        api = self._engine.client.api
        labels = self._run_labels.of("copy of a mount")
        settings = {**host_image_builder.root_container(labels, *mounts), "Cmd": command}
        try:
            container = api.create_container_from_config(settings)["Id"]
            api.start(container)
            if api.wait(container)["StatusCode"]:
                raise OSError(api.logs(container, tail=1).decode(errors="replace").strip())
        except DockerException as error:
            raise OSError(explain(error)) from None


def _source(mount: Mount) -> Path:
    return sent_file(Path(mount.source or "")).resolve()


def _bind(source: Path) -> dict[str, Any]:
    return {"Type": "bind", "Source": str(source)}


def _below(base: str, path: str, source: Path) -> str | None:
    return str(base / Path(path).relative_to(source)) if source in Path(path).parents else None


def _exists(path: Path) -> bool:
    try:
        path.stat()
    except PermissionError:
        return True
    except OSError:
        return False
    return True


def _is_channel(path: Path) -> bool:
    """Return whether a path is a socket, a pipe or a device, which has no content to copy."""
    return os.path.exists(path) and not os.path.isdir(path) and not os.path.isfile(path)


def _is_kernel(path: Path) -> bool:
    return any(path.is_relative_to(tree) for tree in KERNEL_TREES)


def _is_large(source: Path, skipped: Collection[str]) -> bool:
    count = size = 0
    for folder, folders, files in os.walk(source):
        folders[:] = [name for name in folders if os.path.join(folder, name) not in skipped]
        count += len(folders) + len(files)
        if count <= MAX_COPIED_FILES:
            paths = (os.path.join(folder, name) for name in files)
            size += sum(os.lstat(path).st_size for path in paths if os.path.isfile(path))
        if count > MAX_COPIED_FILES or size > MAX_COPIED_BYTES:
            return True
    return False


def _has_submounts(source: Path) -> bool:
    lines = Path("/proc/self/mounts").read_text(errors="surrogateescape").splitlines()
    points = (Path(line.split()[1].replace("\\040", " ")) for line in lines)
    return any(source in point.parents for point in points)
