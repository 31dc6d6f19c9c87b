"""The History class, which records operations during a run and provides them to checkers."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from math import inf
from operator import attrgetter
from pathlib import Path

from planc_host.startup_tuning import CollectionsPaused
from planc_runtime.history.columnar_buffer import Columns
from planc_runtime.history.jsonl import SURROGATE_ERRORS, decode, encode
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import PROBE_OF, is_probe


class History:
    """Operations in order of invocation.

    `begin` records an operation before its request is sent, and `end` completes it when its outcome
    is known. An operation that is never completed has an unknown outcome. A load records into
    `columns` instead, and those operations are materialized on first access.
    """

    __slots__ = ("_operations", "columns")

    def __init__(self, operations: list[Operation] | None = None) -> None:
        self._operations = [] if operations is None else operations
        self.columns = Columns(self._operations)

    @property
    def operations(self) -> list[Operation]:
        if len(self.columns):
            with CollectionsPaused():
                self._operations.extend(self.columns.take())
        return self._operations

    def begin(self, operation: Operation) -> Operation:
        """Record an invocation, assigning its index and its event ordinal."""
        operations = self.operations
        operation.index = len(operations)
        operation.began = self._next_event()
        operations.append(operation)
        self.columns.first = len(operations)
        return operation

    def end(self, operation: Operation) -> Operation:
        """Record the completion of an operation whose outcome, value and completion time are
        set.
        """
        if operation.ended >= 0:
            raise ValueError(f"operation {operation.index} has already completed")
        operation.ended = self._next_event()
        return operation

    def merge(self, others: Sequence[Columns]) -> None:
        """Merge operations that other processes recorded on the same clock. No load may be running.

        Ordinals follow the timestamps, which are taken before a request is sent and after its
        response arrives. So no operation is ordered before another that it may have overlapped.
        """
        if not others:
            return
        for other in others:
            self.columns.clients |= other.clients
        with CollectionsPaused():
            merged = [*self.operations, *(each for other in others for each in other.take())]
            merged.sort(key=attrgetter("invoked", "began"))
            for index, each in enumerate(merged):
                each.index = index
            self._operations[:] = merged
            self.columns.first = len(merged)
            self.renumber()

    def renumber(self) -> None:
        """Reassign the event ordinals in time order. Events at equal times keep their order."""
        operations = self.operations
        # An event is a position in these lists. Tuples would take half as much as the operations.
        ordinals = [*(o.began, o.ended) for o in operations]
        times = [*(o.invoked, inf if o.completed is None else o.completed) for o in operations]
        events = [event for event, ordinal in enumerate(ordinals) if ordinal >= 0]
        events.sort(key=ordinals.__getitem__)
        del ordinals
        events.sort(key=times.__getitem__)
        for ordinal, event in enumerate(events):
            if event % 2:
                operations[event // 2].ended = ordinal
            else:
                operations[event // 2].began = ordinal
        self.columns.events = len(events)

    def _next_event(self) -> int:
        self.columns.events += 1
        return self.columns.events - 1

    def __reduce__(self) -> tuple[type[History], tuple[list[Operation]]]:
        return History, (self.operations,)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, History) and self.operations == other.operations

    __hash__ = None  # type: ignore[assignment]

    def __len__(self) -> int:
        return len(self._operations) + len(self.columns)

    def __iter__(self) -> Iterator[Operation]:
        return iter(self.operations)

    def __getitem__(self, index: int) -> Operation:
        return self.operations[index]

    def where(self, wanted: Callable[[Operation], bool]) -> History:
        """Return the operations that satisfy `wanted`, as a history of the same objects."""
        return History([operation for operation in self.operations if wanted(operation)])

    def of_workload(self, *names: str) -> History:
        """Return the operations of some workloads, with their probes and final reads.

        Final reads have no workload name. They belong to every workload that used the key in their
        cluster. A call may change the key through any cluster.
        """
        own = [o for o in self.operations if o.workload in names]
        keys, clusters = {repr(o.key) for o in own}, {o.cluster for o in own}

        def concerns_them(o: Operation) -> bool:
            if is_probe(o):
                return o.extra[PROBE_OF] in names
            return repr(o.key) in keys and (o.f != "final_read" or o.cluster in clusters)

        return self.where(lambda o: o.workload in names or (not o.workload and concerns_them(o)))

    def without_probes(self) -> History:
        """Return the other operations, or this history if it has no probes."""
        others = self.where(lambda operation: not is_probe(operation))
        return self if len(others) == len(self) else others

    def of_operation(self, f: str) -> History:
        """Return the operations with a given name."""
        return self.where(lambda operation: operation.f == f)

    def write_jsonl(self, path: Path) -> None:
        """Write one line per operation; the same history always gives the same bytes."""
        with path.open("w", encoding="utf-8", errors=SURROGATE_ERRORS, newline="\n") as file:
            file.writelines(encode(operation) + "\n" for operation in self.operations)

    @classmethod
    def read_jsonl(cls, path: Path) -> History:
        """Read a file written by `write_jsonl`. Raises ValueError with the number of a malformed
        line.
        """
        with path.open(encoding="utf-8") as file:
            return cls.from_lines(file)

    @classmethod
    def from_lines(cls, lines: Iterable[str]) -> History:
        operations = []
        for number, line in enumerate(lines, start=1):
            try:
                operations.append(decode(line))
            except (KeyError, TypeError, ValueError) as error:
                raise ValueError(f"line {number} is not an operation: {error}") from error
        return cls(operations)
