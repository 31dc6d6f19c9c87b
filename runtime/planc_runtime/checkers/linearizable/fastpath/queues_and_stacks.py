"""Fast path that proves queues and stacks linearizable in one pass.

A valid history needs only the four timestamps of each value's lifetime and no object per operation.
Containers that are invalid, or that the near-linear algorithms cannot decide, are checked call by
call, which also produces the counterexample.
"""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass, field
from math import inf

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.fastpath.opcodes import NotApplicable, attempted
from planc_runtime.checkers.linearizable.fastpath.result import FastPathResult, build_result
from planc_runtime.checkers.linearizable.unique_values.element_lifetime_intervals import (
    PUT_BY,
    PUT_FROM,
    TAKEN_BY,
    TAKEN_FROM,
    Lifetime,
)
from planc_runtime.checkers.linearizable.unique_values.empty_dequeue_check import invalid_empty_take
from planc_runtime.history import Operation, Outcome
lazy from planc_runtime.checkers.linearizable.unique_values.indeterminate_pops import (
    can_be_nested,
    deadlines,
    never_popped,
)
lazy from planc_runtime.checkers.linearizable.unique_values.queue import overtaken, overtook_unseen
lazy from planc_runtime.checkers.linearizable.unique_values.stack_nesting import find_unnestable

_VERBS = {"queue": ("enqueue", "dequeue"), "stack": ("push", "pop")}
_NEVER_PUT = -1.0
"""The start time of a put that was never invoked."""


@dataclass(slots=True)
class _Container:
    lifetimes: dict[Hashable, Lifetime] = field(default_factory=dict)
    empty_spans: list[tuple[float, float]] = field(default_factory=list)
    unknown_starts: list[float] = field(default_factory=list)
    certain: int = 0
    unproven: bool = False


def takes_in_order(operations: Sequence[Operation], kind: str) -> FastPathResult:
    """Determine which containers are provably linearizable.

    `kind` is "queue" or "stack". Raises NotApplicable for an operation of any other kind of object.
    """
    possible = attempted(operations, _VERBS[kind])
    containers: dict[Hashable, _Container] = {}
    put_verb, take_verb = _VERBS[kind]
    starts, ends = moments(possible)
    # This is the hot loop, so it avoids function calls.
    for operation, start, end in zip(possible, starts, ends, strict=True):
        f, args = operation.f, operation.args
        is_put = f == put_verb
        if not is_put and f != take_verb:
            raise NotApplicable
        key = args[0] if len(args) == 1 + is_put else None
        if key.__class__ is not str:
            key = key_of(args, is_put)
        container = containers.get(key)
        if container is None:
            container = containers[key] = _Container()
        if end < inf:
            container.certain += 1
        elif not is_put:
            container.unknown_starts.append(start)
            continue
        value = args[-1] if is_put else operation.value
        if value.__class__ is not str:
            value = canonical(value)
        if value is None:
            container.unproven |= is_put
            container.empty_spans.append((start, end))
            continue
        lifetime = container.lifetimes.get(value)
        if lifetime is None:
            lifetime = container.lifetimes[value] = [_NEVER_PUT, inf, inf, inf]
        if is_put:
            container.unproven |= lifetime[PUT_FROM] != _NEVER_PUT
            lifetime[PUT_FROM], lifetime[PUT_BY] = start, end
        else:
            container.unproven |= lifetime[TAKEN_FROM] != inf
            lifetime[TAKEN_FROM], lifetime[TAKEN_BY] = start, end
    counts = {key: container.certain for key, container in containers.items()}
    check = _queue_in_order if kind == "queue" else _stack_in_order
    proven = {
        key for key, container in containers.items() if not container.unproven and check(container)
    }
    return build_result(operations, counts, proven, container_of)


def key_of(args: tuple[object, ...], valued: bool) -> Hashable:
    """Return the object's key, or None if it has none. If `valued`, the last argument is a
    value.
    """
    named = len(args) - valued
    if named == 0:
        return None
    # Too few arguments leave no value, and too many make the key ambiguous.
    if named == 1 and isinstance(args[0], (str, int)) and not isinstance(args[0], bool):
        return args[0]
    raise NotApplicable


def container_of(operation: Operation) -> Hashable:
    return key_of(operation.args, operation.f in ("enqueue", "push"))


def moments(operations: Sequence[Operation]) -> tuple[Sequence[float], Sequence[float]]:
    """Return comparable start and end times of the operations.

    Raises NotApplicable if only some events have ordinals, or if an ok operation has no end.
    """
    certain = Outcome.OK
    starts: list[float] = [operation.began for operation in operations]
    if starts and max(starts) < 0:
        known = [o.completed if o.outcome is certain else inf for o in operations]
        ends = [end for end in known if end is not None]
        if len(ends) < len(known):
            raise NotApplicable
        return [operation.invoked for operation in operations], ends
    ends = [operation.ended if operation.outcome is certain else inf for operation in operations]
    if starts and (min(starts) < 0 or min(ends) < 0):
        raise NotApplicable
    return starts, ends


def _queue_in_order(container: _Container) -> bool:
    lifetimes, unknown_starts = _valid_lifetimes(container), sorted(container.unknown_starts)
    return (
        lifetimes is not None
        and overtaken(lifetimes, unknown_starts) is None
        and overtook_unseen(lifetimes, unknown_starts) is None
        and invalid_empty_take(lifetimes, container.empty_spans, unknown_starts) is None
    )


def _stack_in_order(container: _Container) -> bool:
    lifetimes, unknown_starts = _valid_lifetimes(container), sorted(container.unknown_starts)
    if lifetimes is None:
        return False
    if not unknown_starts:
        return (
            find_unnestable(lifetimes) is None
            and invalid_empty_take(lifetimes, container.empty_spans, ()) is None
        )
    left = never_popped(lifetimes)
    return can_be_nested(
        lifetimes, container.empty_spans, unknown_starts, left, deadlines(lifetimes, left)
    )


def _valid_lifetimes(container: _Container) -> list[Lifetime] | None:
    """Return the lifetimes, or None if a value was taken without an earlier put."""
    lifetimes = list(container.lifetimes.values())
    for put_from, _, _, taken_by in lifetimes:
        if put_from == _NEVER_PUT or taken_by < put_from:
            return None
    return lifetimes
