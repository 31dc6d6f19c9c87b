"""A test process to kill. With the arguments FOLDER and SEED, it prints its process ids."""

import asyncio
import json
import random
import sys
from pathlib import Path
from typing import Any

from tests.acceptance.soak.cycles import cluster

from planc_runtime.backends.local.backend import LocalBackend
from planc_runtime.interfaces.backend import Settings


async def main(world: Any) -> None:
    node_supervisors = await cluster(world, random.Random(sys.argv[2]))
    supervisor = world._supervisor
    node = world._nodes["plain"].incarnation.started.result().pid
    who = {
        "reaper": supervisor.reaper_pid,
        "supervisor": supervisor.supervisor_pid,
        "node-supervisor": node_supervisors[2],
    }
    print(json.dumps({**who, "node": node}), flush=True)
    await asyncio.Event().wait()


if __name__ == "__main__":
    LocalBackend().execute(
        Settings(1, Path(sys.argv[1]), faults=frozenset({"fill_disk", "lose_unsynced"})), main
    )
