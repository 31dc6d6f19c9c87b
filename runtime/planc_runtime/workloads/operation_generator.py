"""Random generator of a workload's operations, keys and values.

Every generated value is unique within its scenario. A history with distinct values can be checked
in near-linear time, and each read identifies its writer (Gibbons and Korach, 1997).
"""

from __future__ import annotations

import itertools
import random
import time
from bisect import bisect_right
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from planc_runtime.history.columnar_buffer import Invocation
from planc_runtime.history.operation_kinds import FLOW, KIND
from planc_runtime.history.padding_compression import FILL
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads.fault_rules import (
    DirtyReads,
    FaultReader,
    FrozenKeys,
    HeldLock,
    LateWrites,
    RoundAmounts,
    SparedCounters,
)
from planc_runtime.workloads.fencing_token_rule import FencingTokens
from planc_runtime.workloads.key_reservation_rules import ReservedElements, ReservedKeys
from planc_runtime.workloads.nonempty_queue_rule import Backlog
from planc_runtime.workloads.operation_rules import (
    GeneratedOperation,
    OperationKind,
    Rule,
    key_of,
    with_key,
)
from planc_runtime.workloads.session_read_rule import SessionReads
from planc_runtime.workloads.spec import (
    IN_TURN,
    LARGEST_AMOUNT,
    FaultRule,
    KeySpace,
    LoadSpec,
    OperationShape,
    ValueShape,
)
from planc_runtime.workloads.unread_change_rule import UnreadChanges
from planc_runtime.workloads.value_pool import ValuePool
from planc_runtime.workloads.visible_delete_rule import TimelyDeletes, VisibleDeletes
from planc_vocabulary.operation_semantics import GENERATED_ROLES, Meaning
from planc_vocabulary.operation_verbs import READING_VERBS, STEPS, canonical_verb

_MAX_CACHED_KEYS = 1 << 16
"""Maximum number of precomputed key names."""
_REDRAWS = 100
"""Attempts to draw a key that a burst does not use yet."""
_MOST_BORROWED = 3
"""The turns that a reading kind may take in advance. More would distort a mix with few reads."""
_MOST_UNREAD = 4
_TAKING = frozenset({"dequeue", "pop", "delete", "remove", "acquire", "release", "renew"})
"""An unknown outcome of one of these excuses a loss, or leaves a lock held."""


