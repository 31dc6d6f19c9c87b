"""Measurement of the code coverage of one node's containers.

An image gets its node's folder and this host's `coverage` package through mounts. Its data names
files by their paths in the container, so the files that are needed to read it are copied out before
the container is removed.
"""

import os
import shutil
import signal
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path, PurePosixPath

from planc_runtime.backend_support.launch import node_coverage
from planc_runtime.backends.docker.container import Container, ContainerSpec
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.backends.docker.host_image_builder import bind_mount
from planc_runtime.backends.docker.launcher_server import tree_root
from planc_runtime.backends.docker.node_disk import FileAccess, give_files
from planc_runtime.code_coverage.node_folder import NodeFolder, image_copy
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.node import Launch
from planc_runtime.linux.coverage_snapshot.node_recorder import NodeRecorder
from planc_runtime.linux.coverage_snapshot.snapshot import save_processes, saves_at_exit
lazy from planc_runtime.code_coverage.conversion import needed_files

_MOUNT = PurePosixPath("/.planc-coverage")
_DATA, _STARTUP = _MOUNT / "data", _MOUNT / "startup"


class ContainerCoverage:
    """The coverage of one node. Its methods do nothing unless its launch asks for coverage."""

    def __init__(self, engine: EngineClient, access: FileAccess, directory: Path) -> None:
        self._engine = engine
        self._access = access
        self._directory = directory
        self._recorders: dict[str, NodeRecorder] = {}
        """An upgrade changes the image, and each image has a folder of its own."""
        self._current: NodeRecorder | None = None

    @property
    def is_measured(self) -> bool:
        return self._current is not None

    def on_host_files(self, spec: ContainerSpec, launch: Launch) -> None:
        """Prepare the start of a container that sees this host's files, as a process would."""
        self._use(spec, launch, launch.env).starting(spec.argv[0])

    def on_image(
        self, spec: ContainerSpec, launch: Launch, env: Mapping[str, str]
    ) -> ContainerSpec:
        """Return the settings of a container that is measured. `env` is its whole environment."""
        recorder = self._use(spec, launch, env)
        recorder.journal.has_image = True
        added = node_coverage.prepare(
            recorder.folder, _DATA, _DATA / ".coverage", env, recorder.journal.redirected
        )
        added["PYTHONPATH"] = ":".join(filter(None, (str(_STARTUP), env.get("PYTHONPATH"))))
        (recorder.folder / node_coverage.PACKAGES / "coverage").mkdir(exist_ok=True)
        package = _DATA / node_coverage.PACKAGES / "coverage"
        mounts = (
            bind_mount(node_coverage.STARTUP, target=str(_STARTUP)),
            bind_mount(recorder.folder, writable=True, target=str(_DATA)),
            bind_mount(node_coverage.coverage_package(), target=str(package)),
        )
        recorder.starting(spec.argv[0])
        return replace(spec, env={**spec.env, **added}, mounts=(*spec.mounts, *mounts))

    def _use(self, spec: ContainerSpec, launch: Launch, own: Mapping[str, str]) -> NodeRecorder:
        if spec.image not in self._recorders:
            name = f"{spec.name}@{len(self._recorders) + 1}" if self._recorders else spec.name
            folder = node_coverage.folder_of(self._directory, name)
            self._recorders[spec.image] = NodeRecorder(
                folder, node_coverage.new_journal(launch, spec.argv, own)
            )
        self._current = self._recorders[spec.image]
        return self._current

    async def saves_at_exit(self, pid: int) -> bool:
        """Return whether a running container may need to exit to save its data."""
        if self._current is not None:
            with suppress(CannotRun, OSError):
                return await self._access.in_thread(saves_at_exit, tree_root(pid))
        return self.is_measured

    async def save(self, pid: int, signal_name: str, *, is_paused: bool) -> None:
        """Save the data of a running container before it gets a signal that ends it."""
        if self._current is not None:
            folder, number = self._current.folder.resolve(), int(signal.Signals[signal_name])
            with suppress(CannotRun, OSError):
                call = (save_processes, tree_root(pid), folder, number, is_paused)
                self._current.saved(await self._access.in_thread(*call), number)

    def ended(self, status: int) -> None:
        if self._current is not None:
            self._current.ended(status)

    async def collect(self, container: Container) -> None:
        """Take what is needed from a container that has exited and is about to be removed."""
        recorder = self._recorders.get(container.spec.image)
        if recorder is None:
            return
        with suppress(CannotRun, OSError):
            folder = recorder.folder.resolve()
            await self._access.in_thread(give_files, folder, os.getuid(), os.getgid())
        if recorder.journal.has_image:
            node = NodeFolder(recorder.folder, recorder.journal)
            await self._engine.request(self._copy_needed_files, container.id, node)

    def _copy_needed_files(self, container: str, node: NodeFolder) -> None:
        with suppress(OSError, ValueError, KeyError):
            for name in needed_files(node):
                for path, content in self._engine.read_files(container, name):
                    copy = image_copy(node.path, path)
                    copy.parent.mkdir(parents=True, exist_ok=True)
                    with copy.open("wb") as file:
                        shutil.copyfileobj(content, file)
