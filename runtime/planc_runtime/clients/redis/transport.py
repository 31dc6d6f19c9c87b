"""Client transport that sends operations to Redis servers, including Redis Cluster.

A connection error is a definite failure only if the command had not been sent.
"""

import asyncio
from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing
from dataclasses import asdict, replace
from functools import partial
from typing import Any, cast

from planc_runtime.clients.credentials import of_product
from planc_runtime.clients.errors import NoResponse, NotSent, Unsendable
from planc_runtime.clients.outcome import build_reply, declared_absence
from planc_runtime.clients.redis.errors import had_no_effect
from planc_runtime.clients.redis.protocol import (
    RedisReply,
    ReplyParser,
    encode_command,
    parse_string_reply,
)
from planc_runtime.clients.redis.slots import SlotMap
from planc_runtime.clients.spec import (
    Arguments,
    ClientSpec,
    CompiledOperation,
    Endpoint,
    OperationSpec,
    RedisCommand,
    Scope,
    SlowPathRequired,
)
from planc_runtime.clients.status_classes import class_of_redis_error
from planc_runtime.clients.tcp.connection import ConnectionPool, TcpConnection, host_port
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_vocabulary.additions import Added
from planc_vocabulary.products import REDIS
from planc_vocabulary.protocols import is_redis_subscription
lazy from planc_runtime.clients.redis.subscription import Subscription
lazy from planc_runtime.clients.streams import first_message

_Encoder = Callable[[Arguments], bytes | None]
_REPLY = frozenset({"reply"})
RETRYABLE = ("MOVED", "ASK", "TRYAGAIN", "READONLY", "CLUSTERDOWN")
"""Errors after which another node, or the same one a moment later, may serve the command."""
_NOT_SERVING = ("LOADING ", "NOAUTH ", "WRONGPASS ", "ERR max number of clients reached")
"""Errors that concern the connection and not the command."""
NO_PASSWORD = "without any password configured"
"""A part of the reply to AUTH from a server that serves everyone."""
_MAX_REDIRECTS = 5
"""Nodes that disagree about a slot redirect in a circle; the client then pauses and retries."""
_MAP_SHARE = 0.1
"""The share of the timeout that one node may take to return the slot map."""
_MAP_ATTEMPTS = 5
"""On a busy host every node misses that share, and the command still needs time of its own."""
_ASKING = encode_command(("ASKING",))
_READONLY = encode_command(("READONLY",))
_CLUSTER_SLOTS = encode_command(("CLUSTER", "SLOTS"))


