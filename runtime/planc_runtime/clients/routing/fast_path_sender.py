"""Low-overhead sender of a client's operations, which uses callbacks instead of asyncio tasks."""

from collections.abc import Callable
from typing import Any, Protocol

from planc_runtime.clients.spec import Arguments, CompiledOperation, Endpoint, OperationSpec
from planc_runtime.clients.tcp.connection import TcpConnection
from planc_runtime.interfaces.client import OperationObserver


class Router(Protocol):
    """The part of the router that a sender needs."""

    sticky: bool
    seconds: float
    at: int

    def ready(self) -> tuple[Endpoint, TcpConnection] | None: ...
    def keep_node(self) -> None: ...
    def handle_slow_result(
        self,
        response: Any,
        operation_spec: OperationSpec,
        args: Arguments,
        deadline: float,
        observer: OperationObserver,
    ) -> None: ...


class Sender:
    """Implements the fast-path sender protocol of the client interface."""

    __slots__ = (
        "_at",
        "_observer",
        "_operation",
        "_requests",
        "_route",
        "args",
        "code_at",
        "connection",
        "node",
        "on_result",
        "request",
        "seconds",
        "sticky",
        "value",
    )  # fmt: skip

    def __init__(
        self,
        route: Router,
        operation_spec: OperationSpec,
        compiled: CompiledOperation,
        observer: OperationObserver,
    ) -> None:
        self._route = route
        self._operation = operation_spec
        self._observer = observer
        self._requests = compiled.requests
        self.value = compiled.value
        self.code_at = compiled.code_at
        self.sticky = route.sticky
        self.seconds = route.seconds
        self._at = -1
        self.args: Arguments = ()
        self.connection: TcpConnection | None = None
        self.node = ""
        self.request: Callable[[Arguments], bytes | None] = lambda args: None
        self.on_result: Callable[[Any], None] = self._on_slow_result

    def send(self, args: Arguments, now: float) -> bool:
        """Implements the fast-path sender protocol of the client interface."""
        connection, route = self.connection, self._route
        if (
            connection is None
            or not connection.idle
            or (now >= connection.answered + connection.max_idle and not connection.is_usable())
            or self._at != route.at
            or not self.sticky
        ):
            if (found := route.ready()) is None:
                return False
            endpoint, connection = found
            self.connection, self.node, self._at = connection, endpoint.node, route.at
            self.request = self._requests(connection.place)
        try:
            data = self.request(args)
        except Exception:
            data = None
        if data is None:
            route.keep_node()
            return False
        self.args = args
        connection.begin(data, self._observer.on_data, self.on_result, now + self.seconds)
        return True

    def _on_slow_result(self, response: Any) -> None:
        assert self.connection is not None
        self._route.handle_slow_result(
            response, self._operation, self.args, self.connection.until, self._observer
        )
