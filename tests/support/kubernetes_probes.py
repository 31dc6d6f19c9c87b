"""Pods of probe servers with `PodFaults`, and checks of their faults that use no agent."""

import asyncio
import contextlib
import json
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from planc_runtime.backends.kubernetes.faults import PodFaults
from planc_runtime.backends.kubernetes.pod_tracker import PodGroup, PodTracker
from planc_runtime.interfaces.backend import HOST, FaultHandle
from planc_runtime.interfaces.node import Placement
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.settings import RunSettings
from support.kubernetes import CONTEXT, PYTHON_IMAGE, SCRIPT, KubernetesCluster

PORT, OTHER_PORT, SERVICE_PORT = 7101, 7102, 80
TEST_ADDRESS = "10.99.0.1"
"""The address from which pods see the connections of a test."""
WITHIN = 120.0


def probe_pod(name: str, *contacts: str, **spec: Any) -> dict[str, Any]:
    """Return a pod of the probe server that keeps connecting to some addresses."""
    source = (SCRIPT.parent / "probe_server.py").read_text()
    container = {
        "name": "server",
        "image": PYTHON_IMAGE,
        "command": ["python3", "-S", "-c", source, *contacts],
        "ports": [{"containerPort": PORT}, {"containerPort": OTHER_PORT}],
        # Without a request, any other pod on a busy node can starve this one.
        "resources": {"requests": {"cpu": "100m"}},
        "readinessProbe": {"tcpSocket": {"port": PORT}, "periodSeconds": 1, "timeoutSeconds": 5},
    }
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "labels": {"app": "probe", "name": name}},
        "spec": {"securityContext": {"runAsUser": 1000}, "containers": [container], **spec},
    }


def service(name: str) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": name},
        "spec": {"selector": {"name": name}, "ports": [{"port": SERVICE_PORT, "targetPort": PORT}]},
    }


async def eventually(condition: Callable[[], Awaitable[object]], within: float = WITHIN) -> None:
    async with asyncio.timeout(within):
        while not await condition():  # noqa: ASYNC110
            await asyncio.sleep(0.2)


@dataclass
class PausedNode:
    placement: Placement
    incarnation: str
    pauses: int = 0


@dataclass
class ProbePods:
    """Each node has the name of its pod."""

    cluster: KubernetesCluster
    client: Client
    tracker: PodTracker
    faults: PodFaults
    expects_breakage: bool = False
    _paused: dict[str, PausedNode] = field(default_factory=dict)

    async def pause(self, node: str) -> FaultHandle:
        container = self.tracker[node].container_id
        fresh = PausedNode(Placement(node, self.address(node), {}, Path()), container)
        return await self.faults.pause(self._paused.setdefault(container, fresh))

    def address(self, node: str) -> str:
        return self.tracker[node].address

    async def service_address(self, node: str) -> str:
        found = await self.client.get(await self.client.resource_of("v1", "Service"), node)
        return str(found["spec"]["clusterIP"])

    async def ask(self, node: str, *request: object, within: float = WITHIN) -> Any:
        """Send a request from the current host. Raises OSError."""
        async with asyncio.timeout(within):
            reader, writer = await asyncio.open_connection(self.address(node), PORT)
            with contextlib.closing(writer):
                writer.write(json.dumps(request).encode() + b"\n")
                if not (line := await reader.readline()):
                    raise ConnectionResetError
                return json.loads(line)

    async def as_client(self, node: str, within: float) -> str:
        """Return "ok" or the name of the error of a request from a client host."""

        async def request() -> str:
            HOST.set("client")
            try:
                await self.ask(node, "identity", within=within)
            except OSError as error:
                return type(error).__name__
            return "ok"

        return await asyncio.create_task(request())

    async def responds(self, node: str) -> bool:
        return await self.as_client(node, 2.0) == "ok"

    async def connects(self, node: str, address: str, port: int = PORT, *, expected: bool) -> None:
        timeout = 30.0 if expected else 1.0
        result = await self.ask(node, "round_trips", address, port, 1, timeout)
        assert isinstance(result, list) if expected else result == "TimeoutError", result

    async def datagrams(self, source: str, target: str, count: int) -> list[str]:
        await self.ask(target, "received")
        await self.ask(source, "send", self.address(target), count)
        await asyncio.sleep(1.0)
        return list(await self.ask(target, "received"))

    async def thread_states(self, node: str) -> dict[int, str]:
        pod = self.tracker[node]
        return await asyncio.to_thread(thread_states, self.cluster, pod.host, pod.container_id)

    async def ruleset(self, node: str) -> str:
        pod = self.tracker[node]
        pid = min(await self.thread_states(node))
        command = ("nsenter", "--target", str(pid), "--net", "nft", "list", "ruleset")
        return await asyncio.to_thread(self.cluster.on_node, pod.host, *command)


def thread_states(cluster: KubernetesCluster, host: str, container_id: str) -> dict[int, str]:
    """Return the states of the threads of each process of a container, from its node's /proc."""
    script = (
        'for file in $(grep -ls "$1" /proc/[0-9]*/cgroup); do pid=${file%/cgroup}; '
        "echo ${pid#/proc/} $(sed -s 's/.*) //; s/ .*//' $pid/task/*/stat); done"
    )
    lines = cluster.on_node(host, "sh", "-c", script, "sh", container_id.rpartition("/")[2])
    return {int(pid): "".join(states) for pid, *states in map(str.split, lines.splitlines())}


@contextlib.asynccontextmanager
async def probe_pods(
    cluster: KubernetesCluster, namespace: str, names: Sequence[str]
) -> AsyncIterator[ProbePods]:
    """Follow existing pods. The caller has entered the cluster's network and set KUBECONFIG."""
    settings = RunSettings(
        namespace=namespace, run_id="test", image=PYTHON_IMAGE, runner_address=TEST_ADDRESS
    )
    async with await Client.from_context(CONTEXT, namespace) as client:
        tracker, group = PodTracker(client), PodGroup(f"name in ({','.join(names)})")
        faults = PodFaults(client, settings, tracker, 1)
        try:
            async with asyncio.timeout(WITHIN):
                await tracker.follow(group)
                await tracker.until(lambda: sum(each.ready for each in group.live()) == len(names))
            tracker.assign(group, sorted(names), group.live())
            yield (pods := ProbePods(cluster, client, tracker, faults))
            assert pods.expects_breakage or faults.broken is None
        finally:
            await faults.close()
            await tracker.close()
