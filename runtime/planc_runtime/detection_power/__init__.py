"""Measurement of whether a checker that passed a history could have detected a violation in it.

After a history check passes, realistic anomalies are injected into copies of the history and the
same checker runs again. If no anomaly can be injected, or none is detected, the pass is meaningless
and the verdict becomes inconclusive.
"""

from __future__ import annotations

from planc_runtime.detection_power.measure import with_power
from planc_runtime.results.detection_power import DetectionCount, Power, power_of

__all__ = ["DetectionCount", "Power", "power_of", "with_power"]
