"""Columnar buffer in which a load records its operations.

A million operations take a few arrays instead of a million objects, which would fill memory and
cause garbage collection pauses in the load generator. Invocations and completions are recorded
separately, with their numbers packed into bytes and their other fields in a flat list.
"""

from struct import Struct
from typing import Any, NamedTuple

from planc_runtime.history.operation import Operation, Outcome, SpilledOperation
from planc_runtime.history.spilled_values import (
    SPILL_SIZE,
    STAND_INS,
    SpilledArguments,
    spilled,
    spilled_arguments,
)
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
    may_be_large: bool = False
    """Whether its arguments may be large. Other loads need not pay for looking at them."""


class Completion(NamedTuple):
    """The fields of a completion that many operations share."""

    outcome: Outcome = Outcome.UNKNOWN
    error: str | None = None
    node: str | None = None
    error_class: ReplyClass | None = None
    extra: dict[str, Any] | None = None
    code: int | str | None = None


_SMALL = frozenset({type(None), bool, int, float})
_BEGUN = Struct("qddq")
"""The numbers of an invocation: its process, intended time, actual time and event ordinal."""
_OVER = Struct("qdq")
"""The numbers of a completion: the row of its invocation, its time and its event ordinal."""
_pack_begun, _pack_over = _BEGUN.pack, _OVER.pack


class Columns:
    """Operations that are not yet materialized. Those before index `first` are already objects."""

    def __init__(self, materialized: list[Operation]) -> None:
        """Create a buffer that continues a list, whose operations may still be in flight.

        It must not refer to its history. With that cycle, each history that a check derives would
        keep its operations until a full garbage collection.
        """
        self.first = len(materialized)
        self.events = 0
        """The number of invocations and completions so far, which is the next event ordinal."""
        self.clients: dict[int, int] = {}
        """The first process of a client, by each of its later processes."""
        self._materialized = materialized
        self._rows = 0
        self._clear()

    def __len__(self) -> int:
        return self._rows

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
        self._begun += _pack_begun(process, intended, invoked, event)
        self._requests += (invocation, spilled_arguments(args) if invocation.may_be_large else args)
        return self.first + row

    def end(self, index: int, completed: float, ending: Completion, value: Any) -> None:
        """Record the completion of an operation."""
        if type(value) not in _SMALL and (type(value) is not str or len(value) >= SPILL_SIZE):
            value = spilled(value)
        if (row := index - self.first) < 0:
            self._end_late(index, completed, ending, value)
            return
        event = self.events
        self.events = event + 1
        self._over += _pack_over(row, completed, event)
        self._results += (ending, value)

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
        """Complete one operation and invoke the next. A large value must be `spilled`."""
        if (over := index - self.first) < 0:
            self._end_late(index, now, ending, value)
            return self.begin(invocation, process, args, now, now)
        event, row = self.events, self._rows
        self.events, self._rows = event + 2, row + 1
        self._over += _pack_over(over, now, event)
        self._results += (ending, value)
        self._begun += _pack_begun(process, now, now, event + 1)
        self._requests += (invocation, spilled_arguments(args) if invocation.may_be_large else args)
        return self.first + row

    def renew(self, process: int, successor: int) -> None:
        """Record that a client continues as a new process."""
        self.clients[successor] = self.clients.get(process, process)

    def take(self) -> list[Operation]:
        """Return the operations as objects and empty the buffer."""
        operations = self._invoked()
        over, results = self._over, iter(self._results)
        self.first += self._rows
        self._clear()  # The completions can reuse the memory of the invocations.
        for (row, completed, ended), ending, value in zip(
            _OVER.iter_unpack(over), results, results, strict=True
        ):
            _complete(operations[row], completed, ended, ending, value)
        return operations

    def _invoked(self) -> list[Operation]:
        """Return the operations as they were in flight."""
        requests = iter(self._requests)
        rows = zip(_BEGUN.iter_unpack(self._begun), requests, requests, strict=True)
        # Memory grows with the operations, so they share equal times and their empty `extra`.
        operations, no_extra = [], dict[str, Any]()
        for index, (numbers, invocation, args) in enumerate(rows, self.first):
            process, intended, invoked, began = numbers
            cluster, displays_cluster = invocation.cluster_tag
            operation = (SpilledOperation if type(args) is SpilledArguments else Operation)(
                index,
                process,
                invocation.f,
                args,
                invoked if intended == invoked else intended,
                invoked,
                workload=invocation.workload,
                extra=invocation.extra or no_extra,
                began=began,
                means=invocation.means,
                cluster=cluster,
                displays_cluster=displays_cluster,
            )
            operations.append(operation)
        return operations

    def _end_late(self, index: int, completed: float, ending: Completion, value: Any) -> None:
        """Complete an operation that was materialized while it was in flight."""
        operation = self._materialized[index]
        if operation.ended >= 0:
            raise ValueError(f"operation {index} has already completed")
        _complete(operation, completed, self.events, ending, value)
        self.events += 1

    def _clear(self) -> None:
        self._rows = 0
        self._begun, self._over = bytearray(), bytearray()
        self._requests: list[Any] = []
        """The `Invocation` and the arguments of each entry of `_begun`."""
        self._results: list[Any] = []
        """The `Completion` and the value of each entry of `_over`."""


def _complete(
    operation: Operation, completed: float, ended: int, ending: Completion, value: Any
) -> None:
    operation.completed, operation.ended, operation.value = completed, ended, value
    operation.outcome, operation.error, operation.node, operation.error_class, extra, code = ending
    operation.code = code
    if extra:
        operation.extra = operation.extra | extra
    if type(value) in STAND_INS:
        operation.__class__ = SpilledOperation
