"""Performance metrics, such as latency, throughput and availability, computed from an operation
history.

Each measure has a row in `planc_vocabulary.measures`, and a function of the same name in
`checkers.measures.registry` that returns a `Measurement`. A verdict compares only its `interval`,
in `checkers.measures.interval_comparison`; its `value` is for tables and trends.

`engine.judge.overload_correction` evaluates each measure again for a busy host.
"""

lazy from planc_runtime.checkers.measures.evaluate import better_when, counted, measure, sampled
lazy from planc_runtime.checkers.measures.measurement import Measurement

__all__ = ["Measurement", "better_when", "counted", "measure", "sampled"]
