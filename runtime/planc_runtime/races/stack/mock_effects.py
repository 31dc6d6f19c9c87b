"""What a run has asked other services to do, as the plan's mocks have recorded it."""

import asyncio
from collections import Counter
from collections.abc import Callable, Collection, Hashable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from planc_runtime.engine.mocks.server import MockServer
from planc_runtime.races.record.changes import Aspect, Place

_SAFE_METHODS = ("GET", "HEAD", "OPTIONS")
_IDEMPOTENT_METHODS = ("PUT", "DELETE")
_KEY = "idempoten"
"""The stem that `Idempotency-Key`, `X-Idempotence-Key` and `idempotency_key` have in common."""


@dataclass(slots=True)
class RequestHold:
    route: Place | None = None
    """Without one, any effect is held, and with one only that of a node which is no worker."""
    released: asyncio.Event = field(default_factory=asyncio.Event)
    reached: asyncio.Event = field(default_factory=asyncio.Event)
    is_lost: bool = False
    """If it is set before the hold ends, the mock neither keeps nor answers the request."""


class MockEffects:
    """While it is open, the mocks show only the requests that have led to the present state."""

    def __init__(
        self,
        mocks: Sequence[MockServer] = (),
        periodic: Collection[Place] = (),
        is_worker_at: Callable[[str], bool] = lambda _address: False,
    ) -> None:
        """`periodic` has the routes that are not counted, and may grow."""
        self._before_block = {mock: list(mock.requests) for mock in mocks}
        self._periodic, self._is_worker_at = periodic, is_worker_at
        self._hold: RequestHold | None = None
        self.of_workers = Counter[Place]()
        """All effects that workers have sent, whatever a restore has taken back."""
        self.used_routes: set[Place] = set()
        """The routes that have had an effect at any time."""
        for mock in mocks:
            mock.before_answer = partial(self._before_answer, mock)
        self.clear()

    def close(self) -> None:
        for mock, requests in self._before_block.items():
            mock.requests[:0], mock.before_answer = requests, None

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
        self._hold = hold = RequestHold(route)
        try:
            yield hold
        finally:
            self._hold = None
            hold.released.set()

    async def _before_answer(self, mock: MockServer, request: Mapping[str, Any], peer: str) -> None:
        if request["method"] in _SAFE_METHODS:
            return
        hold, route = self._hold, _route(mock, request)
        self.used_routes.add(route)
        if is_of_worker := self._is_worker_at(peer):
            self.of_workers[route] += 1
        if hold is None or hold.reached.is_set():
            return
        if hold.route is None or (hold.route == route and not is_of_worker):
            hold.reached.set()
            await hold.released.wait()
            if hold.is_lost:
                mock.requests[:] = [each for each in mock.requests if each is not request]
                raise ConnectionAbortedError

    def count(self) -> Counter[Place]:
        """Count the effects by route. A request that its receiver may repeat safely counts once."""
        effects = {(route, _identity(request)) for route, request in self._requests()}
        return Counter(route for route, _ in effects)

    def keys(self) -> Counter[Place]:
        """Count the different idempotency keys by route."""
        keys = {(route, _key_of(request)) for route, request in self._requests()}
        return Counter(route for route, key in keys if key)

    def _requests(self) -> Iterator[tuple[Place, Mapping[str, Any]]]:
        for mock in self._before_block:
            for request in mock.requests:
                is_effect = request["method"] not in _SAFE_METHODS and not mock.has_refused(request)
                if is_effect and (route := _route(mock, request)) not in self._periodic:
                    yield route, request


def _route(mock: MockServer, request: Mapping[str, Any]) -> Place:
    return Place(Aspect.SENT, mock.name, column=mock.route_of(request))


def idempotency_keys(headers: Mapping[str, Any], json: Any) -> list[Any]:
    body = json if isinstance(json, Mapping) else {}
    return [value for name, value in (*headers.items(), *body.items()) if _KEY in str(name).lower()]


def _key_of(request: Mapping[str, Any]) -> str:
    return str(next(filter(None, idempotency_keys(request["headers"], request["json"])), ""))


def _identity(request: Mapping[str, Any]) -> Hashable:
    if key := _key_of(request):
        return key
    if request["method"] in _IDEMPOTENT_METHODS:
        return request["path"], request["query"]
    return id(request)
