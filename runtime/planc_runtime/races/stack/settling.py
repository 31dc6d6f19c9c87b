"""The rule for how long to wait when it is unknown what work will come.

`explore together` and the learner of a load read different stores, and both wait by this rule.
"""

from collections.abc import Callable


class Settling:
    """It ends when nothing has changed for `quiet` seconds.

    Changes prolong it for `longest` seconds and twice `quiet`, because some never end. The first
    change may take `patience` seconds, if work is known to be pending.
    """

    def __init__(
        self, now: Callable[[], float], quiet: float, longest: float = 0.0, patience: float = 0.0
    ) -> None:
        self._now, self._quiet, self._began = now, quiet, now()
        self._limit = longest + 2 * quiet
        self._end = max(quiet, patience)
        self.busy_seconds = 0.0
        """The time until the last change."""

    @property
    def is_over(self) -> bool:
        return self._now() >= self._began + self._end

    def note_change(self) -> None:
        self.busy_seconds = self._now() - self._began
        self._end = min(self.busy_seconds, self._limit) + self._quiet
