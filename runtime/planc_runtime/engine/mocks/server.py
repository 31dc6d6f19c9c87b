"""Mock HTTP servers, which respond as the plan declares and record their requests.

A mock is not a node. It runs in the controller's process, on a host of its own, so that
`MOCK.requests` is always exact. Its requests and its place in a sequence therefore survive a crash.
"""

import asyncio
import contextlib
import socket
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from functools import partial
from random import Random
from typing import Any

import h11

from planc_runtime.backend_support.fault_handles import CallbackHandle
from planc_runtime.engine.mocks.connection import (
    InvalidResponse,
    MockConnection,
    RequestTooLarge,
    Response,
)
from planc_runtime.engine.mocks.forwarding import Forwarder, NotForwarded
from planc_runtime.engine.mocks.listener import MockListener
from planc_runtime.engine.nodes.certificates import Certificates
from planc_runtime.engine.nodes.picklable_snapshots import MockSnapshot
from planc_runtime.engine.nodes.template_rendering import (
    number,
    plain,
    render_headers,
    render_template,
)
from planc_runtime.engine.nodes.topology import Topology, mock_host
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.errors import CannotRun
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.spilled_values import SPILL_SIZE, SpilledRecord, spilled
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.exact_json import json_text
from planc_runtime.interfaces.fault_evidence import Evidence, installed, skipped
from planc_runtime.interfaces.node import NodeState
from planc_runtime.plan.declarations.entities import Forwarding, Mock, MockReply, MockRoute
from planc_runtime.plan.expressions.expr import value_of
from planc_runtime.plan.statements.expectations import drawn
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.instants import Instant
from planc_runtime.plan.values.nodeset import Requests
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import show
from planc_vocabulary.route_paths import parameters_in

PORT = 8080
"""The default port on a simulated host. Real backends choose a free port."""
_UNANSWERED = {"code": None, "status": None, "outcome": "unknown", "latency": None}


