"""Workload rules that protect some acknowledged writes from being overwritten.

A register shows only its last write, and a workload soon overwrites whatever a fault has destroyed.
A sample of the writes therefore goes to reserved keys, each of which is written once. A key whose
read misses an acknowledged write is held: it is not written again until a read has caught up. A
stale replica catches up, whereas lost data does not.

Only the keys of generated operations change. Their number, order and timing depend on the seed
alone.
"""

from collections import deque
from collections.abc import Callable, Hashable
from itertools import chain, count
from math import inf
from typing import Any, NamedTuple

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import DECLINED, ReplyClass
from planc_runtime.workloads.operation_rules import GeneratedOperation, Rule, key_of, with_key
from planc_runtime.workloads.spec import IN_TURN, LoadSpec, Reservation
from planc_vocabulary.operation_semantics import VALUES, Meaning
lazy from planc_runtime.checkers.shards import KEYS_PER_NODE

_ADDS = frozenset({"add", "append"})
_OVERWRITES = frozenset({"write", "cas", "delete"})
_LONGEST_GAP = 0.5
"""Target gap in seconds between reserved keys of a slow load. A store may flush once a second."""
_FEWEST_BETWEEN = 3
_ATTEMPTS = 5
"""Reserved writes that may fail among acknowledged ones before the load stops trying."""
_TRANSIENT = frozenset({"408", "409", "421", "423", "425", "429"})
_VERSIONS = 32
"""Number of acknowledged writes that are remembered per key."""


class _ShardsWithoutKey:
    """Asks for reserved keys until each shard has one, because a fault may hit any of them.

    If the shards were not known before the load, they are the nodes between which it is redirected
    back and forth.
    """

    def __init__(self, known: int) -> None:
        self._known, self._reserved = known, 0
        self._in_flight: set[int] = set()
        self._targets: list[str | None] = []
        self._is_sharded = False
        self._with_key: set[str | None] = set()

    def wants_key(self) -> bool:
        if self._known or not self._is_sharded:
            return self._reserved < self._known
        may_try = self._reserved < KEYS_PER_NODE * len(self._targets)
        return may_try and not self._with_key.issuperset(self._targets)

    def reserving(self, process: int) -> None:
        self._reserved += 1
        self._in_flight.add(process)

    def ended(self, process: int, reply: Reply) -> None:
        if process in self._in_flight:
            self._in_flight.remove(process)
            self._with_key |= {reply.node} if reply.succeeded else set()
        if reply.was_redirected and reply.succeeded:
            self._is_sharded |= reply.node in self._targets[:-1]
            self._targets += [] if reply.node in self._targets else [reply.node]


