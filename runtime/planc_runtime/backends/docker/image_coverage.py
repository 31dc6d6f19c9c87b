"""Measurement of the code coverage of Python and Go programs in images.

An image gets this host's `coverage` package through a mount. The data names files by their paths in
the container, so each is matched with the identical file of the project when the scenario ends.
"""

from __future__ import annotations

import contextlib
import importlib.util
import os
import shutil
import sqlite3
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from pathlib import Path, PurePosixPath

from planc_runtime.backend_support.launch import node_coverage
from planc_runtime.backends.docker.container import ContainerSpec
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.backends.docker.host_image_builder import bind_mount
from planc_runtime.interfaces.node import Launch

_MOUNT = "/.planc-coverage"
_CODE = f"{_MOUNT}/startup:{_MOUNT}/packages"


@dataclass(frozen=True, slots=True)
class _Measured:
    folder: Path
    """The directory that one image of one node writes its data to."""
    roots: tuple[Path, ...]
    """The directories of this host from which the image's code may come."""


class ImageCoverage:
    """The coverage of the nodes of one world that have an image."""

    def __init__(self, engine: EngineClient, directory: Path) -> None:
        self._engine = engine
        self._directory = directory.absolute()
        self._folder = self._directory / "coverage"
        self._measured: dict[tuple[str, str], _Measured] = {}

    def prepare(self, spec: ContainerSpec, launch: Launch, env: Mapping[str, str]) -> ContainerSpec:
        """Return the settings of a container that is measured. `env` is its whole environment."""
        package = importlib.util.find_spec("coverage")
        if package is None or package.origin is None:
            return spec
        measured = self._measured.get((spec.name, spec.image)) or self._add(spec, launch)
        added = {
            "PLANC_COVERAGE": f"{_MOUNT}/data/{spec.name}.ini",
            "GOCOVERDIR": env.get("GOCOVERDIR", f"{_MOUNT}/go"),
            "PYTHONPATH": ":".join(filter(None, (_CODE, env.get("PYTHONPATH")))),
        }
        mounts = (
            bind_mount(node_coverage.STARTUP, target=f"{_MOUNT}/startup"),
            bind_mount(Path(package.origin).parent, target=f"{_MOUNT}/packages/coverage"),
            bind_mount(measured.folder, writable=True, target=f"{_MOUNT}/data"),
            bind_mount(self._folder / node_coverage.GO, writable=True, target=f"{_MOUNT}/go"),
        )
        return replace(spec, env={**spec.env, **added}, mounts=(*spec.mounts, *mounts))

    def _add(self, spec: ContainerSpec, launch: Launch) -> _Measured:
        node_coverage.measure({}, self._directory, spec.name)
        folder = self._folder / f".image-{len(self._measured)}"
        folder.mkdir(exist_ok=True)
        Path(shutil.copy(self._folder / f"{spec.name}.ini", folder)).chmod(0o644)
        for writable in (folder, self._folder / node_coverage.GO):
            writable.chmod(0o777)
        container = launch.container
        build = container.build if container else None
        binds = [m.source for m in container.mounts if m.kind == "bind"] if container else []
        sources = (build and build.context, *binds, *launch.path, launch.info.data)
        roots = tuple(Path(source) for source in sources if source and os.path.isabs(source))
        measured = self._measured[spec.name, spec.image] = _Measured(folder, roots)
        return measured

    def collect(self, containers: Mapping[tuple[str, str], str]) -> None:
        """Publish the data of containers that have exited, given by node and image.

        The files of an image that an upgrade has replaced cannot be compared, so its data is
        dropped.
        """
        for key, measured in self._measured.items():
            files = sorted(measured.folder.glob(".coverage.*")) if key in containers else []
            sources: dict[str, str | None] = {}
            for file in files:
                with contextlib.suppress(OSError, sqlite3.Error):
                    self._publish(file, containers[key], measured.roots, sources)
            shutil.rmtree(measured.folder, ignore_errors=True)

    def _publish(
        self, file: Path, container: str, roots: tuple[Path, ...], sources: dict[str, str | None]
    ) -> None:
        """Copy a data file with the project's paths, and without the files that have none."""
        partial = Path(shutil.copyfile(file, self._folder / f".partial{file.name}"))
        with contextlib.closing(sqlite3.connect(partial)) as database, database:
            for number, path in database.execute("select id, path from file").fetchall():
                if path not in sources:
                    sources[path] = self._source_of(container, path, roots)
                renamed = database.execute(
                    "update or ignore file set path = ?1 where id = ?2 and ?1 is not null",
                    (sources[path], number),
                )
                if not renamed.rowcount:
                    database.execute("delete from file where id = ?", (number,))
        partial.replace(self._folder / file.name)

    def _source_of(self, container: str, path: str, roots: tuple[Path, ...]) -> str | None:
        """Return the file of this host that has the content and the end of the path of a file."""
        candidates = list(_candidates(PurePosixPath(path), roots))
        content = self._engine.read_file(container, path) if candidates else None
        return next((str(file) for file in candidates if file.read_bytes() == content), None)


def _candidates(path: PurePosixPath, roots: tuple[Path, ...]) -> Iterator[Path]:
    """Yield the files below the roots that end like a path, the longest match first."""
    for start in range(1, len(path.parts)):
        for root in roots:
            with contextlib.suppress(OSError):
                if (file := root.joinpath(*path.parts[start:])).is_file():
                    yield file.resolve()
    yield from (root for root in roots if root.name == path.name and root.is_file())
