"""Builder of a node's container settings, such as image, command and mounts, from its launch
description.

A node whose service has no image runs from this host's own files, with the same programs at the
same paths. That is why a plan for `local` also works on `docker`. A node with an image runs the
plan's command unchanged, resolved on the image's PATH, and the image's entry point is ignored.
"""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any

from planc_runtime.backend_support.launch import command_line
from planc_runtime.backends.docker import host_image_builder
from planc_runtime.backends.docker.capabilities import FILES, NEED_INTERCEPTION
from planc_runtime.backends.docker.config import DockerConfig
from planc_runtime.backends.docker.container import ContainerSpec
from planc_runtime.backends.docker.ownership_labels import Labels
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.node import Launch, Placement

_ENTRY = ("python3", "-P", "-m", "planc_runtime.backend_support.launch.python_node_main")
_SHIM = (
    "import sys; sys.path.insert(0, sys.argv.pop(1));"
    "from planc_runtime.backends.docker.seccomp_shim import main; main()"
)
_STORES = "disks"
_BIN_DIRECTORIES = ("bin", "sbin", "shims")
_LIBRARIES = ("lib", "libexec")
_RESOLVER_FILES = {
    "/etc/nsswitch.conf": "nsswitch.conf",
    "/etc/gai.conf": "gai.conf",
    "/etc/resolv.conf": "resolv.conf",
}


class SpecBuilder:
    """A builder of the container settings for the nodes of one world."""

    def __init__(
        self, settings: Settings, options: DockerConfig, run_labels: Labels, image: str, names: Path
    ) -> None:
        self._settings = settings
        self._options = options
        self._run_labels = run_labels
        self._host_image = image
        self._names = names

    def make(self, launch: Launch, placement: Placement, holder: str) -> ContainerSpec:
        """Build the settings of a node's container. Raises CannotRun if there is nothing to run."""
        image = self._options.image_of(launch.service)
        watched = image is None and bool(self._settings.faults & NEED_INTERCEPTION)
        if image is None:
            argv = command_line.command(launch, placement)
            program = Path(argv[0])
            if watched:
                argv = [*self._interception_prefix(placement), *argv]
            env = command_line.environment(launch, self._settings.directory)
        else:
            argv, program = _command(launch, placement), None
            env = _environment(launch)
        return ContainerSpec(
            name=placement.name,
            image=image or self._host_image,
            argv=tuple(argv),
            env=env,
            folder=launch.cwd or placement.data,
            mounts=tuple(self._mounts(launch, placement, program)),
            labels=self._run_labels.of(placement.name),
            network=holder,
            watched=watched,
        )

    def store(self, node: str) -> Path:
        """Return the directory of a node's write journal."""
        return self._settings.directory.absolute() / _STORES / node

    def _interception_prefix(self, placement: Placement) -> list[str]:
        """Return the command prefix that intercepts a program's system calls; see
        `seccomp_shim`.
        """
        declared_faults = self._settings.faults
        store = str(self.store(placement.name)) if "lose_unsynced" in declared_faults else None
        if store is not None:
            # Create it here, so that the user can delete the files that the server writes as root.
            self.store(placement.name).mkdir(parents=True, exist_ok=True)
        files = {"data": str(placement.data), "store": store} if declared_faults & FILES else None
        start = ["-I", "-S", "-c", _SHIM, str(host_image_builder.PACKAGES)]
        return [sys.executable, *start, str(self._names), json.dumps(files)]

    def _mounts(self, launch: Launch, placement: Placement, program: Path | None) -> list[Any]:
        """Return a node's mounts. `program` is a program of this host, or None for an image."""
        uses_host_files = program is not None
        mounted_paths = [*launch.path, *([launch.cwd] if launch.cwd else [])]
        if program is not None:
            mounted_paths += [*_project(), *_program_directories(program), *launch.programs]
        elif launch.entry:
            mounted_paths += host_image_builder.IMPORT_PATH
        found = {
            str(path): host_image_builder.bind_mount(path)
            for path in mounted_paths
            if path.is_dir()
        }
        mounts = [*(host_image_builder.mounts() if uses_host_files else ()), *found.values()]
        mounts.append(host_image_builder.bind_mount(placement.data, writable=True))
        if launch.coverage and uses_host_files:
            coverage_dir = self._settings.directory.absolute() / "coverage"
            mounts.append(host_image_builder.bind_mount(coverage_dir, writable=True))
        mounts.append(host_image_builder.bind_mount(self._names))
        return [*_unique(mounts), *self._resolver_mounts(placement.name)]

    def _resolver_mounts(self, node: str) -> list[Any]:
        """Return the mounts that restrict a node's name lookups to the test network."""
        found = [host_image_builder.bind_mount(self._names / f"{node}.hosts", target="/etc/hosts")]
        for target, name in _RESOLVER_FILES.items():
            if (file := self._names / name).exists():
                found.append(host_image_builder.bind_mount(file, target=target))
        return found


def _project() -> list[Path]:
    """Return the working directory of the run, unless it is the root directory."""
    cwd = Path.cwd()
    return [] if cwd == Path(cwd.anchor) else [cwd]


def _program_directories(program: Path) -> list[Path]:
    """Return the installation directories of a program and its link target, unless already
    mounted.
    """
    folders = dict.fromkeys(map(_installation, (program.parent, program.resolve().parent)))
    return [folder for folder in folders if not host_image_builder.includes(folder)]


def _installation(folder: Path) -> Path:
    """Return the installation that contains a bin directory: a virtual environment or a prefix."""
    prefix = folder.parent
    is_installation = folder.name in _BIN_DIRECTORIES and any(
        (prefix / name).is_dir() for name in _LIBRARIES
    )
    return prefix if is_installation else folder


def _command(launch: Launch, placement: Placement) -> list[str]:
    if launch.argv:
        return list(launch.argv)
    if launch.entry:
        return [*_ENTRY, launch.entry]
    raise CannotRun(f"node {placement.name!r} has neither a command nor a Python entry")


def _environment(launch: Launch) -> dict[str, str]:
    """Return the variables to add to the image's environment. None are inherited from this host."""
    env = dict(launch.env)
    path = [str(folder) for folder in launch.path]
    if launch.entry:
        env["PLANC_NODE"] = launch.info.to_json()
        path += map(str, host_image_builder.IMPORT_PATH)
        env["PYTHONPATH"] = ":".join([*path, *filter(None, [env.get("PYTHONPATH")])])
        env.setdefault("PYTHONUNBUFFERED", "1")
    return env


def _unique(mounts: list[Any]) -> list[Any]:
    """Keep only the last mount for each target, so that a writable mount stays writable."""
    return list({mount["Target"]: mount for mount in mounts}.values())
