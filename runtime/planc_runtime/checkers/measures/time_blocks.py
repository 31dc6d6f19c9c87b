"""Evaluation of a measure per block of time, which gives the samples for a baseline comparison."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from planc_runtime.checkers.measures.bounds import Bounds
from planc_runtime.checkers.measures.latency import latency, least_samples, send_lag
from planc_runtime.checkers.measures.measurement import Measurement
from planc_runtime.checkers.measures.rates import (
    availability,
    error_rate,
    goodput,
    throughput,
    throughput_in_bytes,
)
from planc_runtime.history import Intervals, Operation

IN_BLOCKS = frozenset(
    {
        "latency", "send lag", "throughput", "throughput in bytes", "goodput", "availability",
        "error rate",
    }
)  # fmt: skip
"""Measures that a part of a run has as well as the whole."""
HIGHER_IS_BETTER = frozenset({"throughput", "throughput in bytes", "goodput", "availability"})
_RATES = frozenset({"throughput", "throughput in bytes", "goodput"})
_EXACT = 1e-9


def better_when(name: str, unit: str) -> str | None:
    """Say what is better, "lower" or "higher", where that is known of a measure."""
    if name in HIGHER_IS_BETTER:
        return "higher"
    return "lower" if unit == "s" or name == "error rate" else None


@dataclass(frozen=True, slots=True)
class Part:
    """The operations of one window, and the time spans that it covers."""

    operations: Sequence[Operation]
    spans: Intervals

    @property
    def size(self) -> tuple[float, int]:
        return self.spans.duration, len(self.operations)


def least_operations(name: str, stat: str | None) -> int:
    """Return the minimum number of operations per block for a meaningful value."""
    if name in ("latency", "send lag"):
        return least_samples(stat or ("mean" if name == "latency" else "p99"))
    return 1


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
        for number in range(int((end - start) / length + _EXACT)):
            first, last = start + number * length, start + (number + 1) * length
            block = part.operations
            if name not in _RATES:
                block = [o for o in block if first <= o.intended < last]
            found = measure_part(name, Part(block, Intervals(((first, last),))), stat)
            if found.value is not None:
                yield found


def measure_part(name: str, part: Part, stat: str | None) -> Measurement:
    """Measure one of IN_BLOCKS over some operations and the time that they cover."""
    operations, spans = part.operations, part.spans
    match name:
        case "latency":
            return latency(operations, stat or "mean", spans.spans[-1][1] if spans.spans else 0.0)
        case "send lag":
            return send_lag(operations, stat or "p99")
        case "availability":
            return availability(operations)
        case "error rate":
            return error_rate(operations)
        case "throughput":
            return throughput(operations, spans)
        case "throughput in bytes":
            return throughput_in_bytes(operations, spans)
        case "goodput":
            return goodput(operations, spans)
    raise ValueError(f"{name!r} has no value for a part of a run")
