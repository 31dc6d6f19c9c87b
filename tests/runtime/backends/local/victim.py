"""A test process that tests kill, whose three nodes would never exit on their own.

`python victim.py FOLDER` prints one line of JSON when all nodes run, and then waits forever.
"""

import asyncio
import json
import os
import sys
from pathlib import Path
from typing import Any

from planc_runtime.backends.local.backend import LocalBackend
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.node import Launch, NodeInfo
from planc_runtime.linux.detection import network_mode

SLEEP = "; print('up', flush=True); time.sleep(1000)"
PLAIN = "import signal, time; signal.signal(signal.SIGTERM, signal.SIG_IGN)" + SLEEP
FAMILY = "import os, time; os.fork(); os.fork()" + SLEEP
DAEMON = (
    "import os, time; os.fork() and os._exit(0); os.setsid(); os.fork() and os._exit(0)" + SLEEP
)
NODES = {"plain": (PLAIN, 1), "family": (FAMILY, 4), "daemon": (DAEMON, 1)}
"""The program of each node, and the number of its processes that report that they are up."""


async def up(log: Path, count: int) -> None:
    while log.read_text().count("up") < count:  # noqa: ASYNC110, ASYNC240
        await asyncio.sleep(0.01)


async def main(world: Any) -> None:
    node_supervisors = []
    for name, (source, processes) in NODES.items():
        place = world.place(name, {"port": 2379})
        info = NodeInfo(name, place.address, place.ports, place.data, "c", 1, ())
        node = world.node(place)
        await node.start(Launch(info, argv=(sys.executable, "-c", source)))
        await up(place.log, processes)
        node_supervisors.append(node.incarnation.started.result().node_supervisor)
    await world.pause("family")
    report = {
        "test": os.getpid(),
        "rung": network_mode.select().name,
        "reaper": world._supervisor.reaper_pid,
        "supervisor": world._supervisor.supervisor_pid,
        "plain node supervisor": node_supervisors[0],
        "node supervisor": node_supervisors[2],
        "prefix": getattr(world._network, "prefix", None),
    }
    print(json.dumps(report), flush=True)
    await asyncio.Event().wait()


if __name__ == "__main__":
    LocalBackend().execute(Settings(1, Path(sys.argv[1])), main)
