"""Launcher of the container cleanup process, and removal of containers that earlier runs left
behind.

If a reaper is killed together with its test process, the containers remain until the next world
starts. That world removes all containers whose owner has exited.
"""

from __future__ import annotations

import contextlib
import subprocess
import sys
from pathlib import Path

from planc_runtime.backends.docker import ownership_labels
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.backends.docker.ownership_labels import Labels
from planc_runtime.backends.docker.reaper_main import ORDERLY
from planc_runtime.errors import CannotRun

_SCRIPT = Path(__file__).with_name("reaper_main.py")
_TIMEOUT = 30.0


class Reaper:
    """A handle to the reaper process, which must be started before the first container."""

    def __init__(self, engine: EngineClient, run_labels: Labels) -> None:
        self._engine = engine
        self.run_labels = run_labels
        label = f"{ownership_labels.RUN}={run_labels.run}"
        command = [sys.executable, "-I", "-S", str(_SCRIPT), engine.socket, label]
        self._process = subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            start_new_session=True,
        )

    @property
    def pid(self) -> int:
        return self._process.pid

    async def finish(self) -> None:
        """Remove all containers of the run. Raises CannotRun if some remain."""
        self.disconnect(orderly=True)
        try:
            _, output = await self._engine.request(self._process.communicate, timeout=_TIMEOUT)
        except subprocess.TimeoutExpired:
            output = b"it takes too long"
        if self._process.returncode != 0:
            message = output.decode(errors="replace").strip() or "the reaper process was killed"
            raise CannotRun(f"containers of this run are left behind: {message}")

    def disconnect(self, *, orderly: bool = False) -> None:
        """Close the reaper's standard input, which starts the cleanup, and return without waiting.

        `orderly` means that the engine has responded to all requests.
        """
        if (line := self._process.stdin) is not None:
            self._process.stdin = None
            with contextlib.suppress(BrokenPipeError), line:
                line.write(ORDERLY if orderly else b"")


def remove_orphans(engine: EngineClient) -> int:
    """Remove the containers of runs whose process is gone; return how many there were."""
    from docker.errors import APIError, NotFound

    orphans = [
        container["Id"]
        for container in engine.client.api.containers(
            all=True, filters={"label": ownership_labels.RUN}
        )
        if ownership_labels.is_orphan(container["Labels"])
    ]
    for orphan in orphans:
        try:
            engine.client.api.remove_container(orphan, force=True, v=True)
        except (NotFound, APIError):
            # Another world that is starting may be removing it too.
            continue
    return len(orphans)
