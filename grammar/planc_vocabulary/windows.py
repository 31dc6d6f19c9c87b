"""The properties of a history that can be asked of a part of a run."""

OF_SESSIONS = frozenset(
    {"read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads"}
)
IN_A_WINDOW = OF_SESSIONS | {
    "linearizable", "sequential", "unique-ids", "read-uncommitted", "read-committed", "read-atomic",
    "snapshot-isolated", "strong-snapshot-isolated", "repeatable-read", "serializable",
    "session-serializable", "strict-serializable",
}  # fmt: skip
"""The others add up a whole run, or depend on who held or was told what before the window."""
