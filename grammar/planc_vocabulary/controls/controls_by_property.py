"""Table that maps each consistency property to the injected defects (negative controls) that must
violate it.

A control is listed only if a system with that defect violates the property. `monotonic-reads`, for
example, allows writes to be lost, so `dropped-writes` is not listed for it.
"""

from planc_vocabulary.multiplicities import NEVER

_LINEARIZABILITY_CONTROLS = (
    "stale-reads",
    "dropped-writes",
    "duplicated-deliveries",
    "double-grants",
    "lost-data",
)
_ISOLATION_CONTROLS = ("false-failures", "split-transactions")
_AT_LEAST_ONCE_CONTROLS = ("dropped-writes", "missed-deliveries", "lost-data")
_EXACTLY_ONCE_CONTROLS = (*_AT_LEAST_ONCE_CONTROLS, "duplicated-requests", "duplicated-deliveries")

PROPERTY_CONTROLS: dict[str, tuple[str, ...]] = {
    "linearizable": _LINEARIZABILITY_CONTROLS,
    "sequential": ("stale-reads", "dropped-writes"),
    "read-uncommitted": ("split-transactions",),
    "read-committed": ("false-failures",),
    "read-atomic": _ISOLATION_CONTROLS,
    "snapshot-isolated": _ISOLATION_CONTROLS,
    "strong-snapshot-isolated": (*_ISOLATION_CONTROLS, "dropped-writes"),
    "repeatable-read": _ISOLATION_CONTROLS,
    "serializable": _ISOLATION_CONTROLS,
    "session-serializable": (*_ISOLATION_CONTROLS, "dropped-writes"),
    "strict-serializable": (*_ISOLATION_CONTROLS, "dropped-writes"),
    "read-your-writes": ("stale-reads", "dropped-writes"),
    "monotonic-reads": ("stale-reads",),
    "monotonic-writes": ("stale-reads",),
    "writes-follow-reads": ("stale-reads",),
    "at-least-once": _AT_LEAST_ONCE_CONTROLS,
    "exactly-once": _EXACTLY_ONCE_CONTROLS,
    "ordered-per-sender": ("reordered-writes",),
    "unique-ids": ("repeated-ids",),
    "set-total": ("dropped-writes", "lost-data"),
    "counter-total": ("dropped-writes", "duplicated-requests", "lost-data"),
    "queue-total": _EXACTLY_ONCE_CONTROLS,
    "bank-total": ("torn-reads", "split-transactions"),
    "mutually-exclusive": ("double-grants",),
    "fenced": ("repeated-ids", "ignored-fencing"),
    "watch-ordered": ("duplicated-deliveries",),
    "watch-complete": ("missed-deliveries",),
    "replicas-equal": ("isolated-replicas",),
    "no-lost-writes": ("dropped-writes", "lost-data"),
}

CROSS_SERVICE_CONTROLS: dict[str, tuple[str, ...]] = {
    "exactly once": ("dropped-writes", "duplicated-requests", "false-failures"),
    "at least once": ("dropped-writes", "false-failures"),
    "at most once": ("duplicated-requests", "false-failures"),
    NEVER: ("dropped-writes",),
    "agrees with": ("diverged-reads",),
}

RETRY_CONTROL = "duplicated-retries"
"""It must break `appears ... per`, unless that allows duplicates."""
FLOW_CONTROL = "wrong-values"
INVARIANT_CONTROLS = {"status": "wrong-status", "running": "brief-crash"}
"""The controls of `always` and `never`, by what they read."""
