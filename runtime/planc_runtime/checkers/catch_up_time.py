"""The time that a store gets to catch up, after which a read that lacks a write shows its loss.

The final reads are repeated for that time. A read of a load cannot be repeated, so it is judged as
if it had begun that much earlier: it must show the writes that had been acknowledged by then.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace
from math import inf

from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.history.operation import READS
from planc_runtime.history.operation_kinds import PROBE_KEY, is_probe
from planc_runtime.history.windows import CONVERGENCE, SINGLE_NODE, Intervals

OVERDUE = "overdue"
"""The entry of a failure's data which says that it does not depend on the final reads."""


def seconds_to_catch_up(nodes: int) -> float:
    return CONVERGENCE if nodes > 1 else SINGLE_NODE


def probe_times(history: History) -> list[float]:
    """Return when the probes before the final reads began. A normalized history has none."""
    return sorted(each.invoked for each in history if is_probe(each) and PROBE_KEY in each.args)


class CatchUpTime:
    """The time to catch up in one normalized history. `probes` has its `probe_times`."""

    def __init__(
        self, seconds: float, history: History, faults: Sequence[Fault], probes: Sequence[float]
    ) -> None:
        self._probes = probes
        self._faults = [(each.start, inf if each.end is None else each.end) for each in faults]
        self.seconds = seconds + self._wait_before_final_reads(history)
        self._answers: dict[str | None, list[float]] = defaultdict(list)
        for each in history:
            if each.outcome is Outcome.OK:
                self._answers[each.display_node].append(each.completed or each.invoked)
        self._unsettled: dict[str | None, Intervals] = {}

    def has_passed_for(self, read: Operation) -> bool:
        """Return whether the node of a read had served for the whole time, without any fault."""
        node = read.display_node
        if node not in self._unsettled:
            self._unsettled[node] = self._unsettled_times(sorted(self._answers[node]))
        answered = read.completed or read.invoked
        return not self._unsettled[node].touches(read.invoked - self.seconds, answered)

    def backdated(self, read: Operation) -> Operation:
        """Return a read that must show only the writes which have had the whole time."""
        return replace(read, invoked=read.invoked - self.seconds)

    def _unsettled_times(self, answers: Sequence[float]) -> Intervals:
        """A node may begin to load its data only when it serves, at first or after a fault."""

        def first_answer(since: float) -> float:
            position = bisect_left(answers, since)
            return answers[position] if position < len(answers) else inf

        spans = [(-inf, -inf), *self._faults]
        return Intervals.union((start, first_answer(end)) for start, end in spans)

    def _wait_before_final_reads(self, history: History) -> float:
        """A plan for a slow store waits before its check, which gives all reads that much more.

        The wait ends with the first probe, or else a store could earn time by failing the probes.
        """
        faults, longest, busy_until = Intervals.union(self._faults), 0.0, None
        for each in history:
            if each.f == "final_read":
                if busy_until is not None:
                    probe = next((at for at in self._probes if at > busy_until), inf)
                    wait = faults.outside(busy_until, min(probe, each.invoked))
                    longest = max(longest, wait.duration)
                busy_until = None
            elif each.workload or (each.f not in READS and each.outcome is Outcome.OK):
                busy_until = each.invoked
        return longest
