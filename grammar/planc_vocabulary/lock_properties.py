"""The properties of histories that depend on how long a lock lasts."""

from __future__ import annotations

OF_LOCKS = frozenset({"mutually-exclusive", "linearizable", "sequential"})
