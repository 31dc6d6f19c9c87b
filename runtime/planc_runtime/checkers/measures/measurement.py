"""Data type for a measured performance value and the interval that contains its true value."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import isinf
from typing import Any

from planc_runtime.checkers.measures.interval_comparison import Bounds
lazy from planc_runtime.interfaces.unit_formatting import show


@dataclass(frozen=True, slots=True)
class Measurement:
    value: float | None
    """The recorded value, for tables and trends. Verdicts use `interval` instead. It is None if
    there was too little data, which `reason` explains. None is never treated as zero.
    """
    unit: str
    """"s", "/s", "ratio" (0..1), "bytes", "bytes/s", "files", or "" for a bare number."""
    samples: int
    """The number of operations, gaps or readings behind the value."""
    evidence: Sequence[str] = ()
    reason: str = ""
    """Why there is no value, or why it is not exact, and what to change."""
    data: Mapping[str, Any] = field(default_factory=dict)
    each: Mapping[str, float] = field(default_factory=dict)
    """The value of each node, for a measure whose limit applies to every node."""
    bounds: Mapping[str, tuple[float, float]] = field(default_factory=dict)
    """The interval of each of those values that is not exact."""
    within: Bounds | None = None
    """The interval of `value`, if it is not exact."""
    note: str = ""
    """A note on the operations that were excluded. Every verdict reports it."""

    @property
    def interval(self) -> Bounds:
        """The values that are consistent with the run; raises ValueError without a value."""
        if self.value is None:
            raise ValueError(self.reason)
        if self.within is None and self.each:
            nodes = [self.of_node(node).interval for node in self.each]
            return Bounds(max(low for low, _ in nodes), max(high for _, high in nodes))
        return self.within or Bounds.exactly(self.value)

    @property
    def text(self) -> str:
        """The value with its unit, for display."""
        if self.value is None:
            return self.reason
        if self.within is not None and isinf(self.within.high) and not isinf(self.within.low):
            return f"at least {show(self.within.low, self.unit)}"
        return show(self.value, self.unit)

    def of_node(self, node: str) -> Measurement:
        """Return the measurement of one node in `each`."""
        within = Bounds(*self.bounds[node]) if node in self.bounds else None
        return replace(self, value=self.each[node], within=within, each={}, bounds={})

    def widened(self, other: Bounds, reason: str) -> Measurement:
        """Return the measurement with an interval that also contains `other`, and why."""
        if self.value is None or (wider := self.interval.hull(other)) == self.interval:
            return self
        reasons = dict.fromkeys(filter(None, (self.reason, reason)))
        return replace(self, within=wider, reason="; ".join(reasons))


def no_measurement(unit: str, reason: str, samples: int = 0) -> Measurement:
    """Return a measurement without a value."""
    return Measurement(None, unit, samples, reason=reason)
