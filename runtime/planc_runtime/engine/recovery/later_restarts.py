"""Search for an outage that outlasted its fault, and that only a later restart may have ended."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator
from dataclasses import dataclass

from planc_runtime.engine.clients.answers import Answer
from planc_runtime.engine.recovery.healing import Healing
from planc_runtime.engine.recovery.suspects import Suspect, answers_to
from planc_runtime.engine.recovery.tolerance import FEWEST, MOST
from planc_runtime.faults.active_fault_registry import ActiveFault
from planc_runtime.history.operation import Operation
from planc_runtime.history.windows import SETTLE


@dataclass(frozen=True, slots=True)
class UnfinishedOutage:
    restart: ActiveFault
    healed_at: float
    """The heal of the faults before the restart."""
    last: Operation
    """The last request before the restart."""
    has_errors: bool
    """False if the service was only silent."""


def unfinished_outages(suspect: Suspect, healing: Healing) -> Iterator[UnfinishedOutage]:
    """Yield each restart before which the last requests since the heal got no service."""
    requests = suspect.requests
    for healed, restart in healing.later_restarts():
        start = restart.record.start
        first, end = (bisect_left(requests, e, key=lambda o: o.invoked) for e in (healed, start))
        ended = [o for o in requests[first:end] if o.completed is not None and o.completed < start]
        answers = answers_to(suspect.workload, ended[-MOST:])
        if len(answers) < FEWEST or Answer.SERVED in answers:
            continue
        if ended[-1].invoked > healed + SETTLE and suspect.tolerance.errors < MOST // 2:
            yield UnfinishedOutage(restart, healed, ended[-1], Answer.ERROR in answers)