class _Sampler:
    """Decides which writes are kept. The first is, so that an early fault has data to destroy."""

    def __init__(self, spec: LoadSpec, reservation: Reservation, clock: Callable[[], float]):
        self._reservation, self._clock = reservation, clock
        self._pause = reservation.pause * spec.parts
        reads = sum(share for name, share in spec.mix.items() if _verb(spec, name) == "read")
        # The more a load reads, the more it sees by itself, and the more it needs contention.
        self._every = 2 + round(12 * reads)
        self._since, self._last = 0, -inf
        self._pending: int | None = None
        self._working = self._ordinary_works = False
        self._attempts = _ATTEMPTS
        self._node_accepts: dict[str | None, bool] = {}
        """Whether the latest ordinary write to each node has succeeded."""
        self._shards = _ShardsWithoutKey(len(reservation.of_shards[spec.part :: spec.parts]))

    def is_due(self, process: int) -> bool:
        """Return whether the write that a process is about to send should be reserved."""
        self._since += 1
        waited = self._clock() - self._last
        every = min(_FEWEST_BETWEEN, self._every) if waited >= _LONGEST_GAP else self._every
        if not self._working:
            if self._pending is not None or not self._attempts:
                return False
            if self._last > -inf and not self._ordinary_works:
                return False
            self._pending = process
        elif not self._shards.wants_key() and (
            not self._reservation.sampled or waited < self._pause or self._since < every
        ):
            return False
        self._shards.reserving(process)
        self._since, self._last = 0, self._clock()
        return True

    def skip(self) -> None:
        """Count a write that cannot be reserved."""
        self._since += 1

    def replaced(self, process: int, successor: int) -> None:
        if self._pending == process:
            self._pending = successor

    def ended(self, process: int, reply: Reply) -> bool:
        """Record the response to a write; return whether the store rejects reserved keys."""
        self._shards.ended(process, reply)
        if process != self._pending:
            self._ordinary_works = self._ordinary_works or reply.succeeded
            self._node_accepts[reply.node] = reply.succeeded
            return False
        self._pending, self._working = None, reply.succeeded
        if self._working:
            return False
        ordinary_works, self._ordinary_works = self._ordinary_works, False
        if not self._node_accepts.get(reply.node, True):
            return False  # A follower that refuses every write says nothing about the key.
        self._attempts -= ordinary_works
        status = str(reply.fields.get("status"))
        is_refused = reply.outcome is Outcome.FAIL and (
            reply.reply_class not in DECLINED or status == "412"
        )
        if is_refused and status.startswith("4") and status not in _TRANSIENT:
            self._attempts = 0
        return not self._attempts


class _Version(NamedTuple):
    value: int
    """The hash of the written value, which may be large."""
    began: int
    ended: int


