"""The requests of a workload as a list of records, each of which exists only while it is read."""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from contextlib import suppress
from copy import copy
from typing import Any, cast
from urllib.parse import urlsplit

from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import FLOW, kind_of
from planc_runtime.plan.declarations.entities import Client, Workload
from planc_runtime.plan.declarations.requests import NOTHING, Http
from planc_runtime.plan.expressions.compound_expr import deep_value
from planc_runtime.plan.expressions.earlier_rounds import EarlierRounds
from planc_runtime.plan.expressions.written_cells import inserted_text
from planc_runtime.plan.functions.builtin_functions import reads_cookie
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.instants import Instant
from planc_runtime.plan.values.list_index import Growing
from planc_runtime.plan.values.nodeset import Requests, field_of
from planc_runtime.plan.values.scope import Scope

_SENT_FIELDS = {"method": "method", "path": "path", "query": "path", "json": "json", "text": "body"}
"""The part of a declared request from which each field is computed."""

type _Columns = defaultdict[Hashable, EarlierRounds]
"""The fields that a plan has read from all requests, so that a look adds only the new ones."""


class SentRequests(Sequence[Any], Requests):  # type: ignore[misc, metaclass]
    """It is a `list` for the functions of the language, but stores no items of its own."""

    is_lazy = True

    def __init__(
        self,
        client: Client | None,
        operations: Sequence[Operation],
        origin: float,
        columns: _Columns | None = None,
    ) -> None:
        self._columns = columns
        self._client = client
        self._origin = origin
        self.operations = operations

    def __len__(self) -> int:
        return len(self.operations)

    def __iter__(self) -> Iterator[Any]:
        return (_Record(self._client, each, self._origin) for each in self.operations)

    def __getitem__(self, index: Any) -> Any:
        found = self.operations[index]
        if isinstance(index, slice):
            return SentRequests(self._client, found, self._origin)
        return _Record(self._client, found, self._origin)

    def column(self, name: str) -> list[Any]:
        def fields(requests: Sequence[Any]) -> list[Any]:
            return [field_of(each, name) for each in requests]

        # Type checkers cannot follow the two bases of this class.
        requests = cast(Sequence[Any], self)
        if self._columns is None:
            return fields(requests)
        earlier = self._columns[type(name), name, self._client, self._origin]
        return earlier.results(requests, fields).copy()

    def __eq__(self, other: object) -> bool:
        return isinstance(other, list) and len(self) == len(other) and list(self) == list(other)

    def __mul__(self, count: Any) -> list[Any]:
        return list(self) * int(count)

    __rmul__ = __mul__

    def __reduce__(self) -> tuple[type[list[Any]], tuple[list[Any]]]:
        return list, (list(self),)

    def __repr__(self) -> str:
        return f"a list of {len(self):,} requests"


class _Snapshot(Sequence[Operation], Growing):
    """The present state of a list that only grows, taken without copying the list."""

    def __init__(self, operations: list[Operation], in_flight: Iterable[int]) -> None:
        self._operations, self._positions = operations, range(len(operations))
        # A value of the plan never changes, but these operations will.
        self._copies = {position: copy(operations[position]) for position in in_flight}

    def __len__(self) -> int:
        return len(self._positions)

    def __iter__(self) -> Iterator[Operation]:
        return map(self._copies.get, self._positions, self._operations, strict=False)

    def __getitem__(self, index: Any) -> Any:
        if isinstance(index, slice):
            return [self[position] for position in self._positions[index]]
        position = self._positions[index]
        return self._copies.get(position, self._operations[position])

    def shared_with(self, other: Sequence[Any]) -> int | None:
        if not isinstance(other, _Snapshot) or other._operations is not self._operations:
            return None
        return min([len(self), len(other), *self._copies, *other._copies])


class RequestCollector:
    """Collector of a workload's requests, which goes through each part of the history once."""

    def __init__(self, workload: str) -> None:
        self._workload = workload
        self._seen = 0
        self._last_seen: Operation | None = None
        self._own: list[Operation] = []
        self._in_flight: list[int] = []
        """The positions of the requests that had not ended."""
        self._columns: _Columns = defaultdict(EarlierRounds)

    def requests(
        self, runs: Sequence[Workload], history: Sequence[Operation], origin: float = 0.0
    ) -> SentRequests:
        """A flow is no request, but each of its calls is one.

        The history does not say which client has sent a request, if the runs had different ones.
        """
        # The operations of other processes are merged into the history by their times.
        # A window gives only a part of the history, which may be shorter than the last one.
        is_shorter = len(history) < self._seen
        if is_shorter or (self._seen and history[self._seen - 1] is not self._last_seen):
            self._seen, self._own, self._in_flight = 0, [], []
        self._in_flight = [at for at in self._in_flight if self._own[at].ended < 0]
        for each in history[self._seen :]:
            if each.workload == self._workload and kind_of(each) != FLOW:
                if each.ended < 0:
                    self._in_flight.append(len(self._own))
                self._own.append(each)
        self._seen, self._last_seen = len(history), history[-1] if history else None
        clients = {each.client for each in runs if each.name == self._workload}
        sent = _Snapshot(self._own, self._in_flight)
        client = clients.pop() if len(clients) == 1 else None
        return SentRequests(client, sent, origin, self._columns)


class _Record(dict[str, Any]):
    """One request. What was sent is computed again from its arguments, if a plan reads it."""

    __slots__ = ("_declared",)

    def __init__(self, client: Client | None, operation: Operation, origin: float) -> None:
        super().__init__(
            operation=operation.f,
            outcome=operation.outcome.value,
            error=operation.error,
            node=operation.display_node,
            at=Instant.of(operation.invoked, origin),
            latency=operation.latency,
            arguments=list(operation.args),
            value=operation.value,
        )
        declared = self._declared = None if client is None else client.operations.get(operation.f)
        is_http = declared is not None and isinstance(declared.action, Http)
        if operation.code is not None or is_http or (client and client.over == "grpc"):
            self["code"] = self["status"] = operation.code

    def __contains__(self, name: object) -> bool:
        if name in _SENT_FIELDS and name not in self.keys():
            self._add_sent_field(str(name))
        return super().__contains__(name)

    def _add_sent_field(self, name: str) -> None:
        """A field stays absent if it depends on more than the arguments, as on a cookie."""
        if self._declared is None or not isinstance(request := self._declared.action, Http):
            return
        scope = Scope(dict(zip(self._declared.parameters, self["arguments"], strict=True)))
        source = getattr(request, _SENT_FIELDS[name])
        if reads_cookie(source):
            return
        with suppress(Missing):
            if name == "method":
                self[name] = inserted_text(source, scope).upper()
            elif name in ("path", "query"):
                self[name] = getattr(urlsplit(inserted_text(source, scope)), name)
            elif name == "json" and request.body is None:
                self[name] = None if source is NOTHING else deep_value(source, scope)
            elif name == "text" and request.json is NOTHING:
                self[name] = "" if source is None else inserted_text(source, scope)

    def __reduce__(self) -> tuple[type[dict[str, Any]], tuple[dict[str, Any]]]:
        return dict, ({name: self[name] for name in (*self, *_SENT_FIELDS) if name in self},)
