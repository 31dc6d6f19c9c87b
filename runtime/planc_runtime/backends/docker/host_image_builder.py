"""Builder of a minimal container image that runs the host's own programs through read-only mounts.

Its containers see the same programs, Python and packages at the same paths as a `local` node, all
read-only. The image contains only the mount points, and is imported into the engine on first use.
In a runner container, the runner's own image has those files, and takes its place.
"""

import functools
import hashlib
import io
import os
import stat
import sys
import tarfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

lazy from docker.errors import ImageNotFound
lazy from docker.types import Mount

import planc_vocabulary
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.container_engine import runner_context

REPOSITORY = "planc/this-machine"
PACKAGES = Path(__file__).resolve().parents[3]
"""The directory that contains the package planc_runtime."""
IMPORT_PATH = tuple(dict.fromkeys((PACKAGES, Path(planc_vocabulary.__file__).resolve().parents[1])))
"""The directories that planc's code needs in a container. In a checkout, there are two."""

_PROGRAMS = ("/usr", "/bin", "/lib", "/lib32", "/lib64", "/libx32", "/opt")
_SETTINGS = (
    "alternatives", "group", "ld.so.cache", "ld.so.conf", "ld.so.conf.d", "localtime",
    "mime.types", "passwd", "protocols", "services", "ssl",
)  # fmt: skip
"""The files in /etc that programs need. None of them is secret or names another host."""
# The engine mounts its init process on /sbin/docker-init, so /sbin cannot be a link into /usr.
_EMPTY = {
    **dict.fromkeys(("dev", "etc", "run", "sbin", "var"), 0o755),
    **dict.fromkeys(("proc", "sys"), 0o555),
    **dict.fromkeys(("tmp", "var/tmp"), 0o1777),
}


def bind_mount(source: str | Path, *, writable: bool = False, target: str | None = None) -> Mount:
    """Return a bind mount of a host path, at the same path unless `target` is given."""
    return Mount(target or str(source), str(source), type="bind", read_only=not writable)


def mounts() -> list[Mount]:
    """Return the mounts that make up the root file system."""
    return [] if runner_context.current() else [bind_mount(source) for source in sources()]


def includes(folder: Path) -> bool:
    """Return whether the root file system already includes a directory of this host."""
    return any(folder.is_relative_to(source) for source in sources())


def ensure_image(engine: EngineClient) -> str:
    """Import the image into the engine if it is missing, and return its name."""
    name = image_name()
    try:
        engine.client.images.get(name)
    except ImageNotFound:
        api: Any = engine.client.api
        # Podman ignores the parameter `tag`.
        api.import_image_from_data(_archive(), repository=name)
    return name


def image_name() -> str:
    if (runner := runner_context.current()) is not None:
        return runner.image
    return f"{REPOSITORY}:{hashlib.sha256(_archive()).hexdigest()[:12]}"


def root_container(labels: Mapping[str, str], *more: Mapping[str, Any]) -> dict[str, Any]:
    """Return the settings of a container without a network, in which programs run as root."""
    return {
        "Image": image_name(),
        "Labels": dict(labels),
        "NetworkDisabled": True,
        "HostConfig": {"Mounts": [*mounts(), *more], "NetworkMode": "none"},
    }


@functools.cache
def sources() -> tuple[str, ...]:
    """Return the paths of this host that the root file system includes."""
    programs = [path for path in _PROGRAMS if os.path.isdir(path) and not os.path.islink(path)]
    settings = [f"/etc/{name}" for name in _SETTINGS if os.path.exists(f"/etc/{name}")]
    python = [sys.prefix, sys.base_prefix, *map(str, IMPORT_PATH)]
    return tuple(dict.fromkeys([*programs, *settings, *_outermost(python, programs)]))


def _outermost(folders: list[str], enclosing: list[str]) -> list[str]:
    """Return the directories that are not inside another mounted directory."""
    found: list[str] = []
    for folder in sorted(folders):
        if not any(Path(folder).is_relative_to(outer) for outer in (*enclosing, *found)):
            found.append(folder)
    return found


def _archive() -> bytes:
    """Return the image as a tar file, which is identical on all hosts with the same layout."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, mode in sorted(_EMPTY.items()):
            entry = tarfile.TarInfo(name)
            entry.type, entry.mode = tarfile.DIRTYPE, mode
            archive.addfile(entry)
        for path in _PROGRAMS:
            if os.path.islink(path):
                link = tarfile.TarInfo(path.strip("/"))
                link.type, link.linkname = tarfile.SYMTYPE, os.readlink(path)
                link.mode = stat.S_IRWXU | stat.S_IRWXG | stat.S_IRWXO
                archive.addfile(link)
    return buffer.getvalue()