class MockServer:
    """An HTTP/1.1 server for one mock."""

    is_mock = True
    restarting = False
    was_flushed = False
    cluster = ""

    def __init__(
        self,
        mock: Mock,
        topology: Topology,
        context: EvalContext,
        recorder: Recorder,
        faults: ActiveFaults,
        forwarder: Forwarder,
    ) -> None:
        self._mock = mock
        self._topology = topology
        self._context = context
        self._recorder = recorder
        self._faults = faults
        self._forwarder = forwarder
        self._matched: set[MockRoute] = set()
        self._has_fallen_back = False
        self._rng: Random = self._context.rng("mock", mock.name)
        self._listener: MockListener | None = None
        self._reply_counts: dict[tuple[MockRoute, str], int] = {}
        """The requests that each route has answered in sequence, for each value of its `per`."""
        self.address = ""
        self.port = 0
        self.requests: list[dict[str, Any]] = []
        self._origin = 0.0
        """The time from which the `at` of those requests counts."""
        self.used_replies: set[MockReply] = set()
        self.unmatched: dict[str, None] = {}
        """The method and the path of each request for which it has had no route."""
        self.before_answer: Callable[[Mapping[str, Any], str], Awaitable[None]] | None = None
        """It gets each recorded request and its sender's address, and can delay the answer."""
        self._refused: dict[int, Mapping[str, Any]] = {}
        self._unanswered: dict[int, dict[str, Any]] = {}
        """A copy of each request that may still get its answer, by the `id` of the request."""

    def field(self, name: str) -> Any:
        """Return a field of the mock: its address, `requests` or `name`."""
        match name:
            case "host":
                return self.address
            case "port":
                return self.port
            case "ports":
                return {"http": self.port}
            case "endpoint":
                return f"{self.address}:{self.port}"
            case "url":
                return f"http://{self.address}:{self.port}"
            case "requests":
                return self._requests_now()
            case "name":
                return self._mock.name
        raise Missing(f"a mock has no {name!r}")

    def _requests_now(self) -> Requests:
        """A value of the plan never changes, so it gets copies of the requests that will."""
        self._follow_clock()
        if not self._unanswered:
            return Requests(self.requests)
        return Requests(
            map(self._unanswered.get, map(id, self.requests), self.requests, strict=False)
        )

    def _follow_clock(self) -> None:
        """Count the times of all requests from the start of the latest run. They stay the same."""
        if (origin := self._context.origin()) != self._origin:
            self._origin = origin
            for each in (*self.requests, *self._unanswered.values()):
                each["at"] = each["at"].counted_from(origin)

    @property
    def name(self) -> str:
        return self._mock.name

    @property
    def display_name(self) -> str:
        return self.name

    @property
    def machine(self) -> str:
        """The name of the mock's host."""
        return mock_host(self.name)

    def has_refused(self, request: Mapping[str, Any]) -> bool:
        """Return whether the response to one of `requests` was an error."""
        return id(request) in self._refused

    def route_of(self, request: Mapping[str, Any]) -> str:
        """Return the method and the declared path that a request matches: `POST /orders/:id`."""
        paths = (each.path for each in self._mock.routes if matched(each, request) is not None)
        path = next(paths, "*").replace("\\", "")
        return f"{request['method']} {path}"

    def forget(self) -> None:
        """Do nothing: unlike a node, a mock has no status that a fault could invalidate."""

    def seen(self) -> MockSnapshot:
        """Return a snapshot for user code in a Python process."""
        self._follow_clock()
        return MockSnapshot(self._mock.name, self.field("url"), list(self.requests))

    async def open(self) -> None:
        """Start the server. Raises CannotRun if the port is in use."""
        host = self.machine
        context = self._topology.world.host(host)
        self._topology.hosts[host] = None
        await self._faults.extend_to_new_hosts()
        await asyncio.create_task(self._find_address(host), context=context)
        self._listener = MockListener(self.name, self.address, self.port, context, self._serve)
        await self._listener.listen()

    async def close(self) -> None:
        if self._listener is not None:
            self._listener.stop_listening()
        # With a fallback, a mistyped route causes no 404 that would reveal it.
        for route in self._mock.routes:
            if self._has_fallen_back and route not in self._matched:
                self._remark(
                    f"forwarded requests, but none matched its route {route.method} {route.path}"
                )

    def _remark(self, text: str) -> None:
        self._recorder.remark(f"the mock {self.name} {text}")

    async def _find_address(self, host: str) -> None:
        requested_port = self._mock.port or 0
        try:
            found = await asyncio.get_running_loop().getaddrinfo(host, requested_port or PORT)
            self.address, self.port = str(found[0][4][0]), requested_port or PORT
        except socket.gaierror:
            placement = (
                await self._topology.world.create_node(host, {"http": requested_port})
            ).placement
            self.address, self.port = placement.address, placement.ports["http"]

    # --- faults ---------------------------------------------------------------------------------

    @property
    def _process(self) -> MockListener:
        assert self._listener is not None, "faults follow the start of the mocks"
        return self._listener

    @property
    def state(self) -> NodeState:
        return self._process.state

    async def start(self) -> Evidence:
        await self._process.listen()
        return installed(f"the mock {self.name} listens on {self.address}:{self.port}")

    async def kill(self) -> Evidence:
        return self._end(NodeState.CRASHED)

    async def stop(self) -> Evidence:
        return self._end(NodeState.STOPPED)

    def _end(self, state: NodeState) -> Evidence:
        self._process.end(state)
        return installed(f"the mock {self.name} has closed its port and its connections")

    def pause(self) -> FaultHandle:
        async def resume() -> Evidence:
            if self.state is not NodeState.PAUSED:
                return skipped(f"{self.name} was already {self.state.value}")
            self._process.resume()
            return installed(f"the mock {self.name} answers again")

        self._process.pause()
        return CallbackHandle(installed(f"the mock {self.name} holds its requests"), resume)

    # --- requests -------------------------------------------------------------------------------

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        connection = MockConnection(reader, writer)
        try:
            with contextlib.suppress(OSError, EOFError, ValueError):
                while await self._exchange(connection, writer):
                    pass
        except RequestTooLarge as error:
            self._remark(f"closed a connection: {error}")
        except h11.RemoteProtocolError as error:
            self._recorder.note(f"the mock {self.name} got an invalid request: {error}")
        with contextlib.suppress(OSError, RuntimeError):
            writer.close()

    async def _exchange(self, connection: MockConnection, writer: asyncio.StreamWriter) -> bool:
        request = await connection.read_request()
        await self._process.wait_while_paused()
        request |= {"at": Instant.of(self._context.now(), self._origin), **_UNANSWERED}
        if len(request["text"]) >= SPILL_SIZE:
            body = {name: spilled(request[name]) for name in ("text", "json")}
            request = SpilledRecord(request | body)
        self.requests.append(request)
        self._unanswered[id(request)] = dict(request)
        try:
            return await self._respond(request, connection, writer)
        finally:
            self._unanswered.pop(id(request), None)

    async def _respond(
        self, request: dict[str, Any], connection: MockConnection, writer: asyncio.StreamWriter
    ) -> bool:
        if connection.body_problem:
            self._remark(f"has not decoded a request: {connection.body_problem}")
        if self.before_answer is not None:
            peer = writer.get_extra_info("peername") or ("",)
            await self.before_answer(request, peer[0])
        try:
            response = await self._answer(request)
            await self._process.wait_while_paused()
            if response is None:
                writer.transport.abort()
                return False
            if isinstance(response, Forwarding):
                on_status = partial(self._record_forwarded, request)
                return await self._forwarder.forward(connection, response, on_status)
            return await self._send(connection, request, response)
        except NotForwarded as error:
            self._remark(f"could not forward a request, and closed its connection: {error}")
            writer.transport.abort()
            return False
        except (Missing, InvalidResponse, CannotRun) as error:
            request_line = f"{request['method']} {request['path']}"
            message = f"the mock {self.name} cannot answer {request_line}: {error}"
            self._recorder.note(message)
            return await self._send(connection, request, _error_response(500, message))

    async def _send(
        self, connection: MockConnection, request: dict[str, Any], response: Response
    ) -> bool:
        self._record_answer(request, response.status, is_whole=response.cut_at is None)
        return await connection.send(response)

    def _record_forwarded(self, request: dict[str, Any], status: int) -> None:
        self._record_status(request, status)
        self._record_answer(request, status)

    def _record_answer(
        self, request: dict[str, Any], status: int, *, is_whole: bool = True
    ) -> None:
        """Give a request the fields that the reply to a call has."""
        outcome = "unknown" if status >= 500 or not is_whole else "ok" if status < 400 else "fail"
        latency = self._context.now() - request["at"].counted_from(0.0)
        request |= {"code": status, "status": status, "outcome": outcome, "latency": latency}
        self._unanswered.pop(id(request), None)

    def _record_status(self, request: Mapping[str, Any], status: int) -> None:
        if status >= 400:
            self._refused[id(request)] = request

    async def _answer(
        self, request: Mapping[str, Any], *, advances: bool = True
    ) -> Response | Forwarding | None:
        """Return the response, the cluster that gives it, or None to send none."""
        scope = self._context.scope()
        for route in self._mock.routes:
            names = matched(route, request)
            if names is not None:
                self._matched.add(route)
                inner = scope.with_names(**{**request, **names})
                reply = self._choose(route, inner, advances=advances)
                self.used_replies.add(reply)
                if (after := number(drawn(value_of(reply.after, inner), self._rng))) > 0:
                    await asyncio.sleep(after)
                if reply.status is None or isinstance(reply.status, Forwarding):
                    return reply.status
                status, headers, body = rendered(reply, inner)
                self._record_status(request, status)
                # A truncated body lacks at least one byte.
                end = None if reply.cut is None else min(int(len(body) * reply.cut), len(body) - 1)
                return Response(status, headers, body, end)
        if request["method"] == "HEAD":
            # It shows what the next GET would get.
            return await self._answer({**request, "method": "GET"}, advances=False)
        if self._mock.fallback is not None:
            self._has_fallen_back = True
            return self._mock.fallback
        request_line = f"{request['method']} {request['path']}"
        self.unmatched[request_line] = None
        return _error_response(404, f"the mock {self._mock.name} has no {request_line}")

    def _choose(self, route: MockRoute, scope: Scope, *, advances: bool) -> MockReply:
        """Choose a reply at random by probability, or else the next of the remaining replies."""
        chance, replies = self._rng.random(), route.replies
        for reply in replies:
            if reply.probability is not None:
                chance -= number(reply.probability, scope)
                if chance < 0:
                    return reply
        unweighted = [reply for reply in replies if reply.probability is None] or list(replies)
        sequence = route, json_text(plain(route.per, scope), sort_keys=True)
        turn = self._reply_counts.get(sequence, 0)
        self._reply_counts[sequence] = turn + advances
        for reply in unweighted:
            turn -= _times_of(reply, scope)
            if turn < 0:
                return reply
        return unweighted[-1]


