"""Accumulator of the counts of calls that a host fault affected, summed across restarts of the
node.

A node supervisor reports the counters of its incarnation in every response, and once more at the
exit. If the fault kills the node, a response and the final report can arrive together with the same
counts. Counters are therefore kept per incarnation, so that none is counted twice.
"""

from collections import Counter
from collections.abc import Hashable, Mapping

Counts = Mapping[str, int]


class EffectCounter:
    def __init__(self) -> None:
        self._before: Counter[str] = Counter()

    def begin(
        self, ended: Mapping[Hashable, Counts], asked: Hashable, reply: Counts | None
    ) -> None:
        """Start counting. `ended` has the final counters of incarnations, and `reply` those of
        `asked`.
        """
        self._before = _total(ended, asked, reply)

    def end(
        self, ended: Mapping[Hashable, Counts], asked: Hashable, reply: Counts | None
    ) -> Counter[str]:
        """Return the increase of every counter since `begin`."""
        total = _total(ended, asked, reply)
        return Counter({name: total[name] - self._before[name] for name in total})


def _total(ended: Mapping[Hashable, Counts], asked: Hashable, reply: Counts | None) -> Counter[str]:
    """Return the totals at the time of a response, or the final totals if there was no response."""
    total: Counter[str] = Counter()
    for incarnation, counts in ended.items():
        if reply is None or incarnation != asked:
            total.update(counts)
    total.update(reply or {})
    return total
