"""The reads without which a property could not show what a fault has destroyed.

A history is valid whatever happened to the keys that nobody has read since. The same goes for a
window that has time on both sides of a fault, such as `outside faults`.
"""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass, replace
from itertools import takewhile
from math import inf

from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.checkers.key_histories import key_histories
from planc_runtime.checkers.single_steps import as_single_steps
from planc_runtime.engine.judge.fault_evidence import lacks_sessions, lacks_survivors
from planc_runtime.engine.judge.needs import Survivors
from planc_runtime.engine.record.claims import Property
from planc_runtime.history import History, Outcome
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.operation_kinds import is_probe
from planc_runtime.history.windows import Timeline, Window
from planc_vocabulary.final_read_properties import OF_REAL_TIME


@dataclass(frozen=True, slots=True)
class Coverage:
    """The operations that a property judges, and the faults that lie between them."""

    history: History
    faults: Sequence[Fault]
    is_open: bool
    """Whether it covers the requests that planc would send now."""

    @classmethod
    def of(
        cls, window: Window | None, history: History, faults: Sequence[Fault], run: Timeline
    ) -> Coverage:
        if window is None:
            return cls(history, faults, is_open=True)
        try:
            spans = replace(run, end=inf).intervals(window).spans
        except KeyError:
            spans = ()  # The check itself reports a mark that was never set.
        if not spans:
            return cls(History(), (), is_open=False)
        (first, _), (last_opened, last) = spans[0], spans[-1]
        between = [e for e in faults if first < e.start and e.end is not None and e.end < last]
        is_open = last > run.end and last_opened < _start_of_checks(history, run.end)
        return cls(run.select(history, window), between, is_open)

    def survivors(self, claim: Property, *, has_deleted: bool) -> Survivors | None:
        """Return the reads that a claim lacks. `has_deleted` says that reserved keys may return."""
        if not self.is_open or not self.faults:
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
        return Survivors(claim.number, unread, spans_restart, with_queues)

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


def _start_of_checks(history: History, now: float) -> float:
    """A window must not open by the reads of an adjacent check, or their order would matter."""
    added = takewhile(lambda o: o.f == "final_read" or is_probe(o), reversed(history.operations))
    return min((each.invoked for each in added), default=now)