def _times_of(reply: MockReply, scope: Scope) -> int:
    times = value_of(reply.times, scope)
    if isinstance(times, bool) or not isinstance(times, int | float) or times < 0 or times % 1:
        raise InvalidResponse(f"`times` needs a whole number, not {show(times)}")
    return int(times)


def _error_response(status: int, message: str) -> Response:
    return Response(status, {"content-type": "text/plain"}, message.encode())


def matched(route: MockRoute, request: Mapping[str, Any]) -> dict[str, str] | None:
    """Return the names in a route's path (`/price/:id`, `*`) with their values, or None."""
    if route.method.upper() not in (request["method"], "ANY"):
        return None
    return parameters_in(route.path, request["path"], request["query"])


def rendered(reply: MockReply, scope: Scope) -> tuple[int, dict[str, str], bytes]:
    """Return status, headers and body of a reply."""
    headers = {name.lower(): v for name, v in render_headers(reply.headers, scope).items()}
    status = int(value_of(reply.status, scope))
    if reply.json is not None:
        headers.setdefault("content-type", "application/json")
        body = json_text(plain(reply.json, scope), ensure_ascii=False).encode()
        return status, headers, body
    headers.setdefault("content-type", "text/plain; charset=utf-8")
    return (
        status,
        headers,
        b"" if reply.text is None else render_template(reply.text, scope).encode(),
    )


@dataclass(eq=False, repr=False)
class MockServers:
    """The servers of all mocks that a scenario declares."""

    config: ScenarioConfig
    topology: Topology
    context: EvalContext
    recorder: Recorder
    faults: ActiveFaults
    certificates: Certificates

    def __post_init__(self) -> None:
        self._servers: dict[str, MockServer] = {}

    async def open(self) -> None:
        forwarder = Forwarder(self.topology, self.certificates)
        for mock in self.config.declaration.mocks:
            server = MockServer(
                mock, self.topology, self.context, self.recorder, self.faults, forwarder
            )
            self.topology.mocks[mock.name] = self._servers[mock.name] = server
            await server.open()

    async def close(self) -> None:
        for server in self._servers.values():
            await server.close()
