"""Periodic readings of the nodes' memory and open files."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.state.cluster_view import probe
from planc_runtime.errors import PlancError
from planc_runtime.faults.targets import resolve_nodes
from planc_runtime.plan.expr import Expr
from planc_runtime.plan.scenario_requirements import requirements_of

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

PERIOD = 0.5
"""Seconds between two readings of a node."""
REQUIRED_BY = frozenset({"memory_growth", "open_files_of", "open_files_growth"})


class ResourceGauges:
    """Sampler of every running node, active only if the scenario uses these measures."""

    def __init__(self, stage: Stage) -> None:
        self._stage = stage
        self._task: asyncio.Task[None] | None = None
        self._readings: dict[str, list[tuple[float, dict[str, Any]]]] = {}

    def begin(self) -> None:
        if not REQUIRED_BY.isdisjoint(requirements_of(self._stage.declaration.body).words):
            self._task = asyncio.create_task(self._watch(), name="gauges")

    async def close(self) -> None:
        if self._task is not None:
            self._task.cancel()
            await asyncio.gather(self._task, return_exceptions=True)

    def readings(self, target: Expr, what: str) -> Mapping[str, Sequence[tuple[float, float]]]:
        """Return the (time, value) readings of "memory" or "files" for each node of a target.

        The lists are empty if the backend cannot measure the resource.
        """
        nodes = resolve_nodes(target, self._stage, self._stage.rng("gauges"))
        return {
            node.name: [
                (at, float(found[what])) for at, found in self._of(node.machine) if what in found
            ]
            for node in nodes
        }

    def _of(self, machine: str) -> Sequence[tuple[float, dict[str, Any]]]:
        return self._readings.get(machine, ())

    async def _watch(self) -> None:
        while True:
            for node in self._stage.patients():
                if node.running:
                    with contextlib.suppress(PlancError):
                        found = await probe(self._stage, node)
                        reading = (self._stage.world.now(), found)
                        self._readings.setdefault(node.machine, []).append(reading)
            await asyncio.sleep(PERIOD)
