"""The steps of the blocks that steer the load, so that each write meets their faults.

Each belongs to a row in the table of incidents, which puts it into `planc/incidents`.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from planc.vocabulary.faults import FAULTS


@dataclass(frozen=True)
class AimedIncident:
    name: str
    parameters: str
    finds: str
    steps: tuple[str, ...]

    @property
    def kinds(self) -> list[str]:
        """The faults that a backend must be able to inject."""
        words = ("partition_one_way" if e == _MUTE else e.split()[0] for e in self.steps)
        return [each for each in words if each in FAULTS]

    def lines(self) -> Iterator[str]:
        yield from (f"fault {self.name}({self.parameters}) {{", *self.steps, "}")


_HOLD = "wait until writes_held() within 1min"
_SEND = "wait until writes_sent() within 1s"
_MUTE = "partition service -> callers"
OF_DEPENDENCY = "service, callers"


def _answers(seconds: float) -> str:
    return f"await_answers({round(20 * seconds)})"


def _block(head: str, *steps: str) -> tuple[str, ...]:
    return f"{head} {{", *steps, "}"


def _for_each_write(function: str, *steps: str) -> tuple[str, ...]:
    each = _block("for one_write in aimed_writes()", *_block(f"when {function}(one_write)", *steps))
    return _block("when count(aimed_writes()) > 0", *each)


_START_IN_TURN = _block(
    "for service in services", "start service", "eventually within patience  ready(service)"
)
CRASH_AFTER_EACH = AimedIncident(
    "crash_after_each_write",
    "services, patience",
    "a write that is saved only after its answer",
    _for_each_write("write_acknowledged", "crash services", *_START_IN_TURN),
)
# A reset blocks for some milliseconds, so the signal must go first.
_CUT_SECOND = _block("when count(dependencies) > 0", "wait 1ms", "cut connections of dependencies")
VANISH_AFTER_EACH = AimedIncident(
    "vanish_after_each_write",
    "services, dependencies, patience",
    "the same if the save outruns the crash. The delay keeps it on its way until the reset",
    _for_each_write(
        "write_held",
        "slow links services -> dependencies by 25ms",
        *_block(
            "when write_acknowledged(one_write)",
            *_block("together", "crash services", *_CUT_SECOND),
            "heal dependencies",
            *_START_IN_TURN,
        ),
        "heal dependencies",
    ),
)
CRASH_AFTER_COMMIT = AimedIncident(
    "crash_after_commit",
    "service",
    "a database that writes its log only after its answer",
    (
        _HOLD,
        _SEND,
        *_block("repeat 1000 times", *_block("when not writes_answered()", "wait 1ms")),
        "crash service",
        "start service",
    ),
)
CRASH_MID_WRITE = AimedIncident(
    "crash_mid_write",
    "service",
    "data that an interrupted write has damaged",
    (_HOLD, _SEND, "wait 5ms", "crash service", "start service"),
)
CRASH_MID_JOB = AimedIncident(
    "crash_mid_job",
    "service",
    "a job that is not done again. Jobs pile up, and slow links make each of them last",
    (
        "pause service",
        *_block("repeat 5 times", _SEND, "wait 400ms"),
        "slow links of service by 25ms",
        "resume service",
        "wait 400ms",
        "crash service",
        "heal service",
    ),
)
RESTART = AimedIncident(
    "restart_mid_write",
    "service",
    "data or a job that is only in memory",
    (_HOLD, _SEND, "stop service", "start service"),
)
REPLACE = AimedIncident(
    "replace_mid_write",
    "service",
    "data outside a volume",
    (_HOLD, _SEND, 'upgrade service with env PLANC_REPLACED = "1" all at once'),
)
CRASH_IN_OUTAGE = AimedIncident(
    "crash_in_outage",
    f"{OF_DEPENDENCY}, start_time",
    "a write that waits in a caller's memory, or a caller that connects only at its start",
    (
        _HOLD,
        "stop service",
        _SEND,
        _answers(1.5),
        "crash callers",
        "start callers",
        "wait start_time",
        "start service",
    ),
)
BLOCKED_JOB = AimedIncident(
    "crash_with_blocked_job",
    "service, workers",
    "a job that leaves its queue before its result is stored",
    (
        _HOLD,
        "pause workers",
        _SEND,
        _answers(2),
        "partition service | workers",
        "resume workers",
        "wait 1s",
        "crash workers",
        "cut connections of service",
        "heal service",
        "start workers",
    ),
)
# Further errors drain a pool that leaks a connection with each.
_ERRORS = _block("repeat 5 times", *_block("when writes_answered()", _SEND, _answers(0.2)))
OUTAGE = AimedIncident(
    "brief_outage",
    OF_DEPENDENCY,
    "a dropped write, or a client that never reconnects",
    (_HOLD, "stop service", _SEND, _answers(6), *_ERRORS, "start service"),
)
LASTING_OUTAGE = AimedIncident(
    "lasting_outage",
    OF_DEPENDENCY,
    "the same, and a client that gives up reconnecting in the background",
    (_HOLD, "stop service", _SEND, "wait 10s", "start service"),
)
STALL = AimedIncident(
    "brief_stall",
    OF_DEPENDENCY,
    "a retry after a timeout",
    (_HOLD, "pause service", _SEND, _answers(6), "resume service"),
)
LASTING_STALL = AimedIncident(
    "lasting_stall",
    OF_DEPENDENCY,
    "the same in work that follows the answer",
    (_HOLD, "pause service", _SEND, "wait 6s", "resume service"),
)
RESET_AFTER_EACH = AimedIncident(
    "reset_after_each_write",
    OF_DEPENDENCY,
    "an answer just before the commit. The delay keeps the commit on its way",
    (
        "slow links callers -> service by 25ms",
        *_for_each_write("write_acknowledged", "cut connections of service"),
        "heal service",
    ),
)
_RESET = ("cut connections of service", "heal service")
DROP_REPLIES = AimedIncident(
    "drop_replies",
    OF_DEPENDENCY,
    "a retry without a key",
    (_HOLD, _MUTE, _SEND, "wait 1s", *_RESET),
)
DROP_LATER_REPLIES = AimedIncident(
    "drop_later_replies",
    OF_DEPENDENCY,
    "the same in the second, third and fourth round trip of a write",
    _block(
        "for into_reply in [280ms, 440ms, 600ms]",
        *(_HOLD, "slow links of service by 80ms", _SEND, "wait into_reply", *_RESET),
        # These writes replace the broken connections of a pool.
        *(_answers(1), _SEND),
    ),
)
DROP_REQUESTS = AimedIncident(
    "drop_requests",
    OF_DEPENDENCY,
    "a lost message, such as the invalidation of a cache",
    (
        _HOLD,
        "isolate service",
        _SEND,
        "wait 500ms",
        "cut connections of service",
        _answers(1),
        "heal service",
    ),
)
