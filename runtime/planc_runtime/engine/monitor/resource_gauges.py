"""Periodic sampler of each node's memory usage and open file count."""

import asyncio
import contextlib
from collections.abc import Mapping, Sequence
from typing import Any

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.errors import NotSupported, PlancError
from planc_runtime.interfaces.backend import HasProbes, World
from planc_vocabulary.measures import MEASURES
from planc_vocabulary.scenario_runs import Run

PERIOD = 0.5
"""Seconds between two readings of a node."""
REQUIRED_BY = frozenset(row.identifier for row in MEASURES.values() if row.gauge)


class ResourceGauges:
    """Sampler of every running node, active only if the scenario uses these measures."""

    def __init__(self, config: ScenarioConfig, topology: Topology, context: EvalContext) -> None:
        self._config = config
        self._topology = topology
        self._context = context
        self._task: asyncio.Task[None] | None = None
        self._readings: dict[str, list[tuple[float, dict[str, Any]]]] = {}

    def begin(self) -> None:
        if self._config.run is Run.STRESS:
            return
        if not REQUIRED_BY.isdisjoint(self._config.declaration.requirements.words):
            self._task = asyncio.create_task(self._watch(), name="gauges")

    async def close(self) -> None:
        if self._task is not None:
            self._task.cancel()
            await asyncio.gather(self._task, return_exceptions=True)

    def readings(
        self, nodes: Sequence[ClusterNode], what: str
    ) -> Mapping[str, Sequence[tuple[float, float]]]:
        """Return the (time, value) readings of "memory" or "files" for each of some nodes.

        The lists are empty if the backend cannot measure the resource.
        """
        return {
            node.display_name: [
                (at, float(found[what])) for at, found in self._of(node.machine) if what in found
            ]
            for node in nodes
        }

    def _of(self, machine: str) -> Sequence[tuple[float, dict[str, Any]]]:
        return self._readings.get(machine, ())

    async def _watch(self) -> None:
        while True:
            for node in self._topology.nodes():
                if node.running:
                    with contextlib.suppress(PlancError):
                        found = await resource_usage(node, self._topology.world)
                        reading = (self._context.now(), found)
                        self._readings.setdefault(node.machine, []).append(reading)
            await asyncio.sleep(PERIOD)


async def resource_usage(node: ClusterNode, world: World) -> dict[str, Any]:
    """Return a node's resource usage. Raises NotSupported if the backend cannot measure it."""
    if not isinstance(world, HasProbes):
        raise NotSupported(world.name, "measure memory and open files of nodes")
    return await world.probe(node.machine)
