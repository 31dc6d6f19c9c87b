"""Launcher of the container cleanup process, and removal of containers that earlier runs left
behind.

If a reaper is killed together with its test process, the containers remain until the next world
starts. That world removes all containers and volumes whose owner has exited.
"""

import contextlib
import json
import os
import subprocess
import sys
from pathlib import Path

from planc_runtime.backends.docker import host_image_builder, ownership_labels
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.backends.docker.ownership_labels import Labels
from planc_runtime.backends.docker.reaper_main import ORDERLY, Leftovers, clean_up
from planc_runtime.errors import CannotRun

_SCRIPT = Path(__file__).with_name("reaper_main.py")
_TIMEOUT = 300.0
"""Seconds for the cleanup, which may have to remove the copy of a large tree."""


class Reaper:
    """A handle to the reaper process, which must be started before the first container."""

    def __init__(self, engine: EngineClient, run_labels: Labels) -> None:
        self._engine = engine
        self.run_labels = run_labels
        leftovers = json.dumps(_leftovers(engine, run_labels)._asdict())
        command = [sys.executable, "-I", "-S", str(_SCRIPT), leftovers]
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
        """Remove all containers and volumes of the run. Raises CannotRun if some remain."""
        self.disconnect(orderly=True)
        try:
            _, output = await self._engine.request(self._process.communicate, timeout=_TIMEOUT)
        except subprocess.TimeoutExpired:
            output = b"it takes too long"
        if self._process.returncode != 0:
            message = output.decode(errors="replace").strip() or "the reaper process was killed"
            raise CannotRun(f"containers or volumes of this run are left behind: {message}")

    def disconnect(self, *, orderly: bool = False) -> None:
        """Close the reaper's standard input, which starts the cleanup, and return without waiting.

        `orderly` means that the engine has responded to all requests.
        """
        if (line := self._process.stdin) is not None:
            self._process.stdin = None
            with contextlib.suppress(BrokenPipeError), line:
                line.write(ORDERLY if orderly else b"")


def remove_orphans(engine: EngineClient) -> None:
    """Remove the containers, volumes and scratch files of runs whose process is gone."""
    api, ours = engine.client.api, {"label": ownership_labels.RUN}
    found = [*api.containers(all=True, filters=ours), *(api.volumes(ours)["Volumes"] or ())]
    orphans = {
        labels[ownership_labels.RUN]: labels
        for labels in (each["Labels"] for each in found)
        if ownership_labels.is_orphan(labels)
    }
    for run, labels in orphans.items():
        scratch, data = (
            labels.get(name, "") for name in (ownership_labels.SCRATCH, ownership_labels.DATA)
        )
        # Files are touched only in a directory that this user created for that run.
        if not (Path(scratch).name == ownership_labels.scratch_name(run) and _is_own(scratch)):
            scratch = data = ""
        # An error is ignored, because another world may be removing the same things.
        clean_up(_leftovers(engine, Labels(run, scratch, data)))


def _is_own(folder: str) -> bool:
    try:
        return os.lstat(folder).st_uid == os.geteuid() and not os.path.islink(folder)
    except OSError:
        return False


def _leftovers(engine: EngineClient, run_labels: Labels) -> Leftovers:
    return Leftovers(
        engine.socket,
        f"{ownership_labels.RUN}={run_labels.run}",
        run_labels.scratch,
        run_labels.data,
        host_image_builder.root_container(run_labels.of("cleanup")),
    )
