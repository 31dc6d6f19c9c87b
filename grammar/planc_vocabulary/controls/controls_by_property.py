"""Table that maps each consistency property to the injected defects (negative controls) that must
violate it.

A control is listed only if a system with that defect violates the property. `monotonic-reads`, for
example, allows writes to be lost, so `dropped-writes` is not listed for it.
"""

from __future__ import annotations

_OBJECTS = ("stale-reads", "dropped-writes", "duplicated-deliveries", "double-grants", "lost-data")
_ISOLATED = ("false-failures", "split-transactions")
_DELIVERED = ("dropped-writes", "missed-deliveries", "lost-data")
_DELIVERED_ONCE = (*_DELIVERED, "duplicated-requests", "duplicated-deliveries")

PROPERTY_CONTROLS: dict[str, tuple[str, ...]] = {
    "linearizable": _OBJECTS,
    "sequential": ("stale-reads", "dropped-writes"),
    "read-uncommitted": ("split-transactions",),
    "read-committed": ("false-failures",),
    "read-atomic": _ISOLATED,
    "snapshot-isolated": _ISOLATED,
    "strong-snapshot-isolated": (*_ISOLATED, "dropped-writes"),
    "repeatable-read": _ISOLATED,
    "serializable": _ISOLATED,
    "session-serializable": (*_ISOLATED, "dropped-writes"),
    "strict-serializable": (*_ISOLATED, "dropped-writes"),
    "read-your-writes": ("stale-reads", "dropped-writes"),
    "monotonic-reads": ("stale-reads",),
    "monotonic-writes": ("stale-reads",),
    "writes-follow-reads": ("stale-reads",),
    "at-least-once": _DELIVERED,
    "exactly-once": _DELIVERED_ONCE,
    "ordered-per-sender": ("reordered-writes",),
    "unique-ids": ("repeated-ids",),
    "set-total": ("dropped-writes", "lost-data"),
    "counter-total": ("dropped-writes", "duplicated-requests", "lost-data"),
    "queue-total": _DELIVERED_ONCE,
    "bank-total": ("torn-reads", "split-transactions"),
    "mutually-exclusive": ("double-grants",),
    "fenced": ("repeated-ids", "ignored-fencing"),
    "watch-ordered": ("duplicated-deliveries",),
    "watch-complete": ("missed-deliveries",),
    "replicas-equal": ("isolated-replicas",),
    "no-lost-writes": ("dropped-writes", "lost-data"),
}
