"""A test process that tests kill, whose containers would never exit on their own.

`python victim.py FOLDER IMAGE BOUND` prints one line of JSON when all nodes run, and then waits
forever.
"""

import asyncio
import json
import os
import sys
from pathlib import Path
from typing import Any

from planc_runtime.backends.docker.backend import DockerBackend
from planc_runtime.backends.docker.config import DockerConfig
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.container import Container, Mount
from planc_runtime.interfaces.node import Launch, NodeInfo

NODES = ("plain", "paused")
PLAIN = "import signal, time; signal.signal(signal.SIGTERM, signal.SIG_IGN); time.sleep(1000)"
WRITER = (
    "for d in /data /named /bound $0; do mkdir -m 700 $d/own; touch $d/own/file; done;"
    "touch $0/written; exec sleep 1000"
)
"""It leaves files of root in every kind of volume."""


async def main(world: Any) -> None:
    for name in NODES:
        place = world.place(name, {"port": 2379})
        info = NodeInfo(name, place.address, place.ports, place.data, "c", 1, ())
        launch = Launch(info, argv=(sys.executable, "-c", PLAIN))
        if name == "plain":
            mounts = (Mount("volume", "/named", "named"), Mount("bind", "/bound", sys.argv[3]))
            command = ("sh", "-c", WRITER, str(place.data))
            launch = Launch(
                info, container=Container(sys.argv[2], None, entrypoint=command, mounts=mounts)
            )
        await world.node(place).start(launch)
    while not os.path.exists(os.path.join(sys.argv[1], "data/plain/written")):  # noqa: ASYNC110, ASYNC240
        await asyncio.sleep(0.01)
    await world.pause("paused")
    report = {"test": os.getpid(), "reaper": world._reaper.pid, "run": world._run_labels.run}
    report["scratch"] = world._run_labels.scratch
    print(json.dumps(report), flush=True)
    await asyncio.Event().wait()


if __name__ == "__main__":
    DockerBackend(DockerConfig()).execute(Settings(1, Path(sys.argv[1])), main)
