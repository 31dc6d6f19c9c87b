"""The reads without which a property could not show what a fault has destroyed.

A history is valid whatever happened to the keys that nobody has read since. The same goes for a
window that has time on both sides of a fault, such as `outside faults`.
"""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass, replace
from math import inf

from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.checkers.key_histories import key_histories
from planc_runtime.checkers.single_steps import as_single_steps
from planc_runtime.engine.judge.fault_evidence import lacks_sessions, lacks_survivors
from planc_runtime.engine.judge.needs import Survivors
from planc_runtime.engine.record.claims import Property
from planc_runtime.history import History, Outcome
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.windows import Timeline, Window
from planc_vocabulary.final_read_properties import OF_REAL_TIME

_PAST_THE_EDGE = 0.001
"""A request at the very instant at which a window opens still overlaps the time before it."""


@dataclass(frozen=True, slots=True)
class Coverage:
    """The operations that a property judges, and the faults that lie between them."""

    history: History
    faults: Sequence[Fault]
    reads_from: float | None
    """The time from which it covers new requests, or None if it will not do so soon."""

    @classmethod
    def of(
        cls, window: Window | None, history: History, faults: Sequence[Fault], run: Timeline
    ) -> Coverage:
        if window is None:
            return cls(history, faults, 0.0)
        try:
            spans = replace(run, end=inf).intervals(window).spans
        except KeyError:
            spans = ()  # The check itself reports a mark that was never set.
        if not spans:
            return cls(History(), (), None)
        (first, _), (last_opened, last) = spans[0], spans[-1]
        between = [e for e in faults if first < e.start and e.end is not None and e.end < last]
        is_open = last > run.end and last_opened <= run.end + run.settle
        reads_from = last_opened + _PAST_THE_EDGE if is_open else None
        return cls(run.select(history, window), between, reads_from)

    def survivors(self, claim: Property, *, has_deleted: bool) -> Survivors | None:
        """Return the reads that a claim lacks. `has_deleted` says that reserved keys may return."""
        if self.reads_from is None or not self.faults:
            return None
        is_linearizable = claim.prop == "linearizable"
        if claim.has_own_model:
            spans_restart = False
        elif is_linearizable:
            spans_restart = has_deleted or lacks_survivors(self.history, self.faults)
        else:
            spans_restart = lacks_sessions(claim.prop, self.history, self.faults)
        unread = self._unread_keys() if claim.prop in OF_REAL_TIME else set()
        if not (spans_restart or unread):
            return None
        with_queues = spans_restart and is_linearizable
        return Survivors(claim.number, unread, spans_restart, with_queues, self.reads_from)

    def _unread_keys(self) -> set[Hashable]:
        """Return the keys with data that no client has read or replaced since the last fault."""
        healed = max((each.end for each in self.faults if each.end is not None), default=-inf)
        unread = set()
        for name, key in key_histories(as_single_steps(normalize_history(self.history))).items():
            changes = (*key.writes, *key.adds, *key.counts)
            was_exposed = any(o.outcome is Outcome.OK and o.invoked < healed for o in changes)
            looks = (*key.answered, *key.writes)
            if was_exposed and not any(
                o.outcome is Outcome.OK and o.invoked >= healed for o in looks
            ):
                unread.add(name)
        return unread
