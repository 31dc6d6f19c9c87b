"""Registry of the functions that compute performance metrics, and the types of their inputs.

A module of this package implements a row of `planc_vocabulary.measures` by decorating a function
with `@per_part` or `@per_window`. The registry imports all the modules, so none has to be listed.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from importlib import import_module
from pathlib import Path
from pkgutil import iter_modules
from typing import TYPE_CHECKING

from planc_runtime.checkers.measures.measurement import Measurement
from planc_runtime.history import History, Intervals, Operation, Timeline, Window

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.checkers.shards import Shards

Reading = tuple[float, float]
"""A time in seconds and a value."""


@dataclass(frozen=True, slots=True)
class Part:
    """The operations of one window, and the time spans that it covers."""

    operations: Sequence[Operation]
    spans: Intervals

    @property
    def size(self) -> tuple[float, int]:
        return self.spans.duration, len(self.operations)


@dataclass(frozen=True, slots=True)
class MeasureInput:
    """The data of a run from which a measure is computed over one window."""

    operations: list[Operation]
    """The operations that the expectation selects, including those outside the window."""
    timeline: Timeline
    window: Window
    of: str | None
    stat: str
    """The requested statistic, or the implementation's default."""
    readings: Mapping[str, Sequence[Reading]]
    """The samples of the measure's gauge, by node."""
    shared: History
    """The history together with the operations of other workloads on the same keys."""
    shards: Shards | None = None
    most_shards: int = 1
    """The number of shards that the system may have, known or not."""

    @property
    def spans(self) -> Intervals:
        return self.timeline.intervals(self.window)


SampleFilter = Callable[
    [Sequence[Operation], list[Operation], Timeline, Window], tuple[Sequence[Operation], str]
]
"""A function that selects the samples among a window's operations and describes the others."""
PartFunction = Callable[[Part, str], Measurement]
WindowFunction = Callable[[MeasureInput], Measurement]


@dataclass(frozen=True, slots=True, kw_only=True)
class Implementation:
    """The function that computes one measure, and how its input is prepared."""

    of_part: PartFunction | None = None
    of_window: WindowFunction | None = None
    default_stat: str = ""
    worst: float | None = None
    """The bound that applies if no request was both sent and served inside the window."""
    sample_filter: SampleFilter | None = None
    by_completion: bool = False
    """Whether the function selects operations by their completion instead of their start."""
    counts_refusals: bool = True
    """Whether the value depends on refusals, so that doubtful ones widen its interval."""


_REGISTERED: dict[str, Implementation] = {}


@cache
def implementations() -> Mapping[str, Implementation]:
    """Return the implementations by the label of their row. A run without measures loads none."""
    for module in iter_modules([str(Path(__file__).parent)]):
        import_module(f"{__package__}.{module.name}")
    return _REGISTERED


def per_part[P: PartFunction](
    label: str,
    *,
    default_stat: str = "",
    worst: float | None = None,
    sample_filter: SampleFilter | None = None,
    by_completion: bool = False,
) -> Callable[[P], P]:
    """Register a measure that any part of a run has, which also permits baseline comparisons."""

    def register(function: P) -> P:
        _REGISTERED[label] = Implementation(
            of_part=function,
            default_stat=default_stat,
            worst=worst,
            sample_filter=sample_filter,
            by_completion=by_completion,
        )
        return function

    return register


def per_window[W: WindowFunction](
    label: str, *, default_stat: str = "", worst: float | None = None, counts_refusals: bool = True
) -> Callable[[W], W]:
    """Register a measure that needs the context of the whole run."""

    def register(function: W) -> W:
        _REGISTERED[label] = Implementation(
            of_window=function,
            default_stat=default_stat,
            worst=worst,
            counts_refusals=counts_refusals,
        )
        return function

    return register
