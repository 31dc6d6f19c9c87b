"""Feed of the states, logs and exits of a held cluster's nodes."""

import asyncio
import itertools
from collections.abc import Callable

from planc_runtime.engine.monitor.unexpected_exits import UnexpectedExits
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.faults.process_faults import UP
from planc_runtime.interfaces.node import HasPid
from planc_runtime.remote.tunnel import HeldNode, HeldSandbox

_INTERVAL = 0.05
_TURNS_PER_HEARTBEAT = 20
_MOST_BYTES = 2**20
"""Of a log that has grown by more than this at once, only the end is sent."""


class NodeFeed:
    def __init__(
        self,
        config: ScenarioConfig,
        topology: Topology,
        exits: UnexpectedExits,
        send: Callable[..., None],
    ) -> None:
        self._config, self._topology, self._exits, self._send = config, topology, exits, send
        self._nodes: list[HeldNode] = []
        self._offsets: dict[ClusterNode, int] = {}
        self._sizes: dict[ClusterNode, int] = {}
        self._sent_exits = len(exits.all)

    async def follow(self) -> None:
        for turn in itertools.count():
            await asyncio.sleep(_INTERVAL)
            self.update()
            if not turn % _TURNS_PER_HEARTBEAT:
                self._send("alive")

    def update(self) -> None:
        """Send what has changed."""
        if (nodes := [self._describe(each) for each in self._topology.nodes()]) != self._nodes:
            self._nodes = nodes
            self._send("nodes", nodes=nodes)
        for node in self._topology.nodes():
            self._send_log(node)
            self._exits.check(node)
        for each in self._exits.all[self._sent_exits :]:
            text = f"node {each.node} {each.description}"
            self._send("exited", text=text, cause=each.cause)
        self._sent_exits = len(self._exits.all)

    def _describe(self, node: ClusterNode) -> HeldNode:
        ports, is_up = dict(node.placement.ports), node.state in UP
        stored_log = self._config.output / node.log_path.relative_to(self._config.folder)
        return HeldNode(
            host=node.machine,
            name=node.name,
            cluster=node.cluster,
            ports=ports,
            tls=[ports[name] for name in node.tls if name in ports],
            is_up=is_up,
            pid=node.node.pid if is_up and isinstance(node.node, HasPid) else None,
            log=stored_log.relative_to(self._config.options.reports).as_posix(),
            private_log=str(node.log_path),
            aliases=[] if node.declaration is None else [*node.declaration.aliases],
            sandbox=self._sandbox_of(node),
        )

    def _sandbox_of(self, node: ClusterNode) -> HeldSandbox | None:
        holder = self._topology.sandbox_holder
        if holder is None or node.launch is None or node.launch.sandbox is None:
            return None
        return HeldSandbox(holder=holder, env=dict(node.launch.env))

    def _send_log(self, node: ClusterNode) -> None:
        size = node.log.size()
        # A log shrinks when it exceeds its limit.
        start = max(min(self._offsets.get(node, 0), size), size - _MOST_BYTES)
        data = node.log.read(start, size - start) if size > start else b""
        if size != self._sizes.get(node):
            # The rest of a line that is being written may complete a character or a secret.
            data = data[: data.rfind(b"\n") + 1]
        self._offsets[node], self._sizes[node] = start + len(data), size
        if data:
            self._send("log", host=node.machine, text=data.decode(errors="replace"))
