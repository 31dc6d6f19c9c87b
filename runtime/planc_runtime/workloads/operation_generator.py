"""Random generator of a workload's operations, keys and values.

Every generated value is unique within its scenario. A history with distinct values can be checked
in near-linear time, and each read identifies its writer (Gibbons and Korach, 1997).
"""

import itertools
import math
import random
import time
from array import array
from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from planc_runtime.history.columnar_buffer import Invocation
from planc_runtime.history.operation_kinds import FLOW, KIND
from planc_runtime.history.padding_compression import FILL
from planc_runtime.history.spilled_values import SPILL_SIZE
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads.fault_state import FaultReader
from planc_runtime.workloads.key_reservation_rules import ReservedElements, ReservedKeys
from planc_runtime.workloads.mix import Mix
from planc_runtime.workloads.nonempty_queue_rule import MIN_BACKLOG, Backlog
from planc_runtime.workloads.operation_rules import (
    GeneratedOperation,
    OperationKind,
    Rule,
    key_of,
    with_key,
)
from planc_runtime.workloads.spec import (
    IN_TURN,
    LARGEST_AMOUNT,
    KeySpace,
    LoadSpec,
    OperationShape,
    ValueShape,
)
from planc_runtime.workloads.value_pool import ValuePool
from planc_vocabulary import load_rules
from planc_vocabulary.operation_semantics import GENERATED_ROLES, Meaning
from planc_vocabulary.operation_verbs import READING_VERBS, STEPS, canonical_verb
lazy from planc_runtime.workloads.fencing_token_rule import FencingTokens

_MAX_CACHED_KEYS = 1 << 16
"""Maximum number of precomputed key names."""
_REDRAWS = 100
"""Attempts to draw a key that a clump does not use yet."""
_TAKING = frozenset({"dequeue", "pop", "delete", "remove", "acquire", "release", "renew"})
"""An unknown outcome of one of these excuses a loss, or leaves a lock held."""


