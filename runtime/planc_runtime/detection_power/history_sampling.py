"""Random sampling of the keys and operations of a history at which anomalies are injected."""

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from itertools import islice
from random import Random

from planc_runtime.history import Operation

SMALL = 5_000
"""The history size up to which all objects are grouped at once."""
_ACTIVE_OBJECTS = 4
"""The number of objects over which anomalies are spread at a time."""

_PAYLOADS = {"cas": 2} | dict.fromkeys(
    ("write", "add", "remove", "contains", "append", "enqueue", "push"), 1
)
"""The number of value arguments of each operation that requires some."""


def name_of(operation: Operation) -> str:
    """Return the key of an operation's object, or an empty string if it is unnamed.

    The key is the first argument: `write(x, 7)` has one, and `write(7)` does not.
    """
    named = len(operation.args) > _PAYLOADS.get(operation.f, 0)
    return repr(operation.args[0]) if named else ""


def objects(operations: Sequence[Operation], rng: Random) -> Iterator[list[Operation]]:
    """Yield each object's operations in random order. A long history starts with a small sample."""
    if len(operations) <= SMALL:
        yield from shuffled(list(group_by(operations, name_of).values()), rng)
        return
    chosen = {name_of(operation) for operation in rng.sample(operations, 2 * _ACTIVE_OBJECTS)}
    first = [operation for operation in operations if name_of(operation) in chosen]
    yield from shuffled(list(group_by(first, name_of).values()), rng)
    if len(first) < len(operations):
        rest = [operation for operation in operations if name_of(operation) not in chosen]
        yield from shuffled(list(group_by(rest, name_of).values()), rng)


def group_by(
    operations: Iterable[Operation], name: Callable[[Operation], Hashable]
) -> dict[Hashable, list[Operation]]:
    """Group operations by a key function, in order of first appearance."""
    found: dict[Hashable, list[Operation]] = defaultdict(list)
    for operation in operations:
        found[name(operation)].append(operation)
    return found


def shuffled[T](things: Sequence[T], rng: Random) -> list[T]:
    return rng.sample(things, len(things))


def round_robin[T](sources: Iterable[Iterator[T]], at_once: int = _ACTIVE_OBJECTS) -> Iterator[T]:
    """Interleave sources in round-robin order, with only a few open at a time."""
    waiting = iter(sources)
    opened = list(islice(waiting, at_once))
    while opened:
        for place, source in reversed(list(enumerate(opened))):
            found = next(source, _NONE)
            if found is not _NONE:
                yield found
            elif (another := next(waiting, None)) is not None:
                opened[place] = another
            else:
                del opened[place]


_NONE = sentinel("_NONE")
