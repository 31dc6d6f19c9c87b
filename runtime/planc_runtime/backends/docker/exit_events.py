"""Watcher of Docker engine events that reports the exit status of a test run's containers."""

import asyncio
import contextlib
import threading
from collections.abc import Callable
from typing import Any

from planc_runtime.backends.docker import ownership_labels
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.backends.docker.ownership_labels import Labels
from planc_runtime.container_engine.description import PODMAN

ExitCallback = Callable[[str, int], None]
"""Called in the event loop with the container's id and its status."""


class ExitWatcher:
    """A listener for container exits. It receives every event after its creation."""

    def __init__(self, engine: EngineClient, run_labels: Labels, on_exit: ExitCallback) -> None:
        self._on_exit = on_exit
        self._loop = asyncio.get_running_loop()
        self._api = engine.client.api
        self._events: Any = None
        if engine.description.product == PODMAN:
            # Its events of exits lack the labels, and need a journal that may be switched off.
            engine.on_start = lambda container: _in_thread(self._wait, container)
            return
        self._events = self._api.events(
            decode=True,
            filters={"event": "die", "label": f"{ownership_labels.RUN}={run_labels.run}"},
        )
        _in_thread(self._listen)

    def close(self) -> None:
        with contextlib.suppress(Exception):
            self._events.close()

    def _wait(self, container: str) -> None:
        with contextlib.suppress(Exception):
            code = self._api.wait(container, timeout=None)["StatusCode"]
            self._loop.call_soon_threadsafe(self._on_exit, container, code)

    def _listen(self) -> None:
        # The stream ends when it is closed or the engine stops. Neither needs to be reported.
        with contextlib.suppress(Exception):
            for event in self._events:
                actor = event["Actor"]
                code = int(actor["Attributes"].get("exitCode", 0))
                self._loop.call_soon_threadsafe(self._on_exit, actor["ID"], code)


def _in_thread(work: Callable[..., None], *arguments: str) -> None:
    threading.Thread(target=work, args=arguments, name="planc-events", daemon=True).start()
