"""What a run has asked other services to do, as the plan's mocks have recorded it."""

import asyncio
from collections import Counter
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from planc_runtime.engine.mocks.server import MockServer
from planc_runtime.races.changes import Aspect, Place

_SAFE_METHODS = ("GET", "HEAD", "OPTIONS")
_IDEMPOTENT_METHODS = ("PUT", "DELETE")
_KEY = "idempoten"
"""The stem that `Idempotency-Key`, `X-Idempotence-Key` and `idempotency_key` have in common."""


@dataclass(slots=True)
class RequestHold:
    reached: asyncio.Event = field(default_factory=asyncio.Event)
    is_lost: bool = False
    """If it is set before the hold ends, the mock neither keeps nor answers the request."""


class MockEffects:
    """While it is open, the mocks show only the requests that have led to the present state."""

    def __init__(self, mocks: Sequence[MockServer]) -> None:
        self._before_block = {mock: list(mock.requests) for mock in mocks}
        self.periodic: set[Place] = set()
        self.clear()

    def close(self) -> None:
        for mock, requests in self._before_block.items():
            mock.requests[:0] = requests

    def clear(self) -> None:
        for mock in self._before_block:
            mock.requests.clear()

    def checkpoint(self) -> Callable[[], None]:
        """Return a function that brings back the present requests."""
        present = {mock: list(mock.requests) for mock in self._before_block}

        def restore() -> None:
            for mock, requests in present.items():
                mock.requests[:] = requests

        return restore

    @contextmanager
    def holding(self, route: Place | None = None) -> Iterator[RequestHold]:
        """Delay the answer to the next effect, at one route or at any, until the end."""
        hold, released = RequestHold(), asyncio.Event()

        async def before_answer(mock: MockServer, request: Mapping[str, Any]) -> None:
            if request["method"] in _SAFE_METHODS or route not in (None, _route(mock, request)):
                return
            if not hold.reached.is_set():
                hold.reached.set()
                await released.wait()
                if hold.is_lost:
                    mock.requests[:] = [each for each in mock.requests if each is not request]
                    raise ConnectionAbortedError

        for mock in self._before_block:
            mock.before_answer = partial(before_answer, mock)
        try:
            yield hold
        finally:
            released.set()
            for mock in self._before_block:
                mock.before_answer = None

    def count(self) -> Counter[Place]:
        """Count the effects by route. A request that its receiver may repeat safely counts once."""
        effects = {
            (_route(mock, request), _identity(request))
            for mock in self._before_block
            for request in mock.requests
            if request["method"] not in _SAFE_METHODS and not mock.has_refused(request)
        }
        return Counter(place for place, _ in effects if place not in self.periodic)


def _route(mock: MockServer, request: Mapping[str, Any]) -> Place:
    return Place(Aspect.SENT, mock.name, column=mock.route_of(request))


def idempotency_keys(headers: Mapping[str, Any], json: Any) -> list[Any]:
    body = json if isinstance(json, Mapping) else {}
    return [value for name, value in (*headers.items(), *body.items()) if _KEY in str(name).lower()]


def _identity(request: Mapping[str, Any]) -> Hashable:
    if key := next(filter(None, idempotency_keys(request["headers"], request["json"])), None):
        return str(key)
    if request["method"] in _IDEMPOTENT_METHODS:
        return request["path"], request["query"]
    return id(request)
