"""Measurement of whether a checker that passed a history could have detected a violation in it.

After a history check passes, realistic anomalies are injected into copies of the history and the
same checker runs again. If no anomaly can be injected, or none is detected, the pass is meaningless
and the verdict becomes inconclusive.

Each copy holds only the affected object's operations near the anomaly. The first 4,000 operations
are tried first. The whole history is used if no anomaly is detected there, or if the property
depends on final reads.
"""

from planc_runtime.detection_power.measure import with_power
from planc_runtime.results.detection_power import DetectionCount, Power, power_of

__all__ = ["DetectionCount", "Power", "power_of", "with_power"]
