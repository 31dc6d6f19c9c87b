"""Patches that make `threading` and `queue` use the simulator's deterministic scheduler and virtual
time.
"""

import queue
import sys
import threading
from contextvars import Context, copy_context
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.native_execution import StartedByPython
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling.threads import MAIN, Lock, SimThread


def apply(patches: Patches) -> None:
    module: Any = threading
    for name, simulated in (
        ("_allocate_lock", lambda process: Lock()),
        ("RLock", lambda process: module._PyRLock()),
        ("get_ident", _number),
        ("get_native_id", _number),
        ("enumerate", _threads),
        ("active_count", lambda process: len(_threads(process))),
    ):
        real = getattr(module, name)
        patches.function(module, name, per_process(real, simulated, nodes_only=True))
    patches.set(module, "Lock", Lock)
    # The C implementation would block without letting another simulated thread run.
    patches.set(queue, "SimpleQueue", vars(queue)["_PySimpleQueue"])
    patches.set(threading.Thread, "start", _noting_id(threading.Thread.start))
    for name, method in (("start", _start), ("join", _join), ("is_alive", _is_alive)):
        patches.set(
            threading.Thread, name, _wrap_thread_method(getattr(threading.Thread, name), method)
        )
    module._active[MAIN] = threading.main_thread()
    patches.undo(module._active.pop, MAIN)


def _number(process: Process) -> int:
    running = process.threads.running
    return MAIN if running is None else process.pid * 1000 + running.number


def _threads(process: Process) -> list[threading.Thread]:
    """List the node's threads: the event loop's thread and those that the node has started."""
    own = (process.pid * 1000 + sim_thread.number for sim_thread in process.threads.started)
    active: Any = vars(threading)["_active"]
    return [threading.main_thread(), *(active[number] for number in own if number in active)]


def _noting_id(real: Any) -> Any:
    def start(thread: Any) -> None:
        real(thread)
        StartedByPython.threads.add(thread.native_id)

    return start


def _wrap_thread_method(real: Any, simulated: Any) -> Any:
    def method(thread: Any, *args: Any, **keywords: Any) -> Any:
        process = PROCESS.get()
        if process is None or not process.is_node:
            return real(thread, *args, **keywords)
        return simulated(process, thread, *args, **keywords)

    return method


def _start(process: Process, thread: Any) -> None:
    if thread._started.is_set():
        raise RuntimeError("threads can only be started once")
    if thread._context is None:
        thread._context = copy_context() if sys.flags.thread_inherit_context else Context()
    thread.planc_sim_thread = process.threads.start(thread)
    thread._started.set()


def _sim_thread_of(thread: Any) -> SimThread | None:
    sim_thread: SimThread | None = vars(thread).get("planc_sim_thread")
    return sim_thread


def _join(process: Process, thread: Any, timeout: float | None = None) -> None:
    sim_thread = _sim_thread_of(thread)
    if sim_thread is None:
        raise RuntimeError("cannot join thread before it is started")
    if sim_thread is process.threads.running:
        raise RuntimeError("cannot join current thread")
    if sim_thread.ended.acquire(timeout=-1 if timeout is None else max(timeout, 0)):
        sim_thread.ended.release()


def _is_alive(process: Process, thread: Any) -> bool:
    if thread is threading.main_thread():
        return not process.threads.main_has_ended
    sim_thread = _sim_thread_of(thread)
    return sim_thread is not None and not sim_thread.done
