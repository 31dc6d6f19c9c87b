"""The properties of histories for which planc reads the data back after the load."""

NEED_FINAL_READS = frozenset(
    {
        "set-total",
        "counter-total",
        "at-least-once",
        "exactly-once",
        "ordered-per-sender",
        "no-acknowledged-write-lost",
    }
)
"""Checkers that need a `final_read` of every key after all faults are healed. If a key cannot be
read, the checker reports what it could not check.
"""


NEED_FINAL_READS_OF_EACH_NODE = frozenset({"replicas-equal"})
"""Checkers that need a final read of every key from each node separately."""


NEED_DRAIN = frozenset({"at-least-once", "exactly-once", "queue-total", "ordered-per-sender"})
"""Checkers that must tell a lost message from one that is still queued."""


OF_FINAL_STATE = NEED_FINAL_READS | NEED_FINAL_READS_OF_EACH_NODE | NEED_DRAIN
"""Checkers that compare the acknowledged changes with what is left at the end."""


OF_REAL_TIME = frozenset({"linearizable", "strict-serializable", "strong-snapshot-isolated"})
"""Properties that a read violates if it lacks any write that was acknowledged before it. They get a
final read of each key that no client has read or replaced since the last fault.
"""
