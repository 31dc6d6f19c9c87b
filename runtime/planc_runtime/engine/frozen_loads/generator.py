"""Generator of the operations of bursts and volleys. It draws each kind independently."""

from __future__ import annotations

import itertools
import random
from bisect import bisect_right
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from planc_runtime.engine.frozen_loads.dirty_read_rule import DirtyReads
from planc_runtime.engine.frozen_loads.steering import FaultRule, Steering
from planc_runtime.engine.frozen_loads.visible_delete_rule import TimelyDeletes, VisibleDeletes
from planc_runtime.workloads.fault_rules import (
    FrozenKeys,
    HeldLock,
    LateWrites,
    RoundAmounts,
    SparedCounters,
)
from planc_runtime.workloads.fault_state import FaultReader
from planc_runtime.workloads.operation_generator import OperationGenerator
from planc_runtime.workloads.operation_rules import (
    GeneratedOperation,
    OperationKind,
    Rule,
    key_of,
    keys_of,
    reversed_transfer,
    with_key,
)
from planc_runtime.workloads.spec import (
    IN_TURN,
    LoadSpec,
)
from planc_runtime.workloads.unread_change_rule import UnreadChanges
from planc_vocabulary.operation_verbs import READING_VERBS

_MOST_BORROWED = 3
"""The turns that a reading kind may take in advance. More would distort a mix with few reads."""
_MOST_UNREAD = 4