class RedisTransport:
    """Redis transport of one logical client, with one connection per node.

    Connecting is separate from sending, so a refused connection is a definite failure. A command is
    resent only after an error that proves that it had no effect.
    """

    def __init__(self, spec: ClientSpec, *, cluster: bool = False) -> None:
        """With `cluster` the slot map is read before the first command, else after a MOVED."""
        self._spec = spec
        self._pool = ConnectionPool(ReplyParser, spec.timeout / 2)
        self._pending_result: RedisReply | Exception | None = None
        """The reply or error of a command that the fast path has already sent."""
        self._logged_in: dict[str, TcpConnection] = {}
        self._read_only: TcpConnection | None = None
        self._slots = SlotMap()
        self._needs_map = cluster
        self._has_no_map = False
        """True if the servers redirect but do not support CLUSTER SLOTS."""
        self._errors: list[Reply] = []
        self.asked: Endpoint | None = None
        self.sent = False

    def meet(self, nodes: Sequence[Endpoint]) -> None:
        """See `RedirectingTransport`."""
        self._slots = SlotMap(nodes if len(nodes) > 1 else (), self._spec.follows_roles)

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        first, self._pending_result = self._pending_result, None
        self.asked, self.sent = endpoint, first is not None
        if isinstance(first, Exception):
            raise first
        words = _words(operation, scope)
        request = _encoded(words)
        if is_redis_subscription(words[0]):
            return await self._first_message(endpoint, words, operation, scope)
        if first is None:
            if self._needs_map:
                await self._discover(endpoint)
            endpoint = self._slots.first(request, endpoint)
        response = first or await self._send(endpoint, request)
        down: set[str] = set()
        for _ in range(_MAX_REDIRECTS + len(self._slots.nodes)):
            if (
                response.error is None
                or self._refused(words, response.error).outcome != Outcome.FAIL
            ):
                break
            if (target := await self._redirected(response.error, endpoint, down)) is None:
                break
            if endpoint.node in down:
                self._errors.append(
                    replace(self._refused(words, response.error), node=endpoint.node)
                )
            endpoint = target
            self._spec.added[Added.RESENT] += 1
            response = await self._send(endpoint, request, asking=response.error.startswith("ASK "))
        if response.error is None:
            fields = {"reply": response.value}
            reply = build_reply(operation, Outcome.OK, {**fields, **scope}, fields)
        else:
            reply = self._error_reply(operation, words, response.error)
            if response.error.startswith(_NOT_SERVING) and reply.outcome is not Outcome.FAIL:
                unserved = NoResponse(response.error)
                unserved.word = f"{unserved.word}: {response.error}"
                raise unserved
        reply.node = endpoint.node
        return reply

    def take_errors(self) -> Sequence[Reply]:
        """See `RetryingTransport`."""
        errors, self._errors = self._errors, []
        return errors

    async def _send(self, node: Endpoint, request: bytes, *, asking: bool = False) -> RedisReply:
        """Return the reply to a command; raises NotSent, NoResponse."""
        self.asked, self.sent = node, False
        try:
            connection = await self._pool.to(node, node.port or REDIS.port)
            await self._log_in(node, connection)
            if self._spec.reads_replicas and connection is not self._read_only:
                await _send_prefix(connection, _READONLY)
                self._read_only = connection
            if asking:
                await _send_prefix(connection, _ASKING)
        except NotSent as error:
            # No other node serves this slot, and waiting would hold up the healthy shards.
            error.lasting = error.lasting or self._slots.owner(request) is node
            raise
        self.sent = True
        response = cast("RedisReply", await connection.ask(request))
        self._slots.suspects.discard(node.node)
        return response

    async def _log_in(self, node: Endpoint, connection: TcpConnection) -> None:
        """Send AUTH on a new connection if `connect` gives a password. Raises NotSent."""
        if self._spec.connect is None or self._logged_in.get(node.node) is connection:
            return
        try:
            await self._authenticate(node, connection)
        except BaseException:
            # The fast path must not find a connection that is not logged in.
            self._pool.drop(node)
            raise
        self._logged_in[node.node] = connection

    async def _authenticate(self, node: Endpoint, connection: TcpConnection | Subscription) -> None:
        if self._spec.connect is None:
            return
        fields = node.names["node"] | asdict(of_product(REDIS, node.env, node.command))
        names = {"node": {**fields, "env": node.env}, "tls": node.names["tls"]}
        try:
            given = self._spec.connect(names)
        except LookupError as missing:
            raise CannotRun(f"`connect` of client {self._spec.name!r}: {missing}") from None
        if not given.get("password"):
            return
        words = filter(None, ("AUTH", given.get("user"), given["password"]))
        try:
            reply: RedisReply = await connection.ask(encode_command(tuple(words)))
        except NoResponse as error:
            raise NotSent(str(error), silence=True) from error
        if reply.error is not None and NO_PASSWORD not in reply.error:
            refusal = NotSent(reply.error)
            refusal.fields = {"status": reply.error.partition(" ")[0]}
            raise refusal

    def _error_reply(self, operation: OperationSpec, words: Sequence[Any], error: str) -> Reply:
        reply = self._refused(words, error)
        if _means_absent(operation, error):
            return declared_absence(operation, reply.outcome, dict(reply.fields)) or reply
        return reply

    def _refused(self, words: Sequence[Any], error: str) -> Reply:
        """Classify an error reply. `unknown on` and `fail on` take precedence over the defaults."""
        code = error.partition(" ")[0]
        certain = code in self._spec.fail_on or had_no_effect(str(words[0]) if words else "", error)
        outcome = Outcome.FAIL if certain and code not in self._spec.unknown_on else Outcome.UNKNOWN
        fields = {"reply": None, "status": code, "text": error}
        return Reply(outcome, None, error, None, fields, class_of_redis_error(code, outcome))

    # The following methods support subscriptions, each of which has a connection of its own.

    async def subscribe(
        self, endpoint: Endpoint, operation: OperationSpec, scope: Scope
    ) -> Subscription:
        """See `StreamingTransport`."""
        words = _words(operation, scope)
        opened = await self._subscribed(endpoint, _encoded(words))
        if isinstance(opened, Subscription):
            return opened
        reply, refusal = self._refused(words, opened), NotSent(opened)
        refusal.word, refusal.fields = f"stream refused: {opened}", reply.fields
        refusal.error_class = reply.reply_class
        raise refusal

    async def _first_message(
        self, endpoint: Endpoint, words: tuple[Any, ...], operation: OperationSpec, scope: Scope
    ) -> Reply:
        opened = await self._subscribed(endpoint, _encoded(words))
        if isinstance(opened, Subscription):
            with closing(opened):
                reply = await first_message(opened, operation, scope)
        else:
            reply = self._refused(words, opened)
        reply.node = (self.asked or endpoint).node
        return reply

    async def _subscribed(self, node: Endpoint, request: bytes) -> Subscription | str:
        """Return a confirmed subscription, or the error with which the server has refused it.

        It does not consult the slot map, because a replica serves the channels of its shard too.
        """
        redirects = 0
        while True:
            self.asked, self.sent = node, False
            with ExitStack() as unless_confirmed:
                connection = unless_confirmed.enter_context(closing(Subscription()))
                await connection.open(replace(node, port=node.port or REDIS.port), self._spec)
                await self._authenticate(node, connection)
                self.sent = True
                if (error := (await connection.ask(request)).error) is None:
                    unless_confirmed.pop_all()
                    return connection
            redirect = self._slots.redirect(error, node)
            if redirect is None or redirects == _MAX_REDIRECTS:
                return error
            _, node = redirect
            redirects += 1

    # The following methods support Redis Cluster.

    async def _redirected(
        self, error: str, queried_node: Endpoint, down: set[str]
    ) -> Endpoint | None:
        """Return the node to try after an error. `down` collects those that said CLUSTERDOWN."""
        slots, self.sent = self._slots, False
        if error.startswith("CLUSTERDOWN "):
            # A partitioned node returns this error while the other nodes continue to serve.
            down.add(queried_node.node)
            others = [each for each in slots.nodes if each.node not in down | slots.suspects]
            slots.suspect(queried_node)
            return others[0] if others else None
        if (redirect := slots.redirect(error, queried_node)) is None:
            return None
        slot, target = redirect
        if error.startswith("MOVED ") and not self._has_no_map:
            if not slots.owners or slots.owners[slot] is not target:
                await self._read_map(queried_node)
            if slots.owners:
                slots.owners[slot] = target
        return None if target.node in down else target

    async def _discover(self, start: Endpoint) -> None:
        """Read the slot map from the first node that answers in time."""
        self._needs_map = False
        nodes = sorted(self._slots.nodes, key=lambda each: each.node != start.node)
        for node in nodes[:_MAP_ATTEMPTS]:
            if await self._read_map(node):
                return

    async def _read_map(self, node: Endpoint) -> bool:
        """Request the slot map from a node, and return whether it responded."""
        self.asked = node
        try:
            async with asyncio.timeout(self._spec.timeout * _MAP_SHARE):
                connection = await self._pool.to(node, node.port or REDIS.port)
                await self._log_in(node, connection)
                response: RedisReply = await connection.ask(_CLUSTER_SLOTS)
        except TimeoutError, NotSent, NoResponse:
            await self.drop(node)
            return False
        if (response.error or "").startswith(_NOT_SERVING):
            return False
        self._has_no_map = not self._slots.load(response.value, node) and not self._slots.owners
        return True

    def _requests(self, words: Callable[[Arguments], bytes], place: str) -> _Encoder:
        """Return an encoder for one node that declines the commands of other shards."""
        slots = self._slots
        here = [
            each
            for each in slots.nodes
            if host_port(each.address, each.port or REDIS.port) == place
        ]
        if not here:
            return words

        def request(args: Arguments) -> bytes | None:
            data = words(args)
            return None if slots.owners and slots.first(data, here[0]) is not here[0] else data

        return request

    # The following methods implement the fast path.

    def ready(self, endpoint: Endpoint) -> TcpConnection | None:
        """See `FastPathTransport`."""
        return self._pool.ready(endpoint)

    def compiled(self, operation: OperationSpec) -> CompiledOperation | None:
        """See `FastPathTransport`."""
        if (words := operation.words) is None:
            return None
        returns, parameters = operation.returns, operation.parameters
        fast_returns = operation.fast_returns or returns
        conditions = operation.conditions

        def of_reply(data: bytes, args: Arguments) -> Any:
            return fast_returns({"reply": parse_string_reply(data)})  # type: ignore[misc]

        def of_nothing(data: bytes, args: Arguments) -> None:
            if data != b"+OK\r\n":
                parse_string_reply(data)

        def of_any(data: bytes, args: Arguments) -> Any:
            names = {"reply": parse_string_reply(data), **dict(zip(parameters, args, strict=True))}
            for holds in conditions:
                if holds(names):
                    raise SlowPathRequired
            return None if returns is None else returns(names)

        plain = operation.used_names == _REPLY and "reply" not in parameters
        if conditions or (returns is not None and not plain):
            value: Callable[[bytes, Arguments], Any] = of_any
        else:
            value = of_nothing if returns is None else of_reply
        return CompiledOperation(partial(self._requests, words), value)

    def interpret(
        self, response: RedisReply, operation: OperationSpec, scope: Scope
    ) -> Reply | None:
        """See `FastPathTransport`. An error that may redirect needs the slow path."""
        if response.error is not None:
            if response.error.startswith((*_NOT_SERVING, *RETRYABLE)):
                return None
            return self._error_reply(operation, _words(operation, scope), response.error)
        fields: dict[str, Any] = {"reply": response.value}
        return build_reply(operation, Outcome.OK, {**fields, **scope}, fields)

    def resume(self, result: RedisReply | Exception) -> None:
        """See `FastPathTransport`."""
        self._pending_result = result

    async def drop(self, endpoint: Endpoint) -> None:
        self._slots.suspect(endpoint)
        self._pool.drop(endpoint)

    async def close(self) -> None:
        self._pool.close()


