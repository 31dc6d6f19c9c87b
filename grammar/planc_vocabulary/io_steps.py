"""The words with which a plan names an I/O step of a node, so that the step can trigger a fault."""

from enum import StrEnum

AT_STEP = "at_step"
"""The capability to trace steps and to trigger faults by them."""
SQL_STATEMENTS = "sql_statements"
"""The need to watch SQL statements. A world with real processes meets it if it has `AT_STEP`."""
NEIGHBOURING_STEPS = "neighbouring-steps"
"""The tag of a scenario whose triggers fall back on other steps if theirs never come."""


class Moment(StrEnum):
    BEFORE = "before"
    AFTER = "after"


class Verb(StrEnum):
    SENDS = "sends"
    """A write to a TCP connection that the node has opened."""
    ANSWERS = "answers"
    """A write to a TCP connection that the node has accepted."""
    CREATES = "creates"
    WRITES = "writes"
    SYNCS = "syncs"
    TRUNCATES = "truncates"
    RENAMES = "renames"
    REMOVES = "removes"

    @property
    def is_message(self) -> bool:
        """True for a step on the network, which has a peer. All other steps change a file."""
        return self in (Verb.SENDS, Verb.ANSWERS)
