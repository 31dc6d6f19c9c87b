"""Reaper process that removes the containers of a run when the test process exits.

It waits for the end of its standard input, which the test process holds open. Closing the world and
SIGKILL both close the pipe, so every run is cleaned up on the same path. To start quickly, the
script runs without site-packages and sends its two HTTP requests to the engine directly.

    python -I -S reaper_main.py SOCKET LABEL

The exit status is 0 if no container is left. Otherwise it is 1, with a message on standard error.
"""

from __future__ import annotations

import http.client
import json
import os
import signal
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from urllib.parse import quote

ORDERLY = b"."
"""Sent before the end of the input if the test process has no pending request to the engine."""

_TIMEOUT = 20.0
"""Seconds after which the reaper gives up on containers that cannot be removed."""
_RETRY_INTERVAL = 0.05
_GRACE_PERIOD = 1.0
"""Seconds during which the engine may still create a container that was requested before a
SIGKILL.
"""
_THREADS = 8


class _Connection(http.client.HTTPConnection):
    def __init__(self, path: str) -> None:
        super().__init__("localhost", timeout=_TIMEOUT)
        self._path = path

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self._path)


def remove_all(path: str, label: str, watch: float = 0.0) -> str | None:
    """Remove all containers with a label. Return an error message if any is left.

    For the first `watch` seconds, keep polling even if there is no container.
    """
    watched = time.monotonic() + watch
    deadline = watched + _TIMEOUT
    while True:
        error = None
        try:
            left = _containers(path, label)
            if not left and time.monotonic() >= watched:
                return None
            with ThreadPoolExecutor(_THREADS) as threads:
                list(threads.map(lambda resource: _remove(path, resource), left))
        except (OSError, http.client.HTTPException, ValueError) as failure:
            error = str(failure)
        if time.monotonic() > deadline:
            return error or f"{len(left)} containers cannot be removed: {', '.join(left)}"
        time.sleep(_RETRY_INTERVAL)


def _containers(path: str, label: str) -> list[str]:
    filters = quote(json.dumps({"label": [label]}))
    found: Any = json.loads(_request(path, "GET", f"/containers/json?all=1&filters={filters}"))
    return [container["Id"] for container in found]


def _remove(path: str, container: str) -> None:
    _request(path, "DELETE", f"/containers/{container}?force=1&v=1")


def _request(path: str, method: str, url: str) -> bytes:
    connection = _Connection(path)
    try:
        connection.request(method, url)
        return connection.getresponse().read()
    finally:
        connection.close()


def main() -> None:
    path, label = sys.argv[1:]
    # The test process handles Ctrl-C and hangups, and closes the world when it is ready.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)
    output = b""
    while chunk := os.read(0, 4096):
        output += chunk
    if error := remove_all(path, label, 0.0 if output == ORDERLY else _GRACE_PERIOD):
        print(error, file=sys.stderr)
        raise SystemExit(1)


if __name__ == "__main__":
    main()
