"""Columnar buffer in which a load records its operations.

A million operations take a few arrays instead of a million objects, which would fill memory and
cause garbage collection pauses in the load generator. Invocations and completions are buffered
separately and moved into the arrays in batches.
"""

from __future__ import annotations

from array import array
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.history.padding_compression import LARGE, InternTable
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.cluster_tag import NO_CLUSTER, ClusterTag
from planc_vocabulary.operation_semantics import Meaning


class Invocation(NamedTuple):
    """The fields of an invocation that many operations share."""

    f: str
    workload: str = ""
    means: Meaning | None = None
    extra: dict[str, Any] | None = None
    cluster_tag: ClusterTag = NO_CLUSTER


class Completion(NamedTuple):
    """The fields of a completion that many operations share."""

    outcome: Outcome = Outcome.UNKNOWN
    error: str | None = None
    node: str | None = None
    error_class: ReplyClass | None = None
    extra: dict[str, Any] | None = None


Late = Callable[[int, float, Completion, Any], None]

_OPEN = Completion()
_BATCH_SIZE = 256
"""The number of operations per batch."""


class Columns:
    """Operations that are not yet materialized. Those before index `first` are already objects."""

    def __init__(self, late: Late) -> None:
        """Create a buffer. `late` completes an operation that was materialized while it was in
        flight.
        """
        self.first = 0
        self.events = 0
        """The number of invocations and completions so far, which is the next event ordinal."""
        self.clients: dict[int, int] = {}
        """The first process of a client, by each of its later processes."""
        self._late = late
        self._copies = InternTable()
        self._rows = 0
        self._clear()

    def __len__(self) -> int:
        return self._rows

    def __getstate__(self) -> dict[str, Any]:
        """Pickle the columns without the callback, which refers to the history."""
        self._flush()
        return {**vars(self), "_late": None}

    def begin(
        self,
        invocation: Invocation,
        process: int,
        args: tuple[Any, ...],
        intended: float,
        invoked: float,
    ) -> int:
        """Record an invocation before its request is sent, and return its index."""
        event, row = self.events, self._rows
        self.events, self._rows = event + 1, row + 1
        self._begun.append((invocation, process, args, intended, invoked, event))
        if not row % _BATCH_SIZE:
            self._flush()
        return self.first + row

    def end(self, index: int, completed: float, ending: Completion, value: Any) -> None:
        """Record the completion of an operation."""
        if type(value) is str and len(value) >= LARGE:
            value = self._copies.shared(value)
        if (row := index - self.first) < 0:
            self._late(index, completed, ending, value)
            return
        event = self.events
        self.events = event + 1
        self._over.append((row, completed, ending, value, event))

    def go_on(
        self,
        index: int,
        now: float,
        ending: Completion,
        value: Any,
        invocation: Invocation,
        process: int,
        args: tuple[Any, ...],
    ) -> int:
        """Complete one operation and invoke the next at the same time."""
        if (over := index - self.first) < 0:
            self._late(index, now, ending, value)
            return self.begin(invocation, process, args, now, now)
        event, row = self.events, self._rows
        self.events, self._rows = event + 2, row + 1
        self._over.append((over, now, ending, value, event))
        self._begun.append((invocation, process, args, now, now, event + 1))
        if not row % _BATCH_SIZE:
            self._flush()
        return self.first + row

    def renew(self, process: int, successor: int) -> None:
        """Record that a client continues as a new process."""
        self.clients[successor] = self.clients.get(process, process)

    def take(self) -> Iterator[Operation]:
        """Yield the operations as objects and empty the buffer."""
        self._flush()
        invocations = zip(*self._of_begun, strict=True)
        rows, completed, endings, values, ended = self._of_over
        positions = array("q", [-1]) * self._rows
        for position, row in enumerate(rows):
            positions[row] = position
        first = self.first
        self.first += self._rows
        self._clear()
        for index, (position, row) in enumerate(zip(positions, invocations, strict=True), first):
            invocation, process, args, intended, invoked, began = row
            over = position >= 0
            end = endings[position] if over else _OPEN
            cluster, displays_cluster = invocation.cluster_tag
            yield Operation(
                index,
                process,
                invocation.f,
                args,
                intended,
                invoked,
                completed[position] if over else None,
                end.outcome,
                values[position] if over else None,
                end.error,
                invocation.workload,
                end.node,
                (invocation.extra or {}) | end.extra if end.extra else invocation.extra or {},
                began=began,
                ended=ended[position] if over else -1,
                means=invocation.means,
                error_class=end.error_class,
                cluster=cluster,
                displays_cluster=displays_cluster,
            )

    def _flush(self) -> None:
        """Move the buffered events into the columns."""
        for buffered, columns in ((self._begun, self._of_begun), (self._over, self._of_over)):
            for column, parts in zip(columns, zip(*buffered, strict=True), strict=False):
                column.extend(parts)
            buffered.clear()

    def _clear(self) -> None:
        self._rows = 0
        self._begun: list[tuple[Invocation, int, tuple[Any, ...], float, float, int]] = []
        self._over: list[tuple[int, float, Completion, Any, int]] = []
        self._of_begun: tuple[Any, ...] = ([], array("q"), [], array("d"), array("d"), array("q"))
        self._of_over: tuple[Any, ...] = (array("q"), array("d"), [], [], array("q"))
