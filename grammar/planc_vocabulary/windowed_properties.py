"""Table of the consistency properties that can be checked over a time window instead of a whole
run.
"""

SESSION_PROPERTIES = frozenset(
    {"read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads"}
)
OF_SESSIONS = SESSION_PROPERTIES | {"ordered-per-sender"}
"""The properties whose checkers let a process go on after an unknown outcome."""
WINDOWED_PROPERTIES = SESSION_PROPERTIES | {
    "linearizable", "sequential", "unique-ids", "read-uncommitted", "read-committed", "read-atomic",
    "snapshot-isolated", "strong-snapshot-isolated", "repeatable-read", "serializable",
    "session-serializable", "strict-serializable",
}  # fmt: skip
"""Other properties sum over the whole run, or depend on locks and events before the window."""