def _means_absent(operation: OperationSpec, error: str) -> bool:
    """Return whether `absent when`, with the error's text as its `reply`, selects this error."""
    condition = operation.absent_when
    if condition is None or error.startswith((*_NOT_SERVING, *RETRYABLE)):
        return False
    try:
        # A condition such as `reply != 1` holds for every error, and so says nothing about the key.
        return condition({"reply": error}) and not condition({"reply": "ERR"})
    except LookupError, TypeError, ValueError:
        return False


def _words(operation: OperationSpec, scope: Scope) -> tuple[Any, ...]:
    assert operation.build is not None
    request = operation.build(scope)
    assert isinstance(request, RedisCommand)
    return request.words


def _encoded(words: tuple[Any, ...]) -> bytes:
    if not words:
        raise Unsendable("the command is an empty list")  # Redis would never answer it.
    try:
        return encode_command(words)
    except ValueError as error:
        raise Unsendable(str(error)) from error


async def _send_prefix(connection: TcpConnection, prefix: bytes) -> None:
    """Send ASKING or READONLY; raises NotSent, because the command itself has not left yet."""
    try:
        await connection.ask(prefix)
    except NoResponse as error:
        raise NotSent(str(error), silence=True) from error
    if not connection.idle:
        raise NotSent("the connection was closed after ASKING", silence=True)
