"""SQLite support for simulated nodes, using their disk, locks, clock and randomness."""

from planc_runtime.backends.sim.sqlite.connect import apply

__all__ = ["apply"]
