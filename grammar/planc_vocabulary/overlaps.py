"""The kinds of harm for which `explore together` fails, by the names that `xfail` accepts."""

from __future__ import annotations

from enum import StrEnum

DEFAULT_SECONDS = 45.0
"""The time for trials, which leaves a usual stack enough of a minute to start and to stop."""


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
    """A write loses an answer of its database and is acknowledged, but a part is missing."""
    DOUBLE_WRITE = "double-write"
    """A write loses an answer of its database and is acknowledged, but it is stored twice."""
