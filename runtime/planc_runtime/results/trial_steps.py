"""The one definition of what a trial at a failure point does.

A cluster that many trials share executes these steps (`engine.points.point_probe`), and the hunt
prints them as a plan (`planc.hunt.points.scripts`), for a trial with its own cluster and
for a finding. A finding therefore does what the trial did.
"""

from collections.abc import Iterator
from enum import Enum, auto

from planc_runtime.results.failure_points import Assignment, Phase, Point, PointTrial


class TrialStep(Enum):
    """A step concerns the node that the trial's fault hits."""

    TAKE_DOWN = auto()
    """The node goes down, so that it has something to recover."""
    STOP = auto()
    """The node gets some operations, and then stops gracefully."""
    FAULT_UNDER_LOAD = auto()
    """The fault waits for its point while the operation or the load is sent."""
    FAULT_IN_START = auto()
    """The fault waits for its point while the node starts again."""
    FAULT_IN_FIRST_START = auto()
    FAULT_IN_STOP = auto()
    """The fault waits for its point during a `STOP`, and the node then starts again."""
    FAULT_WHILE_IDLE = auto()
    AWAIT_CATCH_UP = auto()
    """A node may be ready before its peers send what it has missed."""
    AWAIT_START = auto()
    """The node may give up its start, but a restart must not interrupt it."""
    SEND_AGAIN = auto()
    """More operations follow a disk error."""
    RESTART = auto()
    """The node restarts with `PointTrial.restart`, even if the disk error has ended it."""
    AWAIT_READY = auto()


_FAULT_STEPS = {
    Phase.START: (TrialStep.STOP, TrialStep.FAULT_IN_START),
    Phase.CATCH_UP: (TrialStep.FAULT_IN_START, TrialStep.AWAIT_CATCH_UP),
    Phase.STOP: (TrialStep.FAULT_IN_STOP,),
    Phase.AFTER_LOAD: (TrialStep.FAULT_WHILE_IDLE,),
}


def steps_of(trial: PointTrial, point: Point, assignment: Assignment) -> Iterator[TrialStep]:
    """Yield the steps from the last operation without a fault to the checks."""
    if assignment.is_first_start:
        # A scenario goes on only when its nodes are ready.
        yield TrialStep.FAULT_IN_FIRST_START
        return
    steps: tuple[TrialStep, ...] = (TrialStep.FAULT_UNDER_LOAD,)
    if assignment.recovering:
        steps = (TrialStep.TAKE_DOWN, TrialStep.FAULT_IN_START)
    elif point.phase in _FAULT_STEPS:
        steps = _FAULT_STEPS[point.phase]
    yield from steps
    if trial.restart and TrialStep.FAULT_IN_STOP not in steps:
        if TrialStep.FAULT_IN_START in steps:
            yield TrialStep.AWAIT_START
        if trial.goes_on:
            yield TrialStep.SEND_AGAIN
        yield TrialStep.RESTART
    yield TrialStep.AWAIT_READY


def needs_second_restart(trial: PointTrial) -> bool:
    """Return whether the node may have repaired its files. A bad repair often shows only after more
    writes and another restart.
    """
    return trial.kind != "cut"
