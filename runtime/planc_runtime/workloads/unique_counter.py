"""Counter whose numbers are unique across all processes of a scenario."""


class UniqueCounter:
    """An increasing counter. Forked counters use distinct residues, so they need no
    coordination.
    """

    __slots__ = ("_forks", "_reached", "_step", "following")

    def __init__(self, first: int = 0, step: int = 1) -> None:
        self.following = first
        self._step = step
        self._forks = 0
        self._reached = first

    def __iter__(self) -> UniqueCounter:
        return self

    def __next__(self) -> int:
        number = self.following
        self.following = number + self._step
        return number

    def fork(self, parts: int) -> list[UniqueCounter]:
        """Return `parts` new counters that share the remaining numbers with this one."""
        step, self._step = self._step, self._step * (parts + 1)
        self._forks += parts
        return [
            UniqueCounter(self.following + step * (part + 1), self._step) for part in range(parts)
        ]

    def merge(self, other: UniqueCounter) -> None:
        """Merge a forked counter. After the last, the step is 1 again, which keeps numbers
        small.
        """
        self._reached = max(self._reached, other.following)
        self._forks -= 1
        if not self._forks:
            self.following, self._step = max(self.following, self._reached), 1
