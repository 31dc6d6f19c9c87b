"""The rule for a server error that only an overlap causes."""

from collections.abc import Iterable
from dataclasses import replace

from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.races.judge.alarms import Advisory, Alarm
from planc_runtime.races.record.answers import is_broken
from planc_runtime.races.record.needs import HeldAlone, Judging
from planc_runtime.races.record.runs import Run
from planc_vocabulary.overlaps import Harm


def server_errors(alarm: Alarm, serial: Iterable[Run], held_for: float) -> Judging[list[Alarm]]:
    """Return an alarm for a call that fails only in an overlap. This may replace the tables."""
    run, trial = alarm.run, alarm.trial
    if any(is_broken(reply) for each in serial for reply in each.replies):
        return []
    for index, (write, reply) in enumerate(zip(run.writes, run.replies, strict=True)):
        if not is_broken(reply):
            continue
        if index == trial.first and trial.point is not None:
            # The hold alone may exceed a timeout, or refuse a lock of SQLite.
            alone = yield from HeldAlone(run.start, write, trial.point, held_for)
            if is_broken(alone):
                continue
        is_busy = (reply.last_step or reply).reply_class is ReplyClass.SHED
        kind = Advisory.TURNED_AWAY if is_busy else Harm.SERVER_ERROR
        return [replace(alarm, kind=kind, culprit=write.entry)]
    return []
