"""Backup and restore of the nodes' data directories, with which the `lost-data` defect discards
writes.

An empty directory would not do: a database needs the files that its setup command and the steps of
`after ready` have created.
"""

import shutil
from collections.abc import Sequence

from planc_runtime.engine.control_hooks import ControlledNode
from planc_runtime.errors import NotSupported
from planc_runtime.faults.file_damage import delete
from planc_runtime.interfaces.backend import DamagesFiles
from planc_runtime.mutate.run_interface import Run


class Snapshots:
    def __init__(self, run: Run) -> None:
        self._run = run
        self._folder = run.folder / "snapshots"

    def take(self, nodes: Sequence[ControlledNode]) -> None:
        """Copy the files of nodes that have just become ready. Raises OSError."""
        for node in nodes:
            node.files.download(self._folder / node.machine)

    async def restore(self) -> None:
        """Replace the files of all nodes, which must be down. Raises OSError and NotSupported."""
        world = self._run.world
        if not isinstance(world, DamagesFiles):
            raise NotSupported(world.name, "delete the files of nodes")
        for node in self._run.nodes():
            if node.starts and node.launch is not None:
                # The backend deletes them, so that a simulated disk forgets them as well.
                await world.damage_files(node.machine, "*", delete, self._run.rng("snapshots"))
                for name, text in node.launch.files.items():
                    node.files.write(name, text, node.launch.modes.get(name))
                node.files.upload(self._folder / node.machine)

    def discard(self) -> None:
        shutil.rmtree(self._folder, ignore_errors=True)
