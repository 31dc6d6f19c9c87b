"""Reaper process that removes the containers, volumes and scratch files of a run when the test
process exits.

It waits for the end of its standard input, which the test process holds open. Closing the world and
SIGKILL both close the pipe, so every run is cleaned up on the same path. To start quickly, the
script runs without site-packages and sends its HTTP requests to the engine directly.

    python -I -S reaper_main.py LEFTOVERS

LEFTOVERS is a JSON object with the fields of `Leftovers`. The exit status is 0 if nothing is left.
Otherwise it is 1, with a message on standard error.
"""

import http.client
import json
import os
import shutil
import signal
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple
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
_AS_ROOT = 'find /scratch -mindepth 1 -delete; [ ! -d /data ] || chown -hR "$0" /data'
_ERRORS = (OSError, http.client.HTTPException, ValueError, KeyError, TypeError)


class Leftovers(NamedTuple):
    """The description of everything that a run may leave behind."""

    socket: str
    label: str
    """The label of its containers and volumes, as `NAME=VALUE`."""
    scratch: str
    """The directory to remove, or "" if there is none."""
    data: str
    """The directory whose files go back to the user, or "" if there is none."""
    helper: dict[str, Any]
    """The settings of a container in which this host's programs run as root."""


class _Connection(http.client.HTTPConnection):
    def __init__(self, path: str, timeout: float | None) -> None:
        super().__init__("localhost", timeout=timeout)
        self._path = path

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self._path)


def clean_up(run: Leftovers, watch: float = 0.0) -> str | None:
    """Remove what a run has left. Return an error message if anything remains."""
    if error := remove_all(run.socket, run.label, watch):
        return error
    # The volumes are unmounted, so this cannot reach the lower layer of an overlay.
    shutil.rmtree(run.scratch, ignore_errors=True)
    if os.path.exists(run.scratch) or _has_foreign_files(run.data):
        try:
            _clean_up_as_root(run)
        except _ERRORS as failure:
            return f"{run.scratch} cannot be removed: {failure}"
        finally:
            error = remove_all(run.socket, run.label)
        shutil.rmtree(run.scratch, ignore_errors=True)
    return f"{run.scratch} cannot be removed" if os.path.exists(run.scratch) else error


def remove_all(path: str, label: str, watch: float = 0.0) -> str | None:
    """Remove all containers and volumes with a label. Return an error message if any is left.

    For the first `watch` seconds, keep polling even if there is none.
    """
    watched = time.monotonic() + watch
    deadline = watched + _TIMEOUT
    while True:
        error = None
        try:
            left = _containers(path, label) or _volumes(path, label)
            if not left and time.monotonic() >= watched:
                return None
            with ThreadPoolExecutor(_THREADS) as threads:
                list(threads.map(lambda url: _request(path, "DELETE", f"{url}?force=1&v=1"), left))
        except _ERRORS as failure:
            error = str(failure)
        if time.monotonic() > deadline:
            return error or f"{len(left)} cannot be removed: {', '.join(left)}"
        time.sleep(_RETRY_INTERVAL)


def _containers(path: str, label: str) -> list[str]:
    found = json.loads(_request(path, "GET", f"/containers/json?all=1&{_filter(label)}"))
    return [f"/containers/{container['Id']}" for container in found]


def _volumes(path: str, label: str) -> list[str]:
    found = json.loads(_request(path, "GET", f"/volumes?{_filter(label)}"))
    return [f"/volumes/{volume['Name']}" for volume in found["Volumes"] or ()]


def _filter(label: str) -> str:
    return f"filters={quote(json.dumps({'label': [label]}))}"


def _has_foreign_files(data: str) -> bool:
    """Return whether containers have written files that this user may be unable to remove."""
    user = os.geteuid()
    paths = (
        os.path.join(folder, name)
        for folder, folders, files in os.walk(data)
        for name in (".", *folders, *files)
    )
    try:
        return user != 0 and any(os.lstat(path).st_uid != user for path in paths)
    except OSError:
        return True


def _clean_up_as_root(run: Leftovers) -> None:
    mounts = [
        {"Type": "bind", "Source": source, "Target": target}
        for source, target in ((run.scratch, "/scratch"), (run.data, "/data"))
        if os.path.isdir(source)
    ]
    host = run.helper["HostConfig"]
    settings = {
        **run.helper,
        "Cmd": ["sh", "-c", _AS_ROOT, f"{os.geteuid()}:{os.getegid()}"],
        "HostConfig": {**host, "Mounts": [*host["Mounts"], *mounts]},
    }
    created = json.loads(_request(run.socket, "POST", "/containers/create", settings))
    if "Id" not in created:
        raise ValueError(created["message"])
    _request(run.socket, "POST", f"/containers/{created['Id']}/start")
    _request(run.socket, "POST", f"/containers/{created['Id']}/wait", timeout=None)


def _request(
    path: str, method: str, url: str, body: object = None, timeout: float | None = _TIMEOUT
) -> bytes:
    connection = _Connection(path, timeout)
    try:
        content = None if body is None else json.dumps(body)
        connection.request(method, url, content, {"Content-Type": "application/json"})
        return connection.getresponse().read()
    finally:
        connection.close()


def main() -> None:
    run = Leftovers(**json.loads(sys.argv[1]))
    # The test process handles Ctrl-C and hangups, and closes the world when it is ready.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)
    output = b""
    while chunk := os.read(0, 4096):
        output += chunk
    if error := clean_up(run, 0.0 if output == ORDERLY else _GRACE_PERIOD):
        print(error, file=sys.stderr)
        raise SystemExit(1)


if __name__ == "__main__":
    main()