class OperationGenerator:
    """The operation generator of one workload run. It is deterministic for a given random
    source.
    """

    _URGENT_RULES: tuple[type[Rule], ...] = ()
    """The rules that may take an operation away from the key of its clump."""

    def __init__(
        self,
        spec: LoadSpec,
        rng: random.Random,
        values: Iterator[int],
        clock: Callable[[], float] = time.monotonic,
        faults: FaultReader | None = None,
        total: float = math.inf,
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
        self._known: dict[str, Any] = {}
        self._sequences: dict[int, Iterator[int]] = {}
        self._steps = [STEPS[verb] for verb in spec.steps.shares]
        self._step_shares = list(itertools.accumulate(spec.steps.shares.values()))
        self._value_pool = ValuePool(spec, rng)
        self._kinds = kinds = [self._kind(name) for name in spec.mix]
        self._mix = Mix(kinds, list(spec.mix.values()), rng, total)
        self.kind: Callable[[], OperationKind] = self._mix.next
        """Returns the kind of the next operation."""
        self._by_verb = {k.meaning.verb: k for k in reversed(kinds) if spec.mix[k.name]}
        used = [kind for kind in kinds if spec.mix[kind.name]]
        self._reading = [kind for kind in used if kind.meaning.verb in READING_VERBS]
        self.interruptible = [k for k in used if k.meaning.verb not in READING_VERBS | _TAKING]
        """The kinds that change data, and whose interruption leaves the history decidable."""
        self._elements: ReservedElements | None = None
        # A later rule can overrule the key that an earlier one has chosen.
        self._rules = [*self._provoking_rules(clock, faults), *self._evidence_rules(clock, faults)]
        self._offered: GeneratedOperation
        """The operation that a rule is adjusting."""
        swaps = any("old" in k.meaning.roles for k in kinds)
        self.needs_replies = bool(self._value_pool or self._rules or swaps or spec.probes_sides)
        """True if the generator needs the replies to earlier operations."""

    def next(self, process: int) -> GeneratedOperation:
        """Return the next operation of a process."""
        kind = self.kind()
        return self._adjusted((kind, kind.arguments(process)), process)

    def named(self, name: str, process: int) -> GeneratedOperation:
        """Return one operation of the mix, whatever its share is."""
        kind = next(each for each in self._kinds if each.name == name)
        return self._adjusted((kind, kind.arguments(process)), process)

    def independent_arguments(self, name: str, process: int) -> Iterator[tuple[Any, ...]] | None:
        """Return endless arguments for one operation, or None if they need earlier replies."""
        kind = next(each for each in self._kinds if each.name == name)
        if self._value_pool.refers(name) or "token" in kind.meaning.roles:
            return None
        return map(kind.arguments, itertools.repeat(process))

    def _adjusted(
        self,
        op: GeneratedOperation,
        process: int,
        *,
        keeps_key: bool = False,
        meets_fault: bool = False,
    ) -> GeneratedOperation:
        for rule in self._rules:
            self._offered = op
            if meets_fault:
                op = rule.adjust_volley(op, process)
            elif keeps_key and not isinstance(rule, self._URGENT_RULES):
                op = rule.adjust_rival(op, process)
            else:
                op = rule.adjust(op, process)
        return op

    def _on_keys(
        self, kind: OperationKind, keys: Sequence[str], process: int
    ) -> GeneratedOperation:
        if not keys:
            return kind, kind.arguments(process)
        if kind.meaning.verb == "txn":
            return kind, (self._transaction(keys),)
        return kind, self._arguments_on(keys[0], kind.name, kind.meaning, process)

    def _apart(
        self, op: GeneratedOperation, others: Sequence[GeneratedOperation]
    ) -> GeneratedOperation:
        """Move an operation to a key that some others do not use, if there is one."""
        taken = {key_of(each) for each in others} - {None}
        for _ in range(0 if self._spec.keys.distribution in IN_TURN else _REDRAWS):
            if key_of(op) not in taken:
                break
            op = with_key(op, self._keys.draw(for_write=True))
        return op

    @property
    def is_filling_keys(self) -> bool:
        """Whether the load takes its keys in turn, and has not yet used each of them."""
        return self._spec.keys.distribution in IN_TURN and not self._keys.has_wrapped

    def _provoking_rules(
        self, clock: Callable[[], float], faults: FaultReader | None
    ) -> Iterator[Rule]:
        return iter(())

    def _evidence_rules(
        self, clock: Callable[[], float], faults: FaultReader | None
    ) -> Iterator[Rule]:
        spec = self._spec
        if spec.grants is not None:
            yield FencingTokens(spec, spec.grants, self._substitute)
        if load_rules.BACKLOG in spec.rules and Backlog.applies_to(spec):
            # A restart may also follow the load.
            self._mix.end_with(self._by_verb["enqueue"], MIN_BACKLOG)
            yield Backlog(spec, self._substitute, clock, faults)
        if spec.reservation is not None and ReservedKeys.applies_to(spec):
            yield ReservedKeys(spec, spec.reservation, clock)
        elif spec.reservation is not None and ReservedElements.applies_to(spec):
            self._elements = ReservedElements(spec, spec.reservation, clock)
            yield self._elements

    def _substitute(self, verb: str, key: Any, process: int) -> GeneratedOperation:
        kind = self._by_verb[verb]
        if not self._mix.exchange(self._offered[0], kind, urgent=True):
            return self._offered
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


def invocation_of(shape: OperationShape, spec: LoadSpec) -> Invocation:
    """Return the history's descriptor of an operation in a workload."""
    means = shape.meaning if spec.subscribed else explicit_meaning(shape.name, shape.meaning)
    extra = {KIND: FLOW} if shape.requests else None
    may_be_large = max(spec.values.low or 0, spec.values.high or 0) >= SPILL_SIZE
    return Invocation(shape.name, spec.name, means, extra, spec.cluster_tag, may_be_large)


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
        is_ranked = space.distribution in ("zipf", "latest")
        self._ranks = array("d", itertools.accumulate(weights) if is_ranked else ())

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