class ReservedKeys(Rule):
    """Sends some writes to reserved keys, and holds keys whose reads are behind."""

    def __init__(self, spec: LoadSpec, reservation: Reservation, clock: Callable[[], float]):
        self._reservation = reservation
        self._sampler = _Sampler(spec, reservation, clock)
        prefix = spec.key_prefix
        numbers = range(reservation.first + spec.part, reservation.last + 1, spec.parts)
        first = reservation.of_shards[spec.part :: spec.parts]
        rest = (each for each in numbers[:-1] if each not in reservation.of_shards)
        self._names = (f"{prefix}-{number}" for number in chain(first, rest))
        self._spare_key = f"{prefix}-{numbers[-1]}"
        """Takes the writes to held keys."""
        self._tried: list[str] = []
        # A plan that fills keys in turn, or a fixed number of times, may read them by name later.
        fills = spec.limit is not None or spec.keys.distribution in IN_TURN
        self._written: set[Hashable] | None = set() if fills else None
        self._deletes = any(_verb(spec, name) == "delete" for name in spec.mix)
        self._ticks = count()
        self._began: dict[int, int] = {}
        self._versions: dict[Hashable, deque[_Version]] = {}
        self._held: set[Hashable] = set()
        self._kept = 0
        self._to_delete: Hashable = None

    @staticmethod
    def applies_to(spec: LoadSpec) -> bool:
        """Return whether a workload overwrites keys or may miss a shard, and can move writes."""
        meanings = [spec.operations[name].meaning for name in spec.mix if spec.mix[name]]
        is_sharded = spec.reservation is not None and bool(spec.reservation.of_shards)
        is_needed = is_sharded and not ReservedElements.applies_to(spec)
        is_needed |= any(each.verb in _OVERWRITES for each in meanings)
        return is_needed and any(map(_is_movable, meanings))

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        self._began[process] = next(self._ticks)
        meaning, key = op[0].meaning, key_of(op)
        if _is_movable(meaning) and self._overwrites(key) and self._sampler.is_due(process):
            name = next(self._names, None)
            if name is not None:
                self._tried = [*self._tried[-_ATTEMPTS:], name]
                return with_key(op, name)
        if meaning.verb == "delete" and self._to_delete is not None:
            op, self._to_delete = with_key(op, self._to_delete), None
        return self._unless_held(op)

    def adjust_rival(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        self._began[process] = next(self._ticks)
        if _is_movable(op[0].meaning):
            self._sampler.skip()
        return self._unless_held(op)

    def _unless_held(self, op: GeneratedOperation) -> GeneratedOperation:
        if key_of(op) in self._held and op[0].meaning.verb in _OVERWRITES:
            return with_key(op, self._spare_key)
        return op

    def _overwrites(self, key: Hashable) -> bool:
        if self._written is None or key in self._written:
            return True
        self._written.add(key)
        return False

    def replaced(self, process: int, successor: int) -> None:
        self._sampler.replaced(process, successor)
        if process in self._began:
            self._began[successor] = self._began.pop(process)

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        began, meaning, key = self._began.pop(process), op[0].meaning, key_of(op)
        if _is_movable(meaning) and self._sampler.ended(process, reply):
            self._reservation.rejected.extend(self._tried)
        if not self._reservation.sampled or self._reservation.rejected:
            return
        is_kept = _is_movable(meaning) and reply.succeeded and key in self._tried
        if is_kept and self._reservation.deletes:
            self._kept += 1
            self._to_delete = key if self._kept % 2 == 0 else self._to_delete
        if meaning.verb == "read" and reply.reply_class in (ReplyClass.OK, ReplyClass.NOT_FOUND):
            found = reply.value if reply.outcome is Outcome.OK else None
            (self._held.add if self._is_behind(key, found, began) else self._held.discard)(key)
        elif meaning.verb in _OVERWRITES and reply.outcome is Outcome.OK:
            if meaning.verb == "cas" and reply.value is False:
                return
            pairs = zip(meaning.roles, op[1], strict=True)
            value = next((arg for role, arg in pairs if role in VALUES), None)
            version = _Version(hash(canonical(value)), began, next(self._ticks))
            self._versions.setdefault(key, deque(maxlen=_VERSIONS)).append(version)

    def _is_behind(self, key: Hashable, found: Any, began: int) -> bool:
        """Return whether a read found a value that was overwritten before the read began."""
        versions = self._versions.get(key, ())
        if versions and found is not None and versions[-1].value == hash(canonical(found)):
            return False  # The usual case needs no search.
        latest = max((each.began for each in versions if each.ended < began), default=None)
        if latest is None:
            return False
        if found is None:
            # A delete that is still in flight may explain it.
            return not self._deletes
        value = hash(canonical(found))
        ended = max((each.ended for each in versions if each.value == value), default=inf)
        return ended < latest


class ReservedElements(Rule):
    """Picks elements of a set that the load never removes."""

    def __init__(self, spec: LoadSpec, reservation: Reservation, clock: Callable[[], float]):
        self._sampler = _Sampler(spec, reservation, clock)
        self._reserving_processes: set[int] = set()

    @staticmethod
    def applies_to(spec: LoadSpec) -> bool:
        return {"add", "remove"} <= {_verb(spec, name) for name in spec.mix}

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        if op[0].meaning.verb == "add" and self._sampler.is_due(process):
            self._reserving_processes.add(process)
        return op

    def keeps(self, process: int) -> bool:
        """Return whether the operation that a process has in flight adds a reserved element."""
        return process in self._reserving_processes

    def replaced(self, process: int, successor: int) -> None:
        self._sampler.replaced(process, successor)
        if process in self._reserving_processes:
            self._reserving_processes ^= {process, successor}

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        self._reserving_processes.discard(process)
        if op[0].meaning.verb == "add":
            self._sampler.ended(process, reply)


def _verb(spec: LoadSpec, name: str) -> str:
    return spec.operations[name].meaning.verb


def _is_movable(meaning: Meaning) -> bool:
    """Return whether an operation stores a value permanently and works on any key."""
    stores = meaning.verb == "write" or meaning.verb in _ADDS
    keyed = meaning.key is not None and not VALUES.isdisjoint(meaning.roles)
    return stores and keyed and not {"token", "ttl"} & set(meaning.roles)
