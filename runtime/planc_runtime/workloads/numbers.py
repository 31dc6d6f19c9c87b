"""Counter whose numbers are unique across all processes of a scenario."""

from __future__ import annotations


class Numbers:
    """An increasing counter. Forked counters use distinct residues, so they need no
    coordination.
    """

    __slots__ = ("_lent", "_reached", "_step", "following")

    def __init__(self, first: int = 0, step: int = 1) -> None:
        self.following = first
        self._step = step
        self._lent = 0
        self._reached = first

    def __iter__(self) -> Numbers:
        return self

    def __next__(self) -> int:
        number = self.following
        self.following = number + self._step
        return number

    def lend(self, parts: int) -> list[Numbers]:
        """Return `parts` new counters that share the remaining numbers with this one."""
        step, self._step = self._step, self._step * (parts + 1)
        self._lent += parts
        return [Numbers(self.following + step * (part + 1), self._step) for part in range(parts)]

    def take_back(self, other: Numbers) -> None:
        """Merge a forked counter. After the last, the step is 1 again, which keeps numbers
        small.
        """
        self._reached = max(self._reached, other.following)
        self._lent -= 1
        if not self._lent:
            self.following, self._step = max(self.following, self._reached), 1
