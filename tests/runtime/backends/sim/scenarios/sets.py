"""Scenario whose nodes iterate over sets of strings and objects, and log the order."""

import asyncio
import sys
from pathlib import Path

from planc_runtime.backends.sim import SimBackend
from planc_runtime.backends.sim.cluster_environment import SimWorld
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.node import Launch, NodeInfo

PROGRAMS = Path(__file__).parent / "programs"


async def scenario(world: SimWorld) -> None:
    place = world.place("n1", {})
    info = NodeInfo("n1", place.address, place.ports, place.data, "sets", 1, ())
    await world.node(place).start(Launch(info, entry="set_node:main", path=(PROGRAMS,)))
    await asyncio.sleep(10)
    print(place.log.read_text())


if __name__ == "__main__":
    SimBackend().execute(Settings(int(sys.argv[2]), Path(sys.argv[1])), scenario)
