"""Limits on the duration and the number of schedules of `planc hunt`."""

import math
import time
from collections import deque
from dataclasses import dataclass, field

_MARGIN = 1.2
"""The factor by which a run may take longer than similar ones."""
_USUAL_SHARE = 2 / 3
"""The share of the budget that is spent on the faults that the plans claim to tolerate."""
_SIM_SILENCE, _REAL_SILENCE = 300.0, 1800.0
"""The minimum seconds after which a run is considered unresponsive. On `sim`, time spent waiting
for a CPU does not count. Elsewhere, the limit exceeds the timeout of a usual scenario."""
_SILENCE_FACTOR = 20
_SIM_CLOSING, _REAL_CLOSING, _MAX_CLOSING_SHARE = 1.0, 10.0, 0.09
"""The seconds that are reserved for stopping the last runs and saving their results."""
_CONFIRMATION, _MAX_CONFIRMATION_SHARE = 25.0, 0.1
"""The seconds that real servers are given to confirm a last finding. They are idle without one, and
suffice for one run, because a first replay may outlast the hunt."""


@dataclass
class Budget:
    """A run starts only if it is likely to end in time, and is interrupted if it does not."""

    schedules: int | None = None
    seconds: float | None = None
    started: float = field(default_factory=time.monotonic)
    """The time on the monotonic clock at which the command started."""
    deterministic: bool = True
    _durations: deque[float] = field(default_factory=lambda: deque(maxlen=20))

    @property
    def is_reproducible(self) -> bool:
        """Whether the seed alone must decide which incidents and schedules run."""
        return self.deterministic or self.schedules is not None

    def record(self, seconds: float) -> None:
        """Record the duration of a schedule that has ended by itself."""
        self._durations.append(seconds)

    def remaining(self) -> float:
        """Return the seconds until the last run must have ended."""
        if self.seconds is None:
            return math.inf
        closing = _SIM_CLOSING if self.deterministic else _REAL_CLOSING
        closing = min(closing, self.seconds * _MAX_CLOSING_SHARE)
        return self.started + self.seconds - closing - time.monotonic()

    def remaining_of(self, share: float) -> float:
        """Return the seconds until a share of the hunt's time has passed."""
        if self.seconds is None:
            return math.inf
        return self.started + share * self.seconds - time.monotonic()

    def has_time(self, seconds: float, reserve: float = 0.0) -> bool:
        """Return whether runs that are expected to take some seconds can still end in time."""
        return seconds * _MARGIN + reserve < self.remaining()

    @property
    def reserve(self) -> float:
        """The last seconds, in which only the opening may still look for new failures."""
        if self.seconds is None or self.deterministic:
            return 0.0
        return min(_CONFIRMATION, self.seconds * _MAX_CONFIRMATION_SHARE)

    def allows_schedule(self, generated: int) -> bool:
        return generated != self.schedules and self.has_time(self.slowest, self.reserve)

    def is_in_last_stage(self, generated: int) -> bool:
        """Return whether it is time for the faults that the plans do not claim to tolerate."""
        if self.schedules and generated >= self.schedules * _USUAL_SHARE:
            return True
        elapsed = time.monotonic() - self.started
        until_last_start = self.remaining() - self.reserve - self.slowest * _MARGIN
        return bool(generated) and elapsed >= (elapsed + until_last_start) * _USUAL_SHARE

    def silence_limit(self) -> float:
        """Return the seconds after which a run that has not ended is stopped."""
        minimum = _SIM_SILENCE if self.deterministic else _REAL_SILENCE
        return max(minimum, _SILENCE_FACTOR * self.slowest)

    @property
    def slowest(self) -> float:
        """The seconds that the slowest of the recent schedules took."""
        durations = list(self._durations.copy())
        # The first run also starts the fork server and builds the images.
        return max(durations[1:] or durations, default=0.0)
