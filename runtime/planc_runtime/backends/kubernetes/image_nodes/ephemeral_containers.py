"""Runner of ephemeral containers in a holder pod, and probes of an image that use them."""

import asyncio
import itertools
import posixpath
import re
from collections.abc import Callable

from planc_runtime.backends.kubernetes.pod_state import container_status
from planc_runtime.backends.kubernetes.pod_tracker import PodTracker
from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.resources import PODS, Object

PULL_TIMEOUT = 300.0
_FATAL = ("ErrImageNeverPull", "InvalidImageName", "ImagePullBackOff", "CreateContainerConfigError")
_TOO_LONG = re.compile(r"exec (?:container process )?`?([^\s`]+)`?: argument list too long", re.I)
_RUNTIME_MOUNTS = re.compile(r"/(?:(?:proc|sys|dev|run/secrets)(?:/.*)?|etc/[^/]+)?")


class EphemeralContainers:
    def __init__(self, client: Client, tracker: PodTracker, node: str) -> None:
        self._client = client
        self._tracker = tracker
        self._node = node
        self._numbers = itertools.count(1)

    def status(self, name: str) -> Object:
        return container_status(self._tracker[self._node].body, name)

    def ending(self, name: str) -> Object:
        """Return the record of a container's exit, or nothing."""
        found: Object = self.status(name).get("state", {}).get("terminated", {})
        return found

    async def start(self, purpose: str, spec: Object) -> str:
        """Add a container, and return its name when it runs or has ended. Raises CannotRun."""
        name = f"{purpose}-{next(self._numbers)}"
        patch = {"spec": {"ephemeralContainers": [{**spec, "name": name}]}}
        pod = self._tracker[self._node].pod
        await self._client.patch(PODS / "ephemeralcontainers", pod, patch, type="strategic")

        def waiting() -> Object:
            state = self.status(name).get("state") or {"waiting": {"reason": "unknown"}}
            found: Object = state.get("waiting", {})
            return found

        try:
            async with asyncio.timeout(PULL_TIMEOUT):
                await self._until(lambda: not waiting() or waiting().get("reason") in _FATAL)
        except TimeoutError:
            pass
        if obstacle := waiting():
            raise CannotRun(
                f"the image {spec['image']} of node {self._node} cannot be started: "
                f"{obstacle.get('message') or obstacle.get('reason')}",
                help="push it to a registry from which the cluster can pull",
            )
        return name

    async def run(self, purpose: str, spec: Object) -> tuple[Object, str]:
        """Run a container to its end, and return the record of its exit and its output."""
        name = await self.start(purpose, spec)
        await self._until(lambda: self.ending(name))
        chunks = self._client.logs(self._tracker[self._node].pod, name)
        output = b"".join([chunk async for chunk in chunks])
        return self.ending(name), output.decode(errors="replace")

    async def _until(self, condition: Callable[[], object]) -> None:
        await self._tracker.until(lambda: condition() or not self._tracker[self._node].live)
        if not self._tracker[self._node].live:
            raise CannotRun(f"the pod of node {self._node} has been removed")

    async def entry_point(self, image: Object) -> str:
        """Return the name of an image's entry point, or nothing if it has none or it is unknown.

        The API does not reveal it. An argument above the kernel's limit of 128 KiB makes `execve`
        fail before anything runs, and the runtime's message names the program.
        """
        env = [{"name": "A", "value": "a" * 512}]
        ending, output = await self.run("probe", {**image, "env": env, "args": ["$(A)" * 260]})
        found = _TOO_LONG.search(output + ending.get("message", ""))
        return posixpath.basename(found[1]) if found else ""

    async def volumes(self, image: Object) -> list[str]:
        """Return the paths that an image declares as volumes, if it has the program `cat`."""
        ending, output = await self.run("probe", {**image, "command": ["cat", "/proc/mounts"]})
        lines = output.splitlines() if ending["exitCode"] == 0 else []
        paths = (line.split()[1].replace("\\040", " ") for line in lines)
        return sorted({path for path in paths if not _RUNTIME_MOUNTS.fullmatch(path)})


def start_error(ending: Object) -> str:
    """Return why the runtime could not execute a container's program, or nothing."""
    if ending.get("reason") not in ("StartError", "ContainerCannotRun"):
        return ""
    return str(ending.get("message", "")).rpartition("process: ")[2].removesuffix(": unknown")
