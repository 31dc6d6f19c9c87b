"""Finalizers that belong to a node.

The garbage collector calls a finalizer while any process runs, even after a crash. A node's
finalizer runs as that node, and not at all once the node is dead.
"""

import weakref
from collections.abc import Callable
from contextlib import suppress
from functools import partial, wraps
from types import FunctionType, ModuleType
from typing import Any

from planc_runtime.backends.sim.halt_errors import ProcessGone
from planc_runtime.backends.sim.processes.current_process import PROCESS
lazy from planc_runtime.backends.sim.processes.process import Process


def owned_by(process: Process, finalizer: Callable[..., Any]) -> Callable[..., Any]:
    # `weakref.finalize` keeps a dead node's finalizers for as long as their objects live.
    owner = weakref.ref(process)

    @wraps(finalizer)
    def call(*args: Any, **keywords: Any) -> Any:
        if (node := owner()) is None or node.dead:
            return None
        if PROCESS.get() is node:
            return finalizer(*args, **keywords)
        with suppress(ProcessGone), node.loop.modules.acting_as(node.private_state):
            return node.run(partial(finalizer, *args, **keywords))

    return call


def own_destructors(module: ModuleType) -> None:
    """Give the running node each `__del__` of a module that it has imported for itself."""
    if (process := PROCESS.get()) is None or not process.is_node:
        return
    namespace = vars(module)
    for each in list(namespace.values()):
        # `isinstance` would ask a proxy object for its class, and so run the program's code.
        method = vars(each).get("__del__") if issubclass(type(each), type) else None
        if isinstance(method, FunctionType) and method.__globals__ is namespace:
            type.__setattr__(each, "__del__", owned_by(process, method))
