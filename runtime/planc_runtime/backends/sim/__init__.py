"""The `sim` backend: a deterministic event loop with virtual time and an in-memory network.

It runs ordinary asyncio code unmodified. docs/internals/simulator.md describes its design.

`event_loop` keeps virtual time and runs callbacks in a fixed order. A `process` is one incarnation
of a node, a client or the scenario, and a context variable identifies the running one. A `host`
holds the address, clocks, ports and disk, which outlive its processes. `network` models the links
and the packets in flight. `patches` and `sqlite` give each process its own time, randomness,
threads, files, sockets and output. `watchdog`, `budget_meter` and `unsupported` end a scenario
whose node hangs or uses an unsupported feature.

The modules form layers: `callbacks` and `current_process`, then threads, `process`, the sockets,
`event_loop`, the nodes and `backend`. A module names a higher one only in type annotations.
"""

from planc_runtime.backends.sim.backend import SimBackend

__all__ = ["SimBackend"]
