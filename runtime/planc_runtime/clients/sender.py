"""Fast-path sender, which sends one client's operations through callbacks instead of tasks."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Protocol

from planc_runtime.clients.exchange import Exchange
from planc_runtime.clients.spec import Arguments, Compiled, Endpoint, OperationSpec
from planc_runtime.interfaces.client import OperationObserver


class Route(Protocol):
    """The part of the router that a sender needs."""

    steady: bool
    seconds: float
    at: int

    def ready(self) -> tuple[Endpoint, Exchange] | None: ...
    def stay(self) -> None: ...
    def look(
        self,
        answer: Any,
        shape: OperationSpec,
        args: Arguments,
        deadline: float,
        asker: OperationObserver,
    ) -> None: ...


class Sender:
    """Implements the fast-path sender protocol of the client interface."""

    __slots__ = (
        "_asker", "_at", "_requests", "_route", "_shape", "args", "exchange", "node", "request",
        "seconds", "steady", "told", "value",
    )  # fmt: skip

    def __init__(
        self, route: Route, shape: OperationSpec, compiled: Compiled, asker: OperationObserver
    ) -> None:
        self._route = route
        self._shape = shape
        self._asker = asker
        self._requests = compiled.requests
        self.value = compiled.value
        self.steady = route.steady
        self.seconds = route.seconds
        self._at = -1
        self.args: Arguments = ()
        self.exchange: Exchange | None = None
        self.node = ""
        self.request: Callable[[Arguments], bytes | None] = lambda args: None
        self.told: Callable[[Any], None] = self._look

    def send(self, args: Arguments, now: float) -> bool:
        """Implements the fast-path sender protocol of the client interface."""
        exchange, route = self.exchange, self._route
        if exchange is None or not exchange.free or self._at != route.at or not self.steady:
            if (found := route.ready()) is None:
                return False
            endpoint, exchange = found
            self.exchange, self.node, self._at = exchange, endpoint.node, route.at
            self.request = self._requests(exchange.place)
        try:
            data = self.request(args)
        except Exception:
            data = None
        if data is None:
            route.stay()
            return False
        self.args = args
        exchange.begin(data, self._asker.heard, self.told, now + self.seconds)
        return True

    def _look(self, answer: Any) -> None:
        assert self.exchange is not None
        self._route.look(answer, self._shape, self.args, self.exchange.until, self._asker)
