"""Result type of a linearizability fast path: the objects that it proved, and the operations left
to check.
"""

from collections.abc import Callable, Hashable, Iterable
from dataclasses import dataclass

from planc_runtime.history import Operation, Outcome


@dataclass(frozen=True, slots=True)
class FastPathResult:
    counts: dict[Hashable, int]
    """The number of ok operations on each object."""
    good: set[Hashable]
    """The objects that are proven linearizable."""
    rest: list[Operation]
    """The operations on all other objects, except failed ones."""


def build_result(
    operations: Iterable[Operation],
    counts: dict[Hashable, int],
    good: set[Hashable],
    object_of: Callable[[Operation], Hashable],
) -> FastPathResult:
    """Build the result, collecting the operations on objects that were not proven.

    A pass skips operations that constrain nothing, so `object_of` may see a new object here. It
    raises NotApplicable for an operation without one.
    """
    if len(good) == len(counts):
        return FastPathResult(counts, good, [])
    failed = Outcome.FAIL
    rest = [o for o in operations if o.outcome is not failed and object_of(o) not in good]
    return FastPathResult(counts, good, rest)
