"""The `sim` backend: a deterministic event loop with virtual time and an in-memory network.

It runs ordinary asyncio code unmodified. docs/internals/simulator.md describes its design.
"""

from planc_runtime.backends.sim.backend import SimBackend

__all__ = ["SimBackend"]