class BurstGenerator(OperationGenerator):
    def __init__(
        self,
        steering: Steering,
        spec: LoadSpec,
        rng: random.Random,
        values: Iterator[int],
        clock: Callable[[], float],
        faults: FaultReader | None,
    ) -> None:
        self._steering, self.rereads = steering, steering.rereads
        super().__init__(spec, rng, values, clock, faults)
        self.kind = _chooser(self._kinds, list(itertools.accumulate(spec.mix.values())), rng.random)
        self._borrowed: dict[str, list[OperationKind]] = {}
        """The kinds that twins have displaced, by the name of the twin's kind."""
        self._unread: deque[Any] = deque(maxlen=_MOST_UNREAD)
        self.changes_data = not READING_VERBS.issuperset(self._by_verb)
        self.may_fill_cache = all(
            any(kind.meaning.key is not None for kind in each)
            for each in (self._reading, self.interruptible)
        )
        """True if it both reads and changes single keys."""

    def next(self, process: int) -> GeneratedOperation:
        """Return the next operation of a process."""
        kind = self._repaid_kind() if self._borrowed else self.kind()
        return self._adjusted((kind, kind.arguments(process)), process)

    def draw(self, process: int) -> tuple[GeneratedOperation, bool]:
        """Like `next`, and return whether others may use its key, which no rule has chosen."""
        op = self._steered(self._repaid_kind(), process)
        adjusted = self._adjusted(op, process)
        return adjusted, key_of(adjusted) == key_of(op)

    def read_soon(self, burst: Sequence[GeneratedOperation]) -> None:
        """Have the next reads look at what a burst changed, before a write hides the damage."""
        keys = (key_of(op) for op in burst if op[0].meaning.verb not in READING_VERBS)
        if self._spec.keys.distribution not in IN_TURN:
            self._unread.extend(key for key in keys if key is not None and key not in self._unread)

    def _steered(self, kind: OperationKind, process: int) -> GeneratedOperation:
        op = kind, kind.arguments(process)
        reads_key = kind.meaning.verb == "read" and kind.meaning.key is not None
        return with_key(op, self._unread.pop()) if reads_key and self._unread else op

    def for_volley(self, process: int, *, ahead: bool) -> GeneratedOperation:
        """Return an operation of an `interruptible` kind. One that is `ahead` should end."""
        kind = self._rng.choice(self.interruptible)
        return self._adjusted((kind, kind.arguments(process)), process, meets_fault=not ahead)

    def rival(
        self, leader: GeneratedOperation, process: int, *, twin: bool, opposite: bool = False
    ) -> GeneratedOperation:
        """Return an operation on the keys of another. A twin is of its kind; an opposite reads."""
        wanted = leader[0] if twin else None
        if opposite and self._reading:
            wanted = self._rng.choice(self._reading)
            wanted = wanted if len(self._borrowed.get(wanted.name, ())) < _MOST_BORROWED else None
        kind = self._borrowed_kind(wanted)
        keys = keys_of(leader)
        op = self._on_keys(kind, keys, process)
        if keys and twin and "target" in kind.meaning.roles and self._rng.random() < 0.5:
            op = reversed_transfer(leader, op)
        return self._adjusted(op, process, keeps_key=True)

    def neighbour(
        self, others: Sequence[GeneratedOperation], process: int, *, twin: bool = False
    ) -> GeneratedOperation:
        """Return an operation on a key that some other operations do not use, if there is one."""
        kind = self._borrowed_kind(others[0][0] if twin else None)
        return self._adjusted(self._apart(self._steered(kind, process), others), process)

    def _borrowed_kind(self, wanted: OperationKind | None) -> OperationKind:
        """Draw a kind, or give its turn to the wanted one, which pays it back later."""
        kind = self._repaid_kind()
        if wanted is None or kind is wanted:
            return kind
        self._borrowed.setdefault(wanted.name, []).append(kind)
        return wanted

    def _repaid_kind(self) -> OperationKind:
        """Draw a kind. One that a twin has borrowed yields its turn, which keeps the mix."""
        kind = self.kind()
        if (displaced := self._borrowed.get(kind.name)) is None:
            return kind
        if len(displaced) == 1:
            del self._borrowed[kind.name]
        return displaced.pop()

    def _exchange(self, kind: OperationKind, wanted: OperationKind) -> bool:
        return True

    def _provoking_rules(
        self, clock: Callable[[], float], faults: FaultReader | None
    ) -> Iterator[Rule]:
        spec, bursts, verbs = self._spec, self._steering.bursts, self._by_verb.keys()
        if bursts is not None and VisibleDeletes.applies_to(spec, bursts):
            yield TimelyDeletes(self._substitute) if bursts.postpones_deletes else VisibleDeletes()
        if self.rereads:
            from planc_runtime.workloads.session_read_rule import SessionReads

            yield SessionReads()
        if faults is None:
            return
        rules = self._steering.fault_rules
        reads_keys = "read" in verbs and self._by_verb["read"].meaning.key is not None
        if FaultRule.UNREAD_CHANGES in rules and reads_keys and "write" in verbs:
            yield UnreadChanges(faults, None if bursts and bursts.measured else self._substitute)
        if FaultRule.DIRTY_READS in rules and {"read", "write"} <= verbs:
            yield DirtyReads(faults, self._substitute)
        if FaultRule.LATE_WRITES in rules and {"read", "write"} <= verbs:
            yield LateWrites(clock, reads_again=bool(bursts and bursts.orders_races))
        if FaultRule.FROZEN_KEYS in rules:
            yield FrozenKeys(spec, faults)
        if FaultRule.ROUND_AMOUNTS in rules:
            yield RoundAmounts(faults)
        if FaultRule.SPARED_COUNTERS in rules and spec.keys.count > 1:
            yield SparedCounters(spec, faults)
        if FaultRule.HELD_LOCK in rules and {"acquire", "release"} <= verbs:
            yield HeldLock(spec, faults, self._substitute)


def _chooser(
    kinds: Sequence[OperationKind], shares: Sequence[float], random: Callable[[], float]
) -> Callable[[], OperationKind]:
    """Return a function that chooses an operation kind by cumulative weights."""
    total = shares[-1]
    # If rounding exceeds the total weight, the last kind is chosen.
    every = (*kinds, kinds[-1])
    return lambda: every[bisect_right(shares, random() * total)]
