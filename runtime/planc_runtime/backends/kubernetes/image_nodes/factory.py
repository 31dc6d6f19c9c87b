"""Creator of a scenario's holder pods and their nodes, and publisher of the names of nodes."""

import asyncio
import itertools
import re
import secrets
from collections.abc import Mapping, Sequence
from pathlib import Path

from planc_runtime.backends.kubernetes.api_thread import ApiThread
from planc_runtime.backends.kubernetes.deployer import Deployer
from planc_runtime.backends.kubernetes.image_nodes import holder
from planc_runtime.backends.kubernetes.image_nodes.ephemeral_containers import PULL_TIMEOUT
from planc_runtime.backends.kubernetes.image_nodes.node import ImageNode, SharedFacts
from planc_runtime.backends.kubernetes.pod_tracker import PodGroup, PodTracker
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.node import Placement
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.settings import RunSettings
from planc_vocabulary.faults import HEALED_BY_START, kinds_of

_FIRST_PORT = 20000
_DATA = Path("/planc-data")
_RESTARTS = (HEALED_BY_START & kinds_of("node")) | {"start"}


class ImageNodes:
    def __init__(
        self,
        settings: Settings,
        run: RunSettings,
        client: Client,
        thread: ApiThread,
        tracker: PodTracker,
        deployer: Deployer,
    ) -> None:
        self._logs = settings.directory.absolute() / "logs"
        self._run = run
        self._client = client
        self._thread = thread
        self._tracker = tracker
        self._deployer = deployer
        self._world = secrets.token_hex(3)
        self._numbers = itertools.count(1)
        self._ports = itertools.count(_FIRST_PORT)
        self._groups: dict[str, Sequence[str]] = {}
        self._unlisted: set[str] = set()
        self.shared = SharedFacts(restarts=not settings.faults.isdisjoint(_RESTARTS))
        self.nodes: dict[str, ImageNode] = {}

    async def create(self, name: str, ports: Mapping[str, int]) -> ImageNode:
        """Start a holder pod, and return its node. Raises CannotRun."""
        ports = {key: port or next(self._ports) for key, port in ports.items()}
        hostname = re.sub(r"[^a-z0-9]+", "-", name.lower())[:40].strip("-") or "node"
        pod, data = f"planc-{self._world}-{next(self._numbers)}-{hostname}", _DATA / name
        resolver = holder.Resolver.read()
        await self._deployer.create(
            holder.holder_pod(pod, hostname, self._world, data, self._run, resolver)
        )
        group = PodGroup(f"{holder.HOLDER_LABEL}={pod}", holder.CONTAINER)
        await self._tracker.follow(group)
        try:
            async with asyncio.timeout(PULL_TIMEOUT):
                await self._tracker.until(
                    lambda: any(p.running and p.address for p in group.live())
                )
        except TimeoutError:
            reasons = "; ".join(each.obstacle() for each in group.pods.values())
            raise CannotRun(f"the pod of node {name} did not start: {reasons}") from None
        self._tracker.assign(group, [name], group.live())
        address = self._tracker[name].address
        node = self.nodes[name] = ImageNode(
            Placement(name, address, ports, data, self._logs / f"{name}.log"),
            self._client,
            self._run,
            self._tracker,
            holder.Holder(self._thread, pod, data, resolver),
            self.shared,
        )
        await node.files.call("names", self._groups, [])
        return node

    def set_names(self, groups: Mapping[str, Sequence[str]]) -> None:
        self._groups = dict(groups)
        self._publish()

    def set_listed(self, address: str, listed: bool) -> None:
        (self._unlisted.discard if listed else self._unlisted.add)(address)
        self._publish()

    def _publish(self) -> None:
        for node in self.nodes.values():
            # `broken` reports a holder that no longer responds.
            node.files.send("names", self._groups, list(self._unlisted))

    @property
    def broken(self) -> str | None:
        lost = (n for n, node in self.nodes.items() if node.files.lost or not self._tracker[n].live)
        return next(
            (f"the pod of node {name} was removed or became unreachable" for name in lost), None
        )
