"""Patches that give each node its own `atexit`, `weakref.finalize` and `logging.shutdown`."""

import atexit
import concurrent.futures.thread
import logging
import sys
import weakref
from types import FrameType
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.owned_finalizers import owned_by
from planc_runtime.backends.sim.processes.process import Process


def apply(patches: Patches) -> None:
    patches.function(atexit, "register", _register_of(atexit.register))
    for module, name, simulated in (
        (atexit, "unregister", lambda process, f: process.exit_handlers.unregister(f)),
        (atexit, "_run_exitfuncs", lambda process: process.exit_handlers.run_registered()),
        (logging, "shutdown", _shut_down_logging),
    ):
        patches.function(module, name, per_process(vars(module)[name], simulated, nodes_only=True))
    patches.set(weakref.finalize, "__init__", _finalize_of(weakref.finalize.__init__))
    patches.undo(_forget_the_nodes)


def _forget_the_nodes() -> None:
    """Keep the interpreter's own exit from flushing the nodes' logs or joining their threads."""
    handlers = vars(logging)["_handlerList"]
    handlers[:] = [each for each in handlers if not _is_of_a_node(each())]
    workers = vars(concurrent.futures.thread)["_threads_queues"]
    for worker in [each for each in workers if hasattr(each, "planc_sim_thread")]:
        del workers[worker]


def _is_of_a_node(handler: logging.Handler | None) -> bool:
    owner: Process | None = getattr(handler, "planc_owner", None)
    return owner is not None and owner.is_node


def _shut_down_logging(process: Process, handlerList: Any = None) -> None:
    process.exit_handlers.shut_down_logging(handlerList)


def _register_of(real: Any) -> Any:
    def register(*args: Any, **keywords: Any) -> Any:
        process = PROCESS.get()
        if process is None or not process.is_node or _is_for_all_nodes(process, sys._getframe(1)):
            return real(*args, **keywords)
        return process.exit_handlers.register(*args, **keywords)

    return register


def _is_for_all_nodes(process: Process, caller: FrameType) -> bool:
    """A shared module's handler cleans up state that the other nodes still use."""
    if caller.f_globals is vars(weakref):
        return True
    own = process.private_state.names if process.private_state else ()
    return caller.f_code.co_name == "<module>" and caller.f_globals.get("__name__") not in own


def _finalize_of(real: Any) -> Any:
    def init(self: Any, obj: object, func: Any, /, *args: Any, **keywords: Any) -> None:
        process = PROCESS.get()
        if process is None or not process.is_node:
            real(self, obj, func, *args, **keywords)
        else:
            real(self, obj, owned_by(process, func), *args, **keywords)
            process.exit_handlers.add_finalizer(self)

    return init
