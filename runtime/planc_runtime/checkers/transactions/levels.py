"""Isolation levels, defined by the anomalies that each forbids.

The definitions follow Adya, "Weak Consistency" (1999), and Cerone and Gotsman (2018) for snapshot
isolation. These histories have no predicate reads, so repeatable read is equivalent to
serializability. A level with session or realtime order also forbids the cycles that those edges
close.
"""

from dataclasses import dataclass

from planc_runtime.checkers.transactions.graph import Kind

CORRUPT = ("garbage-read", "duplicate-elements", "incompatible-order", "future-read")
"""Anomalies that every isolation level forbids."""


@dataclass(frozen=True, slots=True)
class Level:
    name: str
    forbidden: frozenset[str]
    extra: tuple[Kind, ...] = ()
    """The additional edge kinds: session order and realtime order."""

    @property
    def snapshots(self) -> bool:
        """Whether transactions that write different keys may overlap."""
        return "G2-item" not in self.forbidden


def _level(name: str, base: Level | None, *more: str, extra: tuple[Kind, ...] = ()) -> Level:
    return Level(name, (base.forbidden if base else frozenset()) | {*more}, extra)


_UNCOMMITTED = _level("read-uncommitted", None, *CORRUPT, "G0")
_COMMITTED = _level("read-committed", _UNCOMMITTED, "G1a", "G1b", "G1c")
_ATOMIC = _level("read-atomic", _COMMITTED, "internal", "fractured-read")
_SNAPSHOT = _level(
    "snapshot-isolated", _ATOMIC, "lost-update", "G-single", "G-nonadjacent", "no-version-order"
)
_REPEATABLE = _level("repeatable-read", _SNAPSHOT, "G2-item")

LEVELS: dict[str, Level] = {
    level.name: level
    for level in (
        _UNCOMMITTED,
        _COMMITTED,
        _ATOMIC,
        _SNAPSHOT,
        _level("strong-snapshot-isolated", _SNAPSHOT, extra=(Kind.SESSION, Kind.REALTIME)),
        _REPEATABLE,
        _level("serializable", _REPEATABLE),
        _level("session-serializable", _REPEATABLE, extra=(Kind.SESSION,)),
        _level("strict-serializable", _REPEATABLE, extra=(Kind.SESSION, Kind.REALTIME)),
    )
}
"""The levels by name, weakest first as far as they are comparable."""

ALSO_KNOWN_AS = {
    "G0": "dirty write",
    "G1a": "dirty read",
    "G1b": "intermediate read",
    "G1c": "circular information flow",
    "G-single": "read skew",
}


def violated_levels(anomaly: str, order: Kind | None, at: Level | None = None) -> list[str]:
    """Return the levels that an anomaly violates, given the additional edge kind that it needs.

    A no-version-order anomaly violates only the level `at` which it was found and stronger ones.
    """
    return [
        level.name
        for level in LEVELS.values()
        if anomaly in level.forbidden
        and (order is None or order in level.extra)
        and (at is None or at.forbidden <= level.forbidden)
    ]
