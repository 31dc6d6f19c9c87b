"""The cluster's end of the channel to the command. See `remote.tunnel`."""

import asyncio
import os
import socket
import traceback
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from planc_runtime.engine.calls.caller_hosts import CallerHosts
from planc_runtime.engine.monitor.unexpected_exits import UnexpectedExits
from planc_runtime.engine.nodes.certificates import Certificates
from planc_runtime.engine.nodes.topology import TESTER, Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.errors import PlancError
from planc_runtime.live.fault_blocks import FaultBlocks
from planc_runtime.live.node_feed import NodeFeed
from planc_runtime.live.statement_runner import StatementRunner
from planc_runtime.plan.scenario import bound
from planc_runtime.remote.protocol import Message
from planc_runtime.remote.tunnel import Contact, Tunnel
from planc_runtime.results.known_secrets import SECRETS
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict

_TEXTS = ("text", "because", "problems")
"""The fields that may quote a secret."""


@dataclass
class HoldServer:
    config: ScenarioConfig
    topology: Topology
    recorder: Recorder
    exits: UnexpectedExits
    callers: CallerHosts
    runner: StatementRunner
    certificates: Certificates
    init_requests: Mapping[str, Callable[..., Awaitable[object]]]
    _tunnel: Tunnel = field(init=False)
    _blocks: FaultBlocks = field(init=False)

    async def hold(self, parameters: Mapping[str, Any]) -> None:
        """Serve the command until it releases the cluster, if it wants this one."""
        options, summary = self.config.options, self.recorder.summary
        wanted = ScenarioVerdict.PASSED if options.stays_up else ScenarioVerdict.FAILED
        is_known = self.config.declaration.xfail
        if summary.verdict is not wanted or is_known or not self.topology.nodes():
            return
        if options.hold_fd is None or not self.topology.world.real_time:
            return
        await self.callers.admit()
        self.runner.names |= bound(self.config.declaration, parameters)
        # The next scenario of the session uses the same channel.
        self._tunnel = await Tunnel.over(socket.socket(fileno=os.dup(options.hold_fd)))
        self._blocks = FaultBlocks(self.runner, self._tunnel, self._send)
        self._tunnel.on_data = partial(self._blocks.touch, Contact.CERTAIN)
        try:
            with self.recorder.off_the_record():
                await self._serve(summary)
                with suppress(PlancError):  # No test is left that it could fail.
                    await self._blocks.close()
        finally:
            await self._tunnel.reset_all()
            self._send("released")
            await self._tunnel.close()
        if options.stays_up:
            # Coverage tells the lines that ran under faults from the others.
            self.recorder.description.faults = [each.record for each in self.runner.faults.all]

    async def _serve(self, summary: ScenarioSummary) -> None:
        list(self.runner.take_problems())  # Those of the scenario are in its verdict.
        feed = NodeFeed(self.config, self.topology, self.exits, self._send)
        feed.update()
        if self.config.options.stays_up:
            for remark in summary.old_programs:
                self._send("warning", text=remark)
        self._send(
            "held",
            authority=self.certificates.trusted_authority(),
            source=summary.source,
            function=self.config.declaration.function,
            test=summary.test,
            text=summary.title,
            because=summary.because,
        )
        requests = asyncio.Queue[Message]()
        async with asyncio.TaskGroup() as group:
            tasks = [*map(group.create_task, (feed.follow(), self._answer(requests, feed)))]
            while (message := await self._tunnel.receive()) and message.kind != "release":
                if message.kind == "open":
                    self._open(**message.fields)
                elif message.kind == "contact":
                    self._blocks.touch(Contact(message.fields["contact"]))
                else:
                    requests.put_nowait(message)
            for task in tasks:
                task.cancel()

    async def _answer(self, requests: asyncio.Queue[Message], feed: NodeFeed) -> None:
        methods: dict[str, Callable[..., Awaitable[object]]] = {
            **self.init_requests,
            "execute": self.runner.execute,
            "enter": self._blocks.enter,
            "leave": self._blocks.leave,
            "check": self._blocks.check,
            "flush": partial(asyncio.sleep, 0),
        }
        while True:
            request, problems, result = await requests.get(), [], None
            try:
                result = await methods[request.kind](**request.fields)
            except PlancError as error:
                problems.append(error.message + (error.help and f"\nhelp: {error.help}"))
            except Exception as error:
                traceback.print_exc()
                problems.append(f"planc itself failed: {error!r}")
            feed.update()
            if request.kind == "check":
                self.exits.forget_healed_faults()
            self._send("reply", result=result, problems=[*problems, *self.runner.take_problems()])

    def _open(self, number: int, host: str, port: int) -> None:
        """Connect from the host of the steps, so that faults on the links of clients apply."""
        self._blocks.connected(number, host)
        connect = partial(_connect, self.topology.node_on(host).host, port)
        self.topology.world.host(TESTER).copy().run(self._tunnel.attach, number, connect)

    def _send(self, kind: str, **fields: Any) -> None:
        redactor = SECRETS.redactor()
        texts = {name: redactor.data(fields[name]) for name in _TEXTS if name in fields}
        self._tunnel.send(kind, **fields | texts)


async def _connect(address: str, port: int) -> socket.socket:
    peer = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
    try:
        peer.setblocking(False)
        await asyncio.get_running_loop().sock_connect(peer, (address, port))
    except BaseException:
        peer.close()
        raise
    return peer
