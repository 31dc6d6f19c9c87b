"""The watch of an outage that outlasts its load, until it exceeds the plan's bound on `recovery`.

The measure is inconclusive, because it ends with the load. If the outage goes on beyond the bound,
no later recovery can satisfy the plan, so the usual patience would be wasted.
"""

from collections.abc import Sequence
from dataclasses import replace
from itertools import takewhile

from planc_runtime.engine.clients.answers import Answer
from planc_runtime.engine.recovery.probes import Outage, Probes
from planc_runtime.engine.recovery.suspects import LoadEnding, Suspect, is_served
from planc_runtime.engine.recovery.tolerance import FEWEST, ONE_SUCCESS
from planc_runtime.engine.state.retries import Schedule
from planc_runtime.engine.state.run_notes import RecoveryBound

_ATTEMPTS, _PAUSE = 14, 0.25
"""As many attempts as the usual patience has. A pool may fail once for each stale connection."""


async def outages_beyond(
    bound: RecoveryBound, ending: LoadEnding, suspects: Sequence[Suspect], probes: Probes
) -> list[Outage]:
    """Return the operations that get nothing but errors until the bound has passed."""
    starts = {
        replace(each, tolerance=ONE_SUCCESS, probation=None): max(start, ending.healing.last_fault)
        for each in suspects
        if _is_measured(each, bound) and (start := _outage_start(each)) is not None
    }
    since, retries = max(starts.values(), default=None), probes.retries
    if since is None or since + bound.seconds > retries.now() + retries.default.seconds:
        return []
    schedule = Schedule(bound.seconds, _PAUSE, _PAUSE, _ATTEMPTS)
    return await probes.outages(list(starts), schedule, _is_error, since=since)


def _is_measured(suspect: Suspect, bound: RecoveryBound) -> bool:
    """The measure overlooks a single key or node, and usual errors could pass for an outage."""
    is_whole = not (suspect.is_of_key or suspect.is_of_node)
    return (
        is_whole
        and suspect.has_worked
        and suspect.tolerance.errors < FEWEST
        and bound.workload in (None, suspect.workload.name)
        and bound.operation in (None, suspect.operation)
    )


def _outage_start(suspect: Suspect) -> float | None:
    unserved = takewhile(lambda o: not is_served(suspect.workload, o), reversed(suspect.requests))
    return min((each.invoked for each in unserved), default=None)


def _is_error(outage: Outage) -> bool:
    """A backlog can cause silence, and the probes themselves can trip a limiter."""
    return outage.answer is Answer.ERROR and not outage.is_throttled
