"""Generator of the operations that fill the slots of clumps."""

from collections import deque
from collections.abc import Callable, Iterator
from functools import cached_property
from typing import Any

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
)
from planc_runtime.workloads.spec import IN_TURN
from planc_runtime.workloads.stress.clumps import CHANGES, MIXED, READS, Slot, Wanted
from planc_runtime.workloads.unread_change_rule import UnreadChanges
from planc_vocabulary import load_rules
lazy from planc_runtime.workloads.session_read_rule import SessionReads

_MOST_UNREAD = 4


class ClumpGenerator(OperationGenerator):
    _URGENT_RULES = (UnreadChanges, LateWrites)
    _last_change: GeneratedOperation | None = None

    @cached_property
    def _unread(self) -> deque[str]:
        """The keys that changed last. Reads look at them before a write can hide a race."""
        return deque(maxlen=_MOST_UNREAD)

    @cached_property
    def _acknowledged(self) -> deque[list[str]]:
        """The keys of the latest acknowledged changes, which a node on another side has missed."""
        return deque(maxlen=_MOST_UNREAD)

    @cached_property
    def _changing(self) -> list[OperationKind]:
        return [e for e in self._kinds if self._spec.mix[e.name] and e not in self._reading]

    @property
    def shapes(self) -> tuple[str, ...]:
        """The shapes that the mix can fill now."""
        if not self._reading:
            return CHANGES
        return MIXED if self._changing and not self._mix.is_ahead(self._changing) else READS

    @property
    def may_share(self) -> bool:
        return self._spec.shares_keys and not self.is_filling_keys

    def fill(self, slot: Slot, process: int) -> GeneratedOperation:
        """Return the operation of a slot."""
        kind, sent = self._kind_for(slot), slot.clump.sent
        keys = self._keys_for(slot, kind) if self.may_share else []
        op = self._on_keys(kind, keys, process)
        is_rival = bool(keys and sent and slot.shares_key)
        if sent and not keys:
            op = self._apart(op, sent[::-1][: self._spec.keys.count - 1])
        elif sent and kind is sent[0][0] and "target" in kind.meaning.roles:
            op = reversed_transfer(sent[0], op) if self._rng.random() < 0.5 else op
        adjusted = self._adjusted(op, process, keeps_key=is_rival, meets_fault=slot.meets_fault)
        # A key that a rule has chosen must be left alone.
        if key_of(adjusted) == key_of(op):
            sent.append(adjusted)
            self._remember(adjusted)
        return adjusted

    def probe(self, process: int, *, changes: bool, is_served: bool) -> GeneratedOperation:
        """Return a side probe. `is_served` says that its node has served the one before it."""
        names = self._spec.probing_operations(changes=changes)
        kinds = [each for each in self._kinds if each.name in names]
        if not is_served:
            kinds = [each for each in kinds if each in self.interruptible] or kinds
        [kind] = self._rng.choices(kinds, [self._spec.mix[each.name] for each in kinds])
        keys: list[str] = []
        is_rival = not changes or (kind.meaning.verb == "txn" and self.may_share)
        if is_rival and self._acknowledged:
            keys = self._rng.choice(self._acknowledged)
        # A refused change would waste a reserved key.
        keeps_key = is_rival or not is_served
        return self._adjusted(self._on_keys(kind, keys, process), process, keeps_key=keeps_key)

    def record_success(self, op: GeneratedOperation, value: Any) -> None:
        super().record_success(op, value)
        if op[0] not in self._reading:
            self._acknowledged.append(keys_of(op))

    def _kind_for(self, slot: Slot) -> OperationKind:
        kind = self.kind()
        changes = [each for each, _ in slot.clump.sent if each not in self._reading]
        match slot.wanted:
            case Wanted.SAME:
                wanted = changes[-1:]
            case Wanted.READ:
                wanted = self._reading
            case Wanted.CHANGE:
                wanted = self._changing
            case Wanted.INTERRUPTIBLE:
                wanted = self.interruptible
            case _:
                wanted = []
        if not wanted or kind in wanted:
            return kind
        [other] = self._rng.choices(wanted, [self._spec.mix[each.name] for each in wanted])
        is_urgent = slot.wanted is Wanted.INTERRUPTIBLE
        return other if self._mix.exchange(kind, other, urgent=is_urgent) else kind

    def _keys_for(self, slot: Slot, kind: OperationKind) -> list[str]:
        """Return the keys that an operation reuses, or none if it draws its own."""
        clump = slot.clump
        if slot.shares_key and (keys := next(filter(None, map(keys_of, clump.sent[::-1])), None)):
            return keys
        if self._spec.keys.distribution in IN_TURN:
            return []
        if clump.key_point is not None:
            return [f"{self._spec.key_prefix}-{int(clump.key_point * self._spec.keys.count)}"]
        if kind in self._reading and kind.meaning.key is not None and self._unread:
            return [self._unread.pop()]
        if clump.resumes_key and not clump.sent and self._last_change is not None:
            return keys_of(self._last_change)
        return []

    def _remember(self, op: GeneratedOperation) -> None:
        if op[0] not in self._reading:
            self._last_change = op
            if (key := key_of(op)) is not None and key not in self._unread:
                self._unread.append(key)

    def _provoking_rules(
        self, clock: Callable[[], float], faults: FaultReader | None
    ) -> Iterator[Rule]:
        assert faults is not None
        spec, verbs = self._spec, self._by_verb.keys()
        moving = spec.rules if spec.moves_keys else frozenset()
        is_register = {"read", "write"} <= verbs and self._by_verb["read"].meaning.key is not None
        if load_rules.LONG_SESSIONS in moving:
            yield SessionReads()
        if load_rules.UNREAD_CHANGES in moving and is_register:
            yield UnreadChanges(faults, self._substitute)
        if load_rules.LATE_WRITES in moving and is_register:
            yield LateWrites(clock)
        if load_rules.FROZEN_KEYS in moving:
            yield FrozenKeys(spec, faults)
        if load_rules.ROUND_AMOUNTS in spec.rules:
            yield RoundAmounts(faults)
        if load_rules.SPARED_COUNTERS in moving and spec.keys.count > 1:
            yield SparedCounters(spec, faults)
        if load_rules.HELD_LOCK in spec.rules and {"acquire", "release"} <= verbs:
            yield HeldLock(spec, faults, self._substitute)
