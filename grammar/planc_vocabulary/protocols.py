"""Table of the client protocols, with the operation syntax and response fields of each.

A transport class implements each protocol. It is part of the runtime, or a package provides it
through the entry point group `planc.clients`. Operations of a plug-in protocol use the generic
forms.
"""

from dataclasses import dataclass

from planc_vocabulary.grpc_statuses import STATUSES

GROUP = "planc.clients"
_HTTP_STATUS = r"[1-5]\d\d"


@dataclass(frozen=True, slots=True)
class Protocol:
    name: str
    operation: str
    """A description of an operation, for messages."""
    example: str
    actions: tuple[str, ...]
    """The request forms that an operation can have. "" is an operation without a request."""
    answer: tuple[str, ...]
    """The fields of a response, wherever a plan reads one. The first is its data."""
    transport: str = ""
    """The transport class as `module:Class`. It is empty for a plug-in."""
    needs_port: bool = False
    answers: bool = True
    """Whether the plan declares what an operation returns. Otherwise user code determines it."""
    settings: frozenset[str] = frozenset()
    """The client settings that only this protocol has."""
    error_codes: str = _HTTP_STATUS
    """A regular expression for the codes that `fail on` and `unknown on` can name."""
    error_names: tuple[str, ...] = ()
    """All such codes, if they can be listed."""
    text_fields: tuple[str, ...] = ()
    """The response fields that are strings, although they are numbers in other protocols."""
    streams: bool = False
    """Whether any of its requests may open a stream. Over redis, the command decides that."""
    module: str = ""
    """An optional Python module that its transport imports."""
    extra: str = ""
    """The extra of planc that installs that module."""


PROTOCOLS: dict[str, Protocol] = {
    protocol.name: protocol
    for protocol in (
        Protocol("http", "a request", 'read(k) GET "/{k}"', ("http",),
                 ("json", "text", "headers", "code", "status"),
                 "planc_runtime.clients.http.transport:HttpTransport", needs_port=True),
        Protocol("sse", "a request for a stream", 'feed(k) GET "/events/{k}" returns json.value',
                 ("http",), ("json", "text", "event", "id"),
                 "planc_runtime.clients.streaming.sse:SseTransport", needs_port=True, streams=True),
        Protocol("websocket", "a message or a subscription",
                 'read(k) SEND "/rpc" json { read: k }', ("http",), ("json", "text"),
                 "planc_runtime.clients.streaming.websocket:WebSocketTransport", needs_port=True,
                 streams=True, module="wsproto", extra="websocket"),
        Protocol("redis", "a command", 'read(k) command ["GET", k]', ("redis",), ("reply",),
                 "planc_runtime.clients.redis.transport:RedisTransport", needs_port=True,
                 error_codes=rf"{_HTTP_STATUS}|[A-Z][A-Z0-9_]+"),
        Protocol("tcp", "a line", 'read(k) line "GET {k}"', ("line",), ("reply",),
                 "planc_runtime.clients.tcp.lines:LineTransport", needs_port=True),
        Protocol("exec", "a command", 'read(k) run "get {k}"', ("exec",),
                 ("output", "exit", "errors"),
                 "planc_runtime.clients.programs.command_transport:CommandTransport"),
        # The codes are SQLSTATEs, their classes, and codes such as 1213 or SQLITE_BUSY.
        Protocol("sql", "a query", 'read(k) query "select v from registers where k = {k}"',
                 ("query", "transaction"), ("rows", "changed"),
                 "planc_runtime.clients.sql.transport:SqlTransport",
                 settings=frozenset({"connect", "isolation"}),
                 error_codes=r"[0-9A-Z]{2,5}|\d+|[A-Z]+(_[A-Z]+)+"),
        Protocol("grpc", "a gRPC call", "read(k) grpc Store.Get { key: k }", ("grpc",),
                 ("message", "messages", "code", "details", "error_details", "metadata"),
                 "planc_runtime.clients.grpc.transport:GrpcTransport", needs_port=True,
                 error_codes="|".join(STATUSES[1:]), error_names=STATUSES[1:],
                 text_fields=("code", "details"), streams=True, module="h2", extra="grpc"),
        Protocol("python", "only a signature; the class has the method", "read(k)", ("",), (),
                 "planc_runtime.clients.python:PythonTransport", answers=False),
    )
}  # fmt: skip

PROGRAM = Protocol(
    "exec", "only a signature; the program implements it", "read(k)", ("",), (), answers=False
)
"""A client over exec that names one long-lived program instead of a command for each operation."""

REQUEST_FORMS = {
    form: name for name, row in reversed(PROTOCOLS.items()) for form in row.actions if form
}
"""The protocol that defines each request form."""
HTTP_PROTOCOLS = ("http", "sse", "websocket")
"""The protocols whose requests carry headers and cookies."""
_REDIS_SUBSCRIPTIONS = frozenset({"SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE"})
"""The Redis commands that open a stream."""
CHANNEL_FIELD = "channel"
"""The field that a message of such a stream has beside `reply`."""


def is_redis_subscription(command: object) -> bool:
    """Return whether the first word of a Redis command opens a stream."""
    return isinstance(command, str) and command.upper() in _REDIS_SUBSCRIPTIONS


def plugin_protocol(name: str) -> Protocol:
    """Return the generic definition of a protocol that a plug-in provides."""
    return Protocol(
        name, "a command or a line", 'read(k) command ["GET", k]', ("redis", "line", ""), ("reply",)
    )


def get_protocol(name: str, program: object = None) -> Protocol:
    """Return the definition of a protocol. `program` is the long-lived program of a client."""
    if name == PROGRAM.name and program is not None:
        return PROGRAM
    return PROTOCOLS.get(name) or plugin_protocol(name)
