"""What a green would have noticed: violations are invented in copies of a history, and judged.

A verdict of "passed" is worth as much as the wrongs that would have turned it. So after a check of
the history has passed, wrongs of the kinds that real systems do are written into copies of what was
recorded, and the same check is asked again. Where none can be invented, or none is noticed, nothing
was proven, and the verdict is inconclusive.
"""

from __future__ import annotations

from planc_runtime.power.measure import with_power
from planc_runtime.results.power import Noticed, Power, power_of

__all__ = ["Noticed", "Power", "power_of", "with_power"]
