"""Patches that reject nested event loops and gRPC, which would run in real time."""

from __future__ import annotations

import asyncio
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.unsupported import unsupported_function

_LOOPS = (
    "the node's event loop is already running: await the coroutine in `main` instead of "
    "calling asyncio.run"
)
_GRPC = "gRPC opens real sockets in its own threads: run the plan with --on local"


def apply(patches: Patches) -> None:
    loops: Any = asyncio.events
    refused = unsupported_function("run an event loop of its own", _LOOPS)
    real = loops.new_event_loop
    patches.function(loops, "new_event_loop", per_process(real, refused, nodes_only=True))
    real = loops.set_event_loop_policy
    ignored = per_process(real, lambda process, policy: None, nodes_only=True)
    patches.function(loops, "set_event_loop_policy", ignored)
    for name in ("grpc", "grpc.aio"):
        patches.when_imported(name, lambda module: _refuse_grpc(patches, module))


def _refuse_grpc(patches: Patches, module: Any) -> None:
    for name in ("server", "insecure_channel", "secure_channel"):
        refused = per_process(
            vars(module)[name], unsupported_function("run gRPC", _GRPC), nodes_only=True
        )
        patches.set(module, name, refused)
