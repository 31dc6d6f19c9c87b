"""The kinds of harm for which `explore together` fails, by the names that `xfail` accepts."""

from __future__ import annotations

from enum import StrEnum

DEFAULT_SECONDS = 45.0
"""The usual time of a block without `for`, whose trials are counted instead of timed."""
JOB_WINDOW = 2.5
"""The least seconds for which a run follows a write. An idle queue may poll every two seconds."""
UNTESTED, ADVISORY = "untested", "advisory"
"""What `allow` names besides a harm, and what `expect no` names."""
JOB = "job"
"""What `expect` names for the slow job of a call. It is no keyword, because it is a common name."""
SKIPPED = "skipped"
"""What `allow` names for a call that only runs in order, such as a login."""


class Incident(StrEnum):
    """The faults that a block may have. Each write meets each of them in a trial of its own."""

    CRASH = "crash"
    """The nodes crash right after the write is answered."""
    PAUSE = "pause"
    """The nodes stall while the write is sent."""
    RESTART = "restart"
    """The nodes are down while the write is sent."""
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
    """Two calls that exclude each other in series both succeed, and the tables show it."""
    NOT_SERIAL = "not-serial"
    """Two calls succeed, and the tables and a structured read match neither serial order."""
    DOUBLE_EFFECT = "double-effect"
    """Two calls overlap, and a mock gets more requests than in either serial order."""
    LOST_AMOUNT = "lost-amount"
    """A write stops half-way and destroys an amount, or its retry takes the amount again."""
    NO_RECOVERY = "no-recovery"
    """A write keeps failing after an incident has ended."""
