"""The jobs that are too slow for a run to await by itself, so that a plan names them."""

import time
from collections.abc import Callable
from math import ceil

from planc.init.recorded_plan.player import Moment, Player
from planc.init.recorded_plan.replayed_recording import Purpose, ReplayedRecording
from planc.init.recorded_plan.running_stack import RunningStack
from planc_vocabulary.overlaps import JOB_WINDOW

_ROUNDING = 10
"""Seconds. A plan gets twice the delay that was seen, rounded up to a multiple of this."""


def find_slow_jobs(
    replayed: ReplayedRecording,
    stack: RunningStack,
    player: Player,
    start: Moment,
    show: Callable[[str], None],
) -> None:
    """Replay the recording and watch the idle stack. Then follow each write until the job comes."""
    end = player.now()
    requests = [each for each in replayed.requests if not each.refusal]
    show("  watching for slow jobs")
    player.return_to(start)
    began = time.monotonic()
    player.send_all(requests)
    duration = time.monotonic() - began
    delays = stack.changes_while_idle()
    # The ordinary jobs of the last writes come at once.
    missing = {table for table, delay in delays.items() if delay > JOB_WINDOW}
    longest = duration + max(delays.values(), default=0.0) + JOB_WINDOW
    player.return_to(start)
    for request in requests:
        if not missing or player.send(request):
            break
        # A link can start a job too, as "Export" does, which then has a row of its own.
        if request.purpose is Purpose.WRITE or any(touch.adds_rows for touch in request.effect):
            for table, delay in stack.await_changes(missing, longest).items():
                missing.remove(table)
                request.slow_jobs[table] = _ROUNDING * ceil(2 * delay / _ROUNDING)
    player.return_to(end)
