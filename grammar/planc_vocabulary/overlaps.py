"""The kinds of harm that `explore together` reports, by the names that `xfail` accepts."""

from enum import StrEnum

DEFAULT_SECONDS = 45.0
"""The usual time of a block without `for`, whose trials are counted instead of timed."""
JOB_WINDOW = 2.5
"""The least seconds for which a run follows a write. An idle queue may poll every two seconds."""
LONGEST_DELAY = 5.5
"""The window in a system with a worker, and after the last write. Some queues poll every 5 s."""
UNTESTED, ADVISORY = "untested", "advisory"
"""What `allow` names besides a harm, and what `expect no` names."""
JOB = "job"
"""What `expect` names for the slow job of a call. It is no keyword, because it is a common name."""
SKIPPED = "skipped"
"""What `allow` names for a call that only runs in order, such as a login."""
BOOKKEEPING = "bookkeeping"
"""What `allow` names for a `GET` that remains a read although it changes a table."""


def job_window(*, has_workers: bool) -> float:
    """Return the seconds within which a write's job begins, unless a plan declares more."""
    return LONGEST_DELAY if has_workers else JOB_WINDOW


class Incident(StrEnum):
    """The faults that a block may have. Each write meets each of them in a trial of its own."""

    CRASH = "crash"
    """The nodes crash right after the write is answered, and a worker during its job."""
    ISOLATE = "isolate"
    """The nodes keep their data, but all that other nodes send them during the write is lost."""
    PAUSE = "pause"
    """The nodes stall while the write is sent."""
    RESTART = "restart"
    """The nodes are down while the write is sent. A worker is also stopped during its job."""
    UPGRADE = "upgrade"
    """The nodes are replaced after the write is answered."""


class Harm(StrEnum):
    LOST_UPDATE = "lost-update"
    """Two calls overlap, and the effect of an acknowledged one is missing."""
    DUPLICATE = "duplicate"
    """Two calls overlap and are both stored, although the second is refused in series."""
    BROKEN_READ = "broken-read"
    """A read keeps failing after two calls have overlapped."""
    BROKEN_REMAINDER = "broken-remainder"
    """A read keeps failing after a write has stopped half-way."""
    LOST_DATA = "lost-data"
    """A write stops half-way, and data is gone that exists both before and after all of it."""
    PARTIAL_WRITE = "partial-write"
    """A write meets a fault and is acknowledged, but it is missing, or a part of it is."""
    DOUBLE_WRITE = "double-write"
    """A write meets a fault and is acknowledged, but it is stored twice."""
    BOTH_SUCCEED = "both-succeed"
    """Two calls that exclude each other in series both succeed."""
    NOT_SERIAL = "not-serial"
    """Two calls overlap, and end as neither serial order does in some other way."""
    DOUBLE_EFFECT = "double-effect"
    """Two calls overlap, and a mock gets more requests than in series."""
    LOST_AMOUNT = "lost-amount"
    """A write stops half-way and destroys an amount, or its retry takes the amount again."""
    NO_RECOVERY = "no-recovery"
    """A write keeps failing after an incident has ended."""
    UNFINISHED_WRITE = "unfinished-write"
    """A write gets an error, and does not end as the whole write does, also after a retry."""
    REPEATED_EFFECT = "repeated-effect"
    """A write gets an error, and its retry sends a request to a mock again."""
    ALTERED_WRITE = "altered-write"
    """A write meets a fault and is acknowledged. Nothing is missing, but its outcome differs."""
    LOST_JOB = "lost-job"
    """A write is acknowledged, and loses a job that the service may drop or merge by design."""
    STALE_READ = "stale-read"
    """A read keeps its old answer for 90 s after an overlap or an incident."""
    SERVER_ERROR = "server-error"
    """Two calls overlap, and one gets a server error that it gets in no serial order."""
    WRONG_ANSWER = "wrong-answer"
    """Two calls overlap and leave the right tables, but no serial order gives their answers."""

    @property
    def needs_decision(self) -> bool:
        """Whether only the plan can say if it matters, so that it is inconclusive by itself."""
        return self in (
            Harm.UNFINISHED_WRITE,
            Harm.REPEATED_EFFECT,
            Harm.ALTERED_WRITE,
            Harm.LOST_JOB,
            Harm.WRONG_ANSWER,
        )
