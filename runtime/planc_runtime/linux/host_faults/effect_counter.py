"""What the calls of a node have met since a trouble began, in however many lives of the node.

A keeper counts for one incarnation, in every answer and once more when that has ended. A node may
end of the very trouble: then an answer of that life and its last word arrive together, and say the
same things. So counts go by life, and the last word counts for more than an answer.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Mapping

Counts = Mapping[str, int]


class Meter:
    def __init__(self) -> None:
        self._before: Counter[str] = Counter()

    def begin(
        self, ended: Mapping[Hashable, Counts], asked: Hashable, reply: Counts | None
    ) -> None:
        """Count from now on: `ended` are the last words of lives, `reply` is that of one life."""
        self._before = _total(ended, asked, reply)

    def end(
        self, ended: Mapping[Hashable, Counts], asked: Hashable, reply: Counts | None
    ) -> Counter[str]:
        """Return what has been met since `begin`, by all names that were counted."""
        total = _total(ended, asked, reply)
        return Counter({name: total[name] - self._before[name] for name in total})


def _total(ended: Mapping[Hashable, Counts], asked: Hashable, reply: Counts | None) -> Counter[str]:
    """Return all there had been when a life gave its answer; when it gave none, all there is."""
    total: Counter[str] = Counter()
    for life, counts in ended.items():
        if reply is None or life != asked:
            total.update(counts)
    total.update(reply or {})
    return total
