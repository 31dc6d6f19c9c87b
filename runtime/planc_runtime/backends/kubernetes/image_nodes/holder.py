"""The holder pod of a node, and the client of the program in it."""

import asyncio
import base64
import errno
import json
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from planc_runtime.backends.kubernetes.api_thread import ApiThread
from planc_runtime.backends.kubernetes.image_nodes import holder_main
from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.exec_stream import ExecStream
from planc_runtime.kubernetes_api.resources import Object
from planc_runtime.kubernetes_api.settings import COMPONENT_LABEL, RunSettings
from planc_runtime.linux.netns import dns_server

CONTAINER = "holder"
HOLDER_LABEL = "planc.dev/holder"
"""Its value is the name of the pod."""
DATA_VOLUME = "data"
VOLUMES = tuple(f"volume-{number}" for number in range(12))
"""Spare volumes for mounts, because a pod gets its volumes before its node's launch is known."""
_WORLD_LABEL = "planc.dev/scenario"
_IDLE = "import os, signal; signal.signal(15, lambda *_: os._exit(0)); signal.pause()"


def volume_path(volume: str) -> str:
    """Return where the holder sees a spare volume."""
    return f"/planc-volumes/{volume}"


@dataclass(frozen=True, slots=True)
class Resolver:
    """The runner pod's own DNS settings, which a holder extends with the scenario's names."""

    server: str
    searches: tuple[str, ...]

    @classmethod
    def read(cls, path: Path = Path("/etc/resolv.conf")) -> Resolver:
        lines = [line.split() for line in path.read_text(encoding="utf-8").splitlines()]
        servers = (words[1] for words in lines if words[:1] == ["nameserver"])
        searches = (words[1:] for words in lines if words[:1] == ["search"])
        return cls(next(servers, "127.0.0.1"), tuple(next(searches, ())))


def holder_pod(
    name: str, hostname: str, world: str, data: Path, run: RunSettings, resolver: Resolver
) -> Object:
    """Return a holder pod. It is root so that it can signal a program of any user."""
    mounts = {DATA_VOLUME: str(data), **{each: volume_path(each) for each in VOLUMES}}
    labels = {COMPONENT_LABEL: "node", HOLDER_LABEL: name, _WORLD_LABEL: world}
    spread = {
        "maxSkew": 1,
        "topologyKey": "kubernetes.io/hostname",
        "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": {"matchLabels": {_WORLD_LABEL: world}},
    }
    container = {
        "name": CONTAINER,
        "image": run.image,
        "imagePullPolicy": run.image_pull_policy,
        "command": ["python3", "-S", "-c", _IDLE],
        "securityContext": {"runAsUser": 0, "runAsGroup": 0},
        "volumeMounts": [{"name": each, "mountPath": path} for each, path in mounts.items()],
    }
    spec = {
        "hostname": hostname,
        "restartPolicy": "Never",
        "shareProcessNamespace": True,
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "terminationGracePeriodSeconds": 1,
        "imagePullSecrets": [{"name": run.image_pull_secret}] if run.image_pull_secret else [],
        "dnsPolicy": "None",
        "dnsConfig": {"nameservers": [dns_server.ADDRESS], "searches": list(resolver.searches)},
        "topologySpreadConstraints": [spread],
        "containers": [container],
        "volumes": [{"name": each, "emptyDir": {}} for each in mounts],
    }
    metadata = {"name": name, "labels": labels}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}


class Holder:
    """The connection to a holder's program. It implements `NodeFiles`."""

    def __init__(self, thread: ApiThread, pod: str, data: Path, resolver: Resolver) -> None:
        self._thread = thread
        self._pod = pod
        self._data = data
        self._command = (
            *("python3", "-m", holder_main.__name__),
            *(str(data), resolver.server, next(iter(resolver.searches), "")),
        )
        self._stream: ExecStream | None = None
        self._turn = asyncio.Lock()

    @property
    def lost(self) -> bool:
        """True if the connection has ended, and with it the node's program."""
        return self._stream is not None and self._stream.ended

    async def call(self, *request: object) -> Any:
        """Send a request; see `holder_main.Holder`. Raises CannotRun."""
        try:
            return await self._thread.run(partial(self._shielded, request))
        except OSError as error:
            raise CannotRun(f"in the pod {self._pod}: {error}") from None

    def send(self, *request: object) -> None:
        """Send a request without waiting for it. Requests keep their order."""
        self._thread.submit(partial(self._shielded, request))

    def call_blocking(self, *request: object) -> Any:
        """Send a request. Raises OSError."""
        return self._thread.block(partial(self._shielded, request))

    async def _shielded(self, request: tuple[object, ...], client: Client) -> Any:
        # A cancelled exchange would leave its response for the next request.
        response = await asyncio.shield(self._exchange(request, client))
        if "error" in response:
            raise OSError(response["errno"] or errno.EIO, response["error"])
        return response["value"]

    async def _exchange(self, request: tuple[object, ...], client: Client) -> Any:
        async with self._turn:
            self._stream = self._stream or await client.exec(self._pod, CONTAINER, self._command)
            await self._stream.write(json.dumps(request).encode() + b"\n")
            try:
                return json.loads(await self._stream.stdout.readline())
            except ValueError:
                reason = self._stream.stderr.decode(errors="replace").strip().rpartition("\n")[2]
                return {"errno": errno.EIO, "error": f"the holder did not respond: {reason}"}

    async def close(self) -> None:
        if (stream := self._stream) is not None:
            await self._thread.run(lambda _: stream.close())

    def read(self, path: str) -> bytes:
        return base64.b64decode(self.call_blocking("read", path))

    def write(self, path: str, text: str, mode: int | None = None) -> None:
        self.call_blocking("write", path, text, mode)

    def glob(self, pattern: str) -> list[str]:
        return list(self.call_blocking("glob", pattern))

    def set_owner(self, uid: int, gid: int) -> None:
        self.call_blocking("set_owner", uid, gid)

    def download(self, target: Path) -> None:
        holder_main.unpack(self.call_blocking("download"), target)

    def upload(self, source: Path) -> None:
        self.call_blocking("upload", str(self._data), holder_main.pack(source))
