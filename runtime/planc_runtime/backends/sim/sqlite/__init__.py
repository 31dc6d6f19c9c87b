"""sqlite on simulated machines: its files, locks, clock and chance are the node's."""

from planc_runtime.backends.sim.sqlite.connecting import apply

__all__ = ["apply"]
