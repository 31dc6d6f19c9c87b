"""The message that a dequeue was removing when a fault at one of its steps interrupted it.

The checkers cannot tell that message from a lost one, because any dequeue without a response may
have removed any message. A fault at a step interrupts one call, so it accounts for one message.
"""

from collections.abc import Sequence
from dataclasses import replace
from math import inf

from planc_runtime.checkers.message_history_extraction import TAKES, Channel, channels
from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_vocabulary.excuses import INTERRUPTED_TAKE


def are_accounted_for(history: History, moments: Sequence[float]) -> bool:
    """Return whether messages are missing, and a different fault accounts for each.

    `moments` are the times of the faults at steps. A message must have been waiting at its fault,
    and the queue must not have been found empty between its send and that fault.
    """
    history = normalize_history(history) if moments else History()
    queues = channels(history)
    if not all(each.drained and not each.in_batches for each in queues):
        return False
    takes = [each for each in history if each.f in TAKES]
    unused = sorted(moments)
    missing = sorted(
        ((put, queue) for queue in queues for _, put in queue.missing()),
        key=lambda each: each[0].invoked,
    )
    for put, queue in missing:
        own = [each for each in takes if _is_of(each, put, queue)]
        empty = (e.invoked for e in own if e.outcome is Outcome.OK and e.value is None)
        gone = min((each for each in empty if each > (put.completed or 0.0)), default=inf)
        fitting = (e for e in unused if put.invoked <= e <= gone and _interrupts(e, own))
        if (moment := next(fitting, None)) is None:
            return False
        unused.remove(moment)
    return bool(missing)


def unless_interrupted(verdict: Verdict, history: History, moments: Sequence[float]) -> Verdict:
    """Let an undecided check of messages pass if only those of interrupted dequeues are missing."""
    if verdict.result is not Result.INCONCLUSIVE or not are_accounted_for(history, moments):
        return verdict
    count = sum(len(each.missing()) for each in channels(normalize_history(history)))
    measured = (
        f"{plural(verdict.data['acknowledged'] - count, 'acknowledged message')} delivered, "
        f"and {count} taken by a dequeue that a fault interrupted"
    )
    passed = replace(verdict, result=Result.PASSED, measured=measured)
    return passed.excused_by(INTERRUPTED_TAKE.used(count))


def _is_of(take: Operation, put: Operation, queue: Channel) -> bool:
    return len(put.args) < 2 or (bool(take.args) and str(take.args[0]) == queue.name)


def _interrupts(moment: float, takes: Sequence[Operation]) -> bool:
    return any(
        each.outcome is Outcome.UNKNOWN and each.invoked <= moment <= (each.completed or inf)
        for each in takes
    )
