"""Generators that inject stale, aborted and garbage reads into a history of transactions.

Each checked history contains one transaction and its neighbours, restricted to that transaction's
keys. Removing steps keeps a valid history valid as long as the writers of all remaining reads stay.
List elements whose writers were removed are removed too.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.transactions.transaction_parser import Step, Transaction, transactions
from planc_runtime.detection_power.anomaly_types import InjectedAnomaly, RecordedRun
from planc_runtime.detection_power.history_sampling import shuffled
from planc_runtime.history import History, Operation, Outcome

_NEIGHBOURS = 20
"""The number of neighbouring transactions on each side that are checked with the modified one."""
_GARBAGE = "a value that was never written"


class _Log:
    """The transactions in order of invocation, and the writers of each value."""

    def __init__(self, recorded: RecordedRun) -> None:
        self.all = transactions(History(list(recorded.operations)))
        self.writers: dict[tuple[Hashable, Hashable], list[Transaction]] = defaultdict(list)
        self.lists: set[Hashable] = set()
        for transaction in self.all:
            for step in transaction.steps:
                if step.f != "r":
                    self.writers[step.key, step.value].append(transaction)
                if step.f == "append":
                    self.lists.add(step.key)

    def reads(self, recorded: RecordedRun) -> Iterator[tuple[int, int]]:
        """Yield (transaction, step) for one random read of each transaction, in random order."""
        for place in shuffled(range(len(self.all)), recorded.rng):
            transaction = self.all[place]
            reads = [n for n, step in enumerate(transaction.steps) if step.f == "r"]
            if transaction.committed and reads:
                yield place, recorded.rng.choice(reads)

    def around(self, place: int, wrong: Step, at: int) -> list[Operation]:
        """Return a transaction with one step replaced, together with its neighbours."""
        near = self.all[max(0, place - _NEIGHBOURS) : place + _NEIGHBOURS + 1]
        keys = {step.key for step in self.all[place].steps}
        inside = {id(transaction) for transaction in near}
        copies: dict[int, Operation] = {}
        for transaction in near:
            steps = transaction.steps
            if transaction is self.all[place]:
                steps = [*steps[:at], wrong, *steps[at + 1 :]]
            relevant_steps = [self._seen(step, inside) for step in steps if step.key in keys]
            copies[transaction.operation.index] = _operation(transaction.operation, relevant_steps)
            for step in relevant_steps:
                if step.f == "r" and step.key not in self.lists:
                    self._add_writers(step, copies, inside)
        return [copy for copy in copies.values() if copy.args[0]]

    def _seen(self, step: Step, inside: set[int]) -> Step:
        """Return a read of a list without the elements whose writers are not included."""
        if step.f != "r" or step.key not in self.lists or not isinstance(step.value, (list, tuple)):
            return step
        return step._replace(
            value=[each for each in step.value if self._has_included_writer(step.key, each, inside)]
        )

    def _has_included_writer(self, key: Hashable, element: Any, inside: set[int]) -> bool:
        """Return whether an element's writer is among the neighbours, or the element has no
        writer.
        """
        writers = self.writers.get((key, canonical(element)), ())
        return not writers or any(id(writer) in inside for writer in writers)

    def _add_writers(self, step: Step, copies: dict[int, Operation], inside: set[int]) -> None:
        for writer in self.writers.get((step.key, canonical(step.value)), ()):
            if id(writer) not in inside:
                writes = [s for s in writer.steps if s.f != "r" and s.key == step.key]
                copies[writer.operation.index] = _operation(writer.operation, writes)


def _operation(operation: Operation, steps: Sequence[Step]) -> Operation:
    requested = [[step.f, step.key, None if step.f == "r" else step.value] for step in steps]
    found = [[*step] for step in steps] if operation.outcome is Outcome.OK else None
    return replace(operation, f="txn", args=(requested,), value=found)


def stale_snapshots(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a transaction read the predecessor of the version that it read."""
    log = _Log(recorded)
    for place, at in log.reads(recorded):
        step = log.all[place].steps[at]
        older = _older(log, step)
        if canonical(older) != canonical(step.value):
            copy = log.around(place, step._replace(value=older), at)
            yield InjectedAnomaly("stale reads", copy, certain=False)


def _older(log: _Log, step: Step) -> Any:
    """Return the previous version. For a register it is what the writer had read, or else None."""
    if isinstance(step.value, (list, tuple)):
        return list(step.value[:-1])
    for writer in log.writers.get((step.key, canonical(step.value)), ()):
        for other in writer.steps:
            if other.f == "r" and other.key == step.key:
                return other.value
    return None


def dirty_reads(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Abort a transaction whose write was read."""
    log = _Log(recorded)
    for place, at in log.reads(recorded):
        step = log.all[place].steps[at]
        listed = isinstance(step.value, (list, tuple))
        value = (step.value[-1] if step.value else None) if listed else step.value
        writers = log.writers.get((step.key, canonical(value)), ())
        if len(writers) == 1 and writers[0] is not log.all[place]:
            written = Step("append" if listed else "w", step.key, canonical(value))
            undone = replace(writers[0].operation, outcome=Outcome.FAIL)
            read = step._replace(value=[value] if listed else value)
            copy = [_operation(undone, [written]), _operation(log.all[place].operation, [read])]
            yield InjectedAnomaly("dirty reads", copy)


def garbage_reads(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a transaction read a value that was never written to that key."""
    log = _Log(recorded)
    for place, at in log.reads(recorded):
        step = log.all[place].steps[at]
        listed = step.key in log.lists
        wrong = step._replace(value=[_GARBAGE] if listed else _GARBAGE)
        yield InjectedAnomaly("reads from nowhere", log.around(place, wrong, at), certain=False)
