"""Computation of a performance metric per time slice, which gives the samples for a baseline
comparison.
"""

from collections.abc import Iterator

from planc_runtime.checkers.measures.interval_comparison import Bounds
from planc_runtime.checkers.measures.measurement import Measurement
from planc_runtime.checkers.measures.registry import Part, implementations
from planc_runtime.history import Intervals
lazy from planc_runtime.checkers.measures.latency import least_samples

_EPSILON = 1e-9


def supports_blocks(name: str) -> bool:
    """Return whether a measure has a value for each part of a run."""
    return name in implementations() and implementations()[name].of_part is not None


def least_operations(name: str, stat: str | None) -> int:
    """Return the minimum number of operations per block for a meaningful value."""
    default = implementations()[name].default_stat
    return least_samples(stat or default) if default else 1


def values(name: str, stat: str | None, part: Part, length: float) -> list[float]:
    """Return the recorded value of each whole block."""
    return [each.value or 0.0 for each in _blocks(name, stat, part, length)]


def intervals(name: str, stat: str | None, part: Part, length: float) -> list[Bounds]:
    """Return the interval of each whole block."""
    return [each.interval for each in _blocks(name, stat, part, length)]


def _blocks(name: str, stat: str | None, part: Part, length: float) -> Iterator[Measurement]:
    """Measure each whole block within the spans. A partial block at the end of a span is dropped.

    An operation belongs to the block of its intended start. A rate counts the operations that
    completed in the block.
    """
    for start, end in part.spans.spans:
        for number in range(int((end - start) / length + _EPSILON)):
            first, last = start + number * length, start + (number + 1) * length
            block = part.operations
            if not implementations()[name].by_completion:
                block = [o for o in block if first <= o.intended < last]
            found = measure_part(name, Part(block, Intervals(((first, last),))), stat)
            if found.value is not None:
                yield found


def measure_part(name: str, part: Part, stat: str | None) -> Measurement:
    """Compute a measure over some operations and the time that they cover."""
    implementation = implementations().get(name)
    if implementation is None or implementation.of_part is None:
        raise ValueError(f"{name!r} has no value for a part of a run")
    return implementation.of_part(part, stat or implementation.default_stat)
