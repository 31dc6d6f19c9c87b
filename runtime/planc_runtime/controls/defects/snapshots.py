"""Copies of the nodes' data directories, from which `lost-data` restarts them.

An empty directory would not do: a database needs the files that its setup command and the steps of
`after ready` have created.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from planc_runtime.backend_support.file_damage import matching
from planc_runtime.backend_support.launch.config_files import write_files
from planc_runtime.controls.run import ControlledNode, Run
from planc_runtime.errors import NotSupported
from planc_runtime.faults.file_damage import delete
from planc_runtime.interfaces.backend import DamagesFiles


class Snapshots:
    def __init__(self, run: Run) -> None:
        self._run = run
        self._folder = run.folder / "snapshots"

    def take(self, nodes: Sequence[ControlledNode]) -> None:
        """Copy the files of nodes that have just become ready. Raises OSError."""
        for node in nodes:
            _copy_files(node.placement.data, self._folder / node.machine)

    async def restore(self) -> None:
        """Replace the files of all nodes, which must be down. Raises OSError and NotSupported."""
        world = self._run.world
        if not isinstance(world, DamagesFiles):
            raise NotSupported(world.name, "delete the files of nodes")
        for node in self._run.patients():
            if node.starts and node.launch is not None:
                # The backend deletes them, so that a simulated disk forgets them as well.
                await world.damage_files(node.machine, "*", delete, self._run.rng("snapshots"))
                write_files(node.launch, node.placement)
                _copy_files(self._folder / node.machine, node.placement.data)

    def discard(self) -> None:
        shutil.rmtree(self._folder, ignore_errors=True)


def _copy_files(source: Path, target: Path) -> None:
    for name in matching(source, "*"):
        (target / name).parent.mkdir(parents=True, exist_ok=True)
        (target / name).unlink(missing_ok=True)
        # A running node may remove a temporary file at any time.
        with suppress(FileNotFoundError):
            shutil.copy2(source / name, target / name)
            if os.geteuid() == 0:
                # Under root, a service may run as a user of its own.
                owner = (source / name).stat()
                os.chown(target / name, owner.st_uid, owner.st_gid)
