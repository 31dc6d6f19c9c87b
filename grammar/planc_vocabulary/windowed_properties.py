"""Table of the consistency properties that can be checked over a time window instead of a whole
run.
"""

SESSION_PROPERTIES = frozenset(
    {"read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads"}
)
WINDOWED_PROPERTIES = SESSION_PROPERTIES | {
    "linearizable", "sequential", "unique-ids", "read-uncommitted", "read-committed", "read-atomic",
    "snapshot-isolated", "strong-snapshot-isolated", "repeatable-read", "serializable",
    "session-serializable", "strict-serializable",
}  # fmt: skip
"""Other properties sum over the whole run, or depend on locks and events before the window."""
