"""The view of a session in a runner container, whose files the engine knows under other paths.

The `docker` backend mounts its own files into the containers of nodes. In a runner, all of them
are in one volume, so a path only needs the volume's place on the engine's host as its prefix.
"""

import json
import os
import shutil
import sys
import tempfile
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass
from pathlib import Path, PurePosixPath
from typing import Any

BASE_VARIABLE = "PLANC_RUNNER_BASE"
VARIABLE = "PLANC_RUNNER_CONTEXT"
"""Set in the runner containers that have the engine's socket."""
RUNNER_LABEL, OWNED_LABEL = "planc.runner", "planc.of-runner"
"""The labels of a runner and of what it has created. The value of both is the runner's name."""
SOCKET = "/var/run/docker.sock"
"""The engine's socket in the runner."""
MIRROR = "host"
"""The folder of the volume that has the command's files, at their absolute paths."""
KERNEL_TREES = ("/proc", "/sys", "/dev")
"""These cannot be copied, so they are mounted read-only from the engine's host."""


@dataclass(frozen=True)
class RunnerContext:
    name: str
    image: str
    work: str
    """The volume's path in the runner."""
    volume: str
    """The volume's path on the engine's host."""
    socket: str
    """The socket's path on the engine's host."""

    def encode(self) -> str:
        return json.dumps(asdict(self))

    def for_engine(self, settings: Mapping[str, Any]) -> dict[str, Any]:
        """Return the settings of a container with the engine's paths and the runner's label."""
        host = settings.get("HostConfig") or {}
        mounts = [self._mount(each) for each in host.get("Mounts") or ()]
        return {**self._labelled(settings), "HostConfig": {**host, "Mounts": mounts}}

    def _labelled(self, settings: Mapping[str, Any]) -> dict[str, Any]:
        return {**settings, "Labels": {**(settings.get("Labels") or {}), OWNED_LABEL: self.name}}

    def _mount(self, mount: Mapping[str, Any]) -> Mapping[str, Any]:
        if mount["Type"] == "bind":
            return {**mount, "Source": self._on_engine(mount["Source"])}
        volume = mount.get("VolumeOptions") or {}
        if (driver := volume.get("DriverConfig")) is None:
            return mount
        options = {
            name: value.replace(f"{self.work}/", f"{self.volume}/")
            for name, value in driver["Options"].items()
        }
        volume = self._labelled(volume) | {"DriverConfig": {**driver, "Options": options}}
        return {**mount, "VolumeOptions": volume}

    def _on_engine(self, source: str) -> str:
        path = Path(source).resolve()
        if path == Path(SOCKET).resolve():
            return self.socket
        if not path.is_relative_to(self.work):
            if any(map(path.is_relative_to, KERNEL_TREES)) or not path.exists():
                return source
            path = self._copy_from_image(path)
        return str(PurePosixPath(self.volume, path.relative_to(self.work)))

    def _copy_from_image(self, path: Path) -> Path:
        """Copy a part of the runner's image into the volume, once for all sessions."""
        copies = Path(self.work, "image")
        copy = copies / str(path).replace("/", "%")
        if not copy.exists():
            copies.mkdir(exist_ok=True)
            with tempfile.TemporaryDirectory(dir=copies) as scratch:
                if path.is_dir():
                    shutil.copytree(path, Path(scratch, "new"), symlinks=True)
                else:
                    shutil.copy(path, Path(scratch, "new"))
                with suppress(OSError):  # Another session was faster.
                    Path(scratch, "new").rename(copy)
        return copy


def base_image() -> str:
    """Return the image with this Python version from which a runner's image is built."""
    major, minor = sys.version_info[:2]
    return os.environ.get(BASE_VARIABLE) or f"python:{major}.{minor}-slim"


def current() -> RunnerContext | None:
    """Return the context of this process, or None if it does not run in a runner."""
    text = os.environ.get(VARIABLE)
    return RunnerContext(**json.loads(text)) if text else None


def sent_file(path: Path) -> Path:
    """Return the copy of a path of the command's host, where the runner has its own file too."""
    if (context := current()) is not None and path.is_absolute():
        copy = Path(context.work, MIRROR, *path.parts[1:])
        return copy if os.path.lexists(copy) else path
    return path
