"""What the trials have in common in which a write overtakes something that is no write itself."""

import asyncio
from collections.abc import Sequence

from planc_runtime.interfaces.client import Reply
from planc_runtime.races.changes import Place
from planc_runtime.races.observer import LATE_WAIT, POLL, Observer
from planc_runtime.races.oracle import differing
from planc_runtime.races.runs import Run, Runner


async def await_end_or_lock(observer: Observer, call: asyncio.Task[Reply], usual: Run) -> None:
    """Wait for a call that was the last one of a serial run, unless it waits for the held one."""
    end = observer.now() + LATE_WAIT + 3 * (usual.answered - usual.began)
    while observer.now() < end:
        await asyncio.wait([call], timeout=POLL)
        if call.done() or await observer.databases.has_lock_wait():
            return


def undone(runner: Runner, trial: Run, without: Run, serial: Sequence[Run]) -> list[Place]:
    """Return where a trial is like a run without its write, and unlike each serial run."""
    now = runner.outcome(trial)
    if not all(now.acknowledged):
        return []
    places = set.intersection(*(set(differing(now.facts, runner.outcome(e).facts)) for e in serial))
    places.difference_update(differing(now.facts, runner.outcome(without).facts))
    return sorted(places.difference(trial.change.shared, *(e.change.shared for e in serial)))
