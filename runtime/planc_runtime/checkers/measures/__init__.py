"""Performance metrics, such as latency, throughput and availability, computed from an operation
history.
"""

from __future__ import annotations

from importlib import import_module
from pkgutil import iter_modules

from planc_runtime.checkers.measures.evaluate import (
    MEASURES,
    better_when,
    counted,
    measure,
    sampled,
)
from planc_runtime.checkers.measures.measurement import Measurement
from planc_runtime.checkers.measures.prometheus import ScrapedMetric, of_metric
from planc_runtime.checkers.measures.registry import Part, Reading
from planc_runtime.checkers.measures.time_slice_metrics import measure_part
from planc_runtime.interfaces.unit_formatting import show

__all__ = [
    "MEASURES",
    "Measurement",
    "Part",
    "Reading",
    "ScrapedMetric",
    "better_when",
    "counted",
    "measure",
    "measure_part",
    "of_metric",
    "sampled",
    "show",
]

# Each module registers the measures that it implements.
for _module in iter_modules(__path__):
    import_module(f"{__name__}.{_module.name}")