class OperationGenerator:
    """The operation generator of one workload run. It is deterministic for a given random
    source.
    """

    def __init__(
        self,
        spec: LoadSpec,
        rng: random.Random,
        values: Iterator[int],
        clock: Callable[[], float] = time.monotonic,
        faults: FaultReader | None = None,
    ) -> None:
        self._spec = spec
        self._rng = rng
        self._values = values
        turns = itertools.count(spec.part, spec.parts)
        self._keys = KeyGenerator(spec.key_prefix, spec.keys, rng, turns)
        self._generated = (
            spec.values.generated[turn % len(spec.values.generated)]
            for turn in itertools.count(spec.part, spec.parts)
        )
        self._borrowed: dict[str, list[OperationKind]] = {}
        """The kinds that twins have displaced, by the name of the twin's kind."""
        self._unread: deque[Any] = deque(maxlen=_MOST_UNREAD)
        self._known: dict[str, Any] = {}
        self._sequences: dict[int, Iterator[int]] = {}
        shares = list(itertools.accumulate(spec.mix.values()))
        self._steps = [STEPS[verb] for verb in spec.steps.shares]
        self._step_shares = list(itertools.accumulate(spec.steps.shares.values()))
        self._value_pool = ValuePool(spec, rng)
        kinds = [self._kind(name) for name in spec.mix]
        self.kind = _chooser(kinds, shares, rng.random)
        """Returns the kind of the next operation."""
        self._by_verb = {k.meaning.verb: k for k in reversed(kinds) if spec.mix[k.name]}
        self.changes_data = not READING_VERBS.issuperset(self._by_verb)
        used = [kind for kind in kinds if spec.mix[kind.name]]
        self._reading = [kind for kind in used if kind.meaning.verb in READING_VERBS]
        self.interruptible = [k for k in used if k.meaning.verb not in READING_VERBS | _TAKING]
        """The kinds that change data, and whose interruption leaves the history decidable."""
        self.may_fill_cache = all(
            any(kind.meaning.key is not None for kind in each)
            for each in (self._reading, self.interruptible)
        )
        """True if it both reads and changes single keys."""
        self.rereads = spec.rereads
        self._elements: ReservedElements | None = None
        # A later rule can overrule the key that an earlier one has chosen.
        self._rules: list[Rule] = []
        if spec.bursts is not None and VisibleDeletes.applies_to(spec):
            is_timely = spec.bursts.postpones_deletes
            self._rules.append(TimelyDeletes(self._substitute) if is_timely else VisibleDeletes())
        self._rules += [SessionReads()] if spec.rereads else []
        self._rules += [*self._fault_rules(spec, clock, faults), *self._rules_for(spec, clock)]
        swaps = any("old" in k.meaning.roles for k in kinds)
        self.needs_replies = bool(self._value_pool or self._rules or swaps)
        """True if the generator needs the replies to earlier operations."""

    def next(self, process: int) -> GeneratedOperation:
        """Return the next operation of a process."""
        kind = self._repaid_kind() if self._borrowed else self.kind()
        return self._adjusted((kind, kind.arguments(process)), process)

    def _adjusted(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        for rule in self._rules:
            op = rule.adjust(op, process)
        return op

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
        op = kind, kind.arguments(process)
        if ahead:
            return self._adjusted(op, process)
        for rule in self._rules:
            op = rule.adjust_volley(op, process)
        return op

    def rival(
        self, leader: GeneratedOperation, process: int, *, twin: bool, opposite: bool = False
    ) -> GeneratedOperation:
        """Return an operation on the keys of another. A twin is of its kind; an opposite reads."""
        wanted = leader[0] if twin else None
        if opposite and self._reading:
            wanted = self._rng.choice(self._reading)
            wanted = wanted if len(self._borrowed.get(wanted.name, ())) < _MOST_BORROWED else None
        kind = self._borrowed_kind(wanted)
        keys = _keys_of(leader)
        if not keys:
            op = kind, kind.arguments(process)
        elif kind.meaning.verb == "txn":
            op = kind, (self._transaction(keys),)
        else:
            op = kind, self._arguments_on(keys[0], kind.name, kind.meaning, process)
            if twin and "target" in kind.meaning.roles and self._rng.random() < 0.5:
                op = _reversed(leader, op)
        for rule in self._rules:
            op = rule.adjust_rival(op, process)
        return op

    def neighbour(
        self, others: Sequence[GeneratedOperation], process: int, *, twin: bool = False
    ) -> GeneratedOperation:
        """Return an operation on a key that some other operations do not use, if there is one."""
        kind = self._borrowed_kind(others[0][0] if twin else None)
        taken = {key_of(each) for each in others} - {None}
        op = self._steered(kind, process)
        may_redraw = self._spec.keys.distribution not in IN_TURN
        for _ in range(_REDRAWS if may_redraw else 0):
            if key_of(op) not in taken:
                break
            op = with_key(op, self._keys.draw(for_write=True))
        return self._adjusted(op, process)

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

    @property
    def is_filling_keys(self) -> bool:
        """Whether the load takes its keys in turn, and has not yet used each of them."""
        return self._spec.keys.distribution in IN_TURN and not self._keys.has_wrapped

    def _fault_rules(
        self, spec: LoadSpec, clock: Callable[[], float], faults: FaultReader | None
    ) -> Iterator[Rule]:
        # A forked worker does not learn of faults.
        if faults is None or spec.parts > 1:
            return
        verbs = self._by_verb.keys()
        reads_keys = "read" in verbs and self._by_verb["read"].meaning.key is not None
        if FaultRule.UNREAD_CHANGES in spec.fault_rules and reads_keys and "write" in verbs:
            is_measured = spec.bursts is not None and spec.bursts.measured
            yield UnreadChanges(faults, None if is_measured else self._substitute)
        if FaultRule.DIRTY_READS in spec.fault_rules and {"read", "write"} <= verbs:
            yield DirtyReads(faults, self._substitute)
        if FaultRule.LATE_WRITES in spec.fault_rules and {"read", "write"} <= verbs:
            yield LateWrites(clock, reads_again=bool(spec.bursts and spec.bursts.orders_races))
        if FaultRule.FROZEN_KEYS in spec.fault_rules:
            yield FrozenKeys(spec, faults)
        if FaultRule.ROUND_AMOUNTS in spec.fault_rules:
            yield RoundAmounts(faults)
        if FaultRule.SPARED_COUNTERS in spec.fault_rules and spec.keys.count > 1:
            yield SparedCounters(spec, faults)
        if FaultRule.HELD_LOCK in spec.fault_rules and {"acquire", "release"} <= verbs:
            yield HeldLock(spec, faults, self._substitute)

    def _rules_for(self, spec: LoadSpec, clock: Callable[[], float]) -> Iterator[Rule]:
        if spec.grants is not None:
            yield FencingTokens(spec, spec.grants, self._substitute)
        if spec.backlog and Backlog.applies_to(spec):
            yield Backlog(spec, self._substitute)
        if spec.reservation is not None and ReservedKeys.applies_to(spec):
            yield ReservedKeys(spec, spec.reservation, clock)
        elif spec.reservation is not None and ReservedElements.applies_to(spec):
            self._elements = ReservedElements(spec, spec.reservation, clock)
            yield self._elements

    def _substitute(self, verb: str, key: Any, process: int) -> GeneratedOperation:
        kind = self._by_verb[verb]
        op = kind, kind.arguments(process)
        return op if key is None else with_key(op, key)

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        """Record the response to the operation that `next` returned for a process."""
        if reply.outcome is Outcome.OK and not (self._elements and self._elements.keeps(process)):
            self.record_success(op, reply.value)
        for rule in self._rules:
            rule.ended(op, process, reply)

    def replaced(self, process: int, successor: int) -> None:
        """Record that a client continues as a new process."""
        for rule in self._rules:
            rule.replaced(process, successor)

    def _kind(self, name: str) -> OperationKind:
        shape = self._spec.operations[name]
        meaning, invocation = shape.meaning, invocation_of(shape, self._spec)
        return OperationKind(name, meaning, invocation, self._argument_generator(name, meaning))

    def _argument_generator(self, name: str, meaning: Meaning) -> Callable[[int], tuple[Any, ...]]:
        """Return the argument generator of an operation. Common signatures have specialized
        ones.
        """
        if meaning.verb == "txn":
            return lambda process: (self._transaction(),)
        roles, values = meaning.roles, self._values
        writes = "old" in roles or meaning.verb in ("write", "append")
        draw = self._keys.key_generator(for_write=writes)
        if roles == ("key",):
            return self._keys.key_only_generator(for_write=writes)
        refers = self._value_pool.refers(name)
        if roles == ("key", "value") and not refers and self._spec.values == ValueShape():
            return lambda process: (draw(), str(next(values)))
        return lambda process: self._arguments_on(draw(), name, meaning, process)

    def _arguments_on(self, key: str, name: str, meaning: Meaning, process: int) -> tuple[Any, ...]:
        args = [self._argument(role, key, process) for role in meaning.roles]
        if self._value_pool.refers(name):
            self._value_pool.draw(name, meaning, args)
        return tuple(args)

    def record_success(self, op: GeneratedOperation, value: Any) -> None:
        """Record a successful operation for later ones to refer to.

        The generator keeps the latest known value of each key, so that a cas can succeed, and the
        values that the operation added.
        """
        kind, drawn_args = op
        self._value_pool.record_success(kind.name, kind.meaning, drawn_args)
        args = [drawn_args[place] for place in kind.meaning.order]
        match kind.meaning.verb:
            case "read" if args:
                self._known[args[0]] = value
            case "write" | "cas" if len(args) > 1:
                self._known[args[0]] = args[-1]

    def _argument(self, role: str, key: str, process: int) -> Any:
        if role == "key":
            return key
        if self._spec.values.generated and role in GENERATED_ROLES:
            return next(self._generated)
        match role:
            case "part":
                return key
            case "target":
                return self._keys.draw(for_write=True)
            case "old":
                return self._known.get(key)
            case "amount" | "ttl":
                return self._rng.randint(1, LARGEST_AMOUNT)
            case "client":
                return f"c{process}{self._spec.client_suffix}"
            case "sequence":
                return next(self._sequences.setdefault(process, itertools.count(1)))
            case "number":
                return next(self._values)
            case _:
                return self._value()

    def _value(self) -> str:
        return padded_value(next(self._values), self._spec.values, self._rng)

    def _transaction(self, keys: Sequence[str] = ()) -> list[list[Any]]:
        """Generate micro-operations on lists or registers, in Elle's form: [f, key, value]."""
        steps: list[list[Any]] = []
        shape = self._spec.steps
        for _ in range(self._rng.randint(shape.low, shape.high)):
            key = self._rng.choice(keys) if keys else self._keys.draw(for_write=True)
            at = bisect_right(self._step_shares, self._rng.random())
            f = self._steps[min(at, len(self._steps) - 1)]
            steps.append([f, key, None if f == "r" else next(self._values)])
        return steps


def _reversed(transfer: GeneratedOperation, other: GeneratedOperation) -> GeneratedOperation:
    """Return a transfer in the opposite direction, which takes the same locks in another order."""
    roles = transfer[0].meaning.roles
    given = dict(zip(roles, transfer[1], strict=True))
    ends = {"key": given["target"], "target": given.get("key", given["target"])}
    return other[0], tuple(ends.get(role, arg) for role, arg in zip(roles, other[1], strict=True))


def _keys_of(op: GeneratedOperation) -> list[str]:
    kind, args = op
    if kind.meaning.verb == "txn":
        return [key for _, key, _ in args[0]]
    pairs = zip(kind.meaning.roles, args, strict=True)
    return [arg for role, arg in pairs if role in ("key", "part")]


def _chooser(
    kinds: Sequence[OperationKind], shares: Sequence[float], random: Callable[[], float]
) -> Callable[[], OperationKind]:
    """Return a function that chooses an operation kind by cumulative weights."""
    total = shares[-1]
    # If rounding exceeds the total weight, the last kind is chosen.
    every = (*kinds, kinds[-1])
    return lambda: every[bisect_right(shares, random() * total)]


def invocation_of(shape: OperationShape, spec: LoadSpec) -> Invocation:
    """Return the history's descriptor of an operation in a workload."""
    means = shape.meaning if spec.subscribed else explicit_meaning(shape.name, shape.meaning)
    return Invocation(shape.name, spec.name, means, {KIND: FLOW} if shape.requests else None)


def explicit_meaning(name: str, meaning: Meaning) -> Meaning | None:
    plain = meaning.in_order and canonical_verb(name) == meaning.verb
    return None if plain else meaning


def padded_value(number: int, shape: ValueShape, rng: random.Random) -> str:
    """Return a string that contains `number`, padded to a random size within the shape."""
    text = str(number)
    if shape.low is None:
        return text
    size = rng.randint(shape.low, max(shape.low, shape.high or shape.low))
    return text if size <= len(text) + 1 else text + "." + FILL * (size - len(text) - 1)


class KeyGenerator:
    """Generator of key names that follow a distribution. The first key is `name-0`."""

    def __init__(
        self, prefix: str, space: KeySpace, rng: random.Random, turns: Iterator[int] | None = None
    ) -> None:
        self._space = space
        self._rng = rng
        self._turn = turns or itertools.count()
        self.has_wrapped = False
        """True once keys that are taken in turn have begun to repeat."""
        self._recent: list[int] = []
        self._prefix = prefix
        cached_indexes = range(min(space.count, _MAX_CACHED_KEYS))
        self._names = [f"{prefix}-{index}" for index in cached_indexes]
        self._uniform = space.distribution not in ("sequential", "zipf", "latest")
        weights = (1 / (i + 1) ** space.parameter for i in range(space.count))
        self._ranks = (
            list(itertools.accumulate(weights)) if space.distribution in ("zipf", "latest") else []
        )

    def key_generator(self, *, for_write: bool) -> Callable[[], str]:
        """Return a function that generates the keys of one operation."""
        names, count, bits = self._names, self._space.count, self._space.count.bit_length()
        random = self._rng.getrandbits
        if not self._uniform or count > _MAX_CACHED_KEYS:
            return lambda: self.draw(for_write=for_write)

        def draw() -> str:
            # This is `randrange` without its argument checks.
            while (index := random(bits)) >= count:
                pass
            return names[index]

        return draw

    def key_only_generator(self, *, for_write: bool) -> Callable[[int], tuple[str]]:
        """Return an argument generator for operations whose only parameter is a key."""
        every, count, bits = [(name,) for name in self._names], self._space.count, 0
        random = self._rng.getrandbits
        if not self._uniform or count > _MAX_CACHED_KEYS:
            return lambda process: (self.draw(for_write=for_write),)
        bits = count.bit_length()

        def draw(process: int) -> tuple[str]:
            while (index := random(bits)) >= count:
                pass
            return every[index]

        return draw

    def draw(self, *, for_write: bool) -> str:
        """Return the next key."""
        index = self._rng.randrange(self._space.count) if self._uniform else self._index(for_write)
        return self._names[index] if index < _MAX_CACHED_KEYS else f"{self._prefix}-{index}"

    def _index(self, for_write: bool) -> int:
        match self._space.distribution:
            case "sequential":
                return self._next_turn()
            case "zipf":
                return self._ranked()
            case _:
                return self._latest(for_write)

    def _next_turn(self) -> int:
        laps, index = divmod(next(self._turn), self._space.count)
        self.has_wrapped = laps > 0
        return index

    def _ranked(self) -> int:
        point = self._rng.random() * self._ranks[-1]
        return min(bisect_right(self._ranks, point), self._space.count - 1)

    def _latest(self, for_write: bool) -> int:
        """Choose a key index: writes go round robin, and reads prefer recently written keys."""
        if for_write or not self._recent:
            index = self._next_turn()
            self._recent = [i for i in self._recent if i != index] + [index]
            return index
        return self._recent[-1 - (self._ranked() % len(self._recent))]


__all__ = [
    "GeneratedOperation",
    "KeyGenerator",
    "OperationGenerator",
    "OperationShape",
    "padded_value",
]
