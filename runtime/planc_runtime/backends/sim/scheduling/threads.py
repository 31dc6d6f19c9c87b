"""Deterministic scheduling of the threads of simulated nodes.

They are real threads, but only one runs at a time: the loop's thread, or one that the loop has
switched to. A thread yields control when it waits or ends, and is resumed at a point in virtual
time. Its scheduling delay is random and depends on the seed.

When a node's event loop waits for a thread, as in `join()`, the node's threads run inline and
advance the node's time. Nothing else of that node runs meanwhile.

A runnable thread starts after a random delay of 20 us to 2 ms.
"""

import _thread
import concurrent.futures.thread
import math
import random
import sys
import threading
from collections import deque
from collections.abc import Callable
from types import FrameType
from typing import Any

from planc_runtime.backends.sim.halt_errors import ProcessGone, program_line
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.native_execution import StartedByPython
from planc_runtime.backends.sim.scheduling import blocking_retry_loops
from planc_runtime.backends.sim.scheduling.callbacks import Callback
from planc_runtime.backends.sim.scheduling.event_loop_waits import EventLoopWait
lazy from planc_runtime.backends.sim.processes.process import Process

POOL = 8
"""Size of a node's default executor, which is Python's default on a host with four CPUs."""
MIN_DELAY, MAX_DELAY = 20e-6, 2e-3
"""Bounds in seconds of the log-uniform delay before a runnable thread runs."""
MAIN = 1
"""The number of the thread that a node's event loop runs in."""
_MAX_UNWIND_ATTEMPTS = 100
"""Maximum number of attempts to unwind a thread that catches ProcessGone."""

_allocate, _begin = _thread.allocate_lock, _thread.start_new_thread


class SimThread:
    """A thread of a node. Once it has control, it runs until it waits or ends."""

    def __init__(self, process: Process, number: int, run: Callable[[], None]) -> None:
        self.process = process
        self.number = number
        self.delays_exit = False
        """True if an orderly exit of the process waits for it."""
        self.done = False
        self.lost = False
        """True if the watchdog abandoned it. It may then keep running unobserved."""
        self.due: float | None = None
        """The virtual time at which it resumes, or None while it waits to be woken."""
        self.real = 0
        """The real thread identifier."""
        self.ended = Lock()
        """A lock that is held until the thread has ended."""
        self.ended.acquire()
        self._run = run
        self._wakeup: Callback | None = None
        self._turn, self._yielded = _allocate(), _allocate()
        self._turn.acquire()
        self._yielded.acquire()

    def wake(self, due: float) -> None:
        """Schedule the thread to resume at a virtual time, unless it is already due earlier."""
        if self.process.dead or (self.due is not None and self.due <= due):
            return
        self._cancel_wakeup()
        self.due = due
        self._wakeup = self.process.loop.kernel_at(due, self._resume)

    def suspended_frame(self) -> FrameType | None:
        return sys._current_frames().get(self.real)

    def _cancel_wakeup(self) -> None:
        self.due = None
        if self._wakeup is not None:
            self._wakeup.cancel()
            self._wakeup = None

    def _resume(self) -> None:
        """Resume the thread from a loop callback, even while the node's event loop is busy."""
        process = self.process
        if process.dead:
            return
        if process.pauses:
            process.threads.paused.append(self)
            return
        process.loop.activate(process)
        busy, process.busy_until = process.busy_until, 0.0
        self.step()
        process.busy_until = busy

    def step(self) -> None:
        """Switch to the thread, and return when it waits or has ended."""
        self._cancel_wakeup()
        threads = self.process.threads
        before, threads.running = threads.running, self
        try:
            if self.real:
                self._turn.release()
            else:
                self.real = -1
                _begin(self._run_main, ())
            self._yielded.acquire()
        finally:
            threads.running = before

    def _run_main(self) -> None:
        self.real = _thread.get_ident()
        StartedByPython.threads.add(_thread.get_native_id())
        try:
            if not self.process.dead:
                self.process.run(self._run)
        except ProcessGone:
            pass
        finally:
            self.done = True
            self.ended.release()
            if not self.process.dead:
                self.process.run(self.process.threads.on_rest)
            self._yielded.release()

    def suspend(self, until: float | None) -> None:
        """Yield control from this thread until a virtual time, or until it is woken."""
        if self.process.dead:
            raise ProcessGone
        if until is not None:
            self.wake(until)
        self._yielded.release()
        self._turn.acquire()
        if self.process.dead:
            raise ProcessGone

    def dispose_leftovers(self) -> None:
        """Unwind the thread of a dead process, at a point where that can have no effect."""
        for _ in range(_MAX_UNWIND_ATTEMPTS if self.real else 0):
            if self.done or self.lost:
                break
            self.step()


class ThreadScheduler:
    """The thread scheduler of one process."""

    def __init__(self, process: Process, seed: str) -> None:
        self.running: SimThread | None = None
        """The thread that has control, or None for the event loop's thread."""
        self.paused: list[SimThread] = []
        """Threads that became due while the process was paused."""
        self.started: list[SimThread] = []
        self.main_has_ended = False
        """True while the process only waits for its other threads, or runs its exit handlers."""
        self.network_waits = 0
        """The number of threads, including the event loop's, that wait for a socket."""
        self.on_rest: Callable[[], None] = lambda: None
        """Called when a thread ends, or one of the default executor has no more jobs."""
        self._process = process
        self._random = random.Random(f"{seed}/threads")
        self._count = MAIN
        self._jobs: deque[Callable[[], None]] = deque()
        self._idle: list[SimThread] = []
        self._pool = 0

    def soon(self) -> float:
        """Return a random time at which a thread that is runnable now will run."""
        seconds = MIN_DELAY * math.exp(self._random.random() * math.log(MAX_DELAY / MIN_DELAY))
        return self._process.now() + seconds

    def start(self, thread: threading.Thread) -> SimThread:
        """Run a thread of the program."""
        self._count += 1
        sim_thread = SimThread(self._process, self._count, lambda: _run(thread, sim_thread))
        sim_thread.delays_exit = not thread.daemon
        self.started = [each for each in self.started if not each.done]
        self.started.append(sim_thread)
        sim_thread.wake(self.soon())
        return sim_thread

    def submit(self, job: Callable[[], None]) -> None:
        """Submit a job to the default executor's threads."""
        self._jobs.append(job)
        if self._idle:
            self._idle.pop().wake(self.soon())
        elif self._pool < POOL:
            thread = threading.Thread(target=self._work, name=f"asyncio_{self._pool}", daemon=True)
            self._pool += 1
            thread.start()

    def _work(self) -> None:
        sim_thread = self.running
        assert sim_thread is not None
        while True:
            while self._jobs:
                self._jobs.popleft()()
            self._idle.append(sim_thread)
            self.on_rest()
            sim_thread.suspend(None)

    def has_jobs(self) -> bool:
        """Return whether the default executor is still working."""
        return len(self._idle) < self._pool

    def delay_exit(self) -> bool:
        """Return whether a thread that is no daemon is still alive."""
        return any(each.delays_exit and not each.done for each in self.started)

    def shut_down_pools(self) -> None:
        """Let the workers of each ThreadPoolExecutor end when they have done their jobs."""
        workers: Any = vars(concurrent.futures.thread)["_threads_queues"]
        for worker in list(workers):
            sim_thread = vars(worker).get("planc_sim_thread")
            is_own = sim_thread in self.started and not sim_thread.done
            # A worker's first argument is a weak reference to its executor.
            if is_own and (executor := worker._args[0]()) is not None:
                sim_thread.delays_exit = True
                executor.shutdown(wait=False)

    def resume(self) -> None:
        """Reschedule the threads that became due during a pause."""
        for sim_thread in self.paused:
            sim_thread.due = None
            sim_thread.wake(self._process.loop.now)
        self.paused.clear()

    def spend(self, seconds: float) -> bool:
        """Spend virtual time in the running thread. Returns False on the event loop's thread."""
        if self.running is None:
            return False
        until = self._process.now() + seconds
        while self._process.now() < until:
            self.running.suspend(until)
        return True

    def run_for(self, seconds: float) -> None:
        """Let the threads run while the event loop's own thread sleeps."""
        never = Lock()
        never.take()
        self._run_inline(never, self._process.now() + seconds)

    def wait(self, lock: Lock, seconds: float | None) -> bool:
        """Wait for a lock. Returns False if the timeout expires first."""
        deadline = None if seconds is None else self._process.now() + seconds
        if self.running is None:
            return self._run_inline(lock, deadline)
        return self._suspend(self.running, lock, deadline)

    def _suspend(
        self, sim_thread: SimThread | EventLoopWait, lock: Lock, deadline: float | None
    ) -> bool:
        while not lock.take():
            if deadline is not None and self._process.now() >= deadline:
                return False
            lock.waiting.append(sim_thread)
            try:
                sim_thread.suspend(deadline)
            finally:
                if sim_thread in lock.waiting:
                    lock.waiting.remove(sim_thread)
        return True

    def _run_inline(self, lock: Lock, deadline: float | None) -> bool:
        process = self._process
        while not lock.take():
            if self.network_waits and process.loop.active is process:
                wait = EventLoopWait(process, program_line(sys._getframe()))
                return self._suspend(wait, lock, deadline)
            ready = [(each.due, each.number, each) for each in self.started if each.due is not None]
            due, _, first = min(ready, default=(math.inf, 0, None))
            if deadline is not None and due > deadline:
                process.occupy(deadline - process.now())
                return False
            if first is None:
                self._hang()
            else:
                process.occupy(due - process.now())
                if not blocking_retry_loops.catch_up(process):
                    first.step()
        return True

    def _hang(self) -> None:
        """Block the event loop's thread forever, as a real deadlock would."""
        location = program_line(sys._getframe())
        self._process.log_text(
            f"planc: the event loop is deadlocked at {location}: no other thread can wake it\n"
        )
        self._process.occupy(math.inf)
        raise ProcessGone

    def dispose_leftovers(self) -> None:
        """Unwind the remaining threads after the run."""
        for sim_thread in self.started:
            sim_thread.dispose_leftovers()


class Lock:
    """A lock that waits in virtual time inside a node, and behaves normally elsewhere."""

    __slots__ = ("__weakref__", "_lock", "waiting")

    def __init__(self) -> None:
        self._lock = _allocate()
        self.waiting: deque[SimThread | EventLoopWait] = deque()

    def take(self) -> bool:
        return self._lock.acquire(False)

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        if self._lock.acquire(False):
            return True
        process = PROCESS.get()
        if process is None or not process.is_node or not blocking:
            return self._lock.acquire(blocking, timeout)
        if process.dead:
            raise ProcessGone
        return process.threads.wait(self, None if timeout < 0 else timeout)

    __enter__ = acquire

    def __exit__(self, *_: object) -> None:
        self.release()

    def release(self) -> None:
        self._lock.release()
        if self.waiting:
            sim_thread = self.waiting.popleft()
            sim_thread.wake(sim_thread.process.threads.soon())

    def locked(self) -> bool:
        return self._lock.locked()

    def _at_fork_reinit(self) -> None:
        self._lock = _allocate()


def _run(thread: Any, sim_thread: SimThread) -> None:
    """Run a thread with the setup and error handling that the interpreter provides."""
    number = threading.get_ident()
    thread._ident = number
    threading._active[number] = thread  # type: ignore[attr-defined]
    if (trace := threading.gettrace()) is not None:  # the tracer of coverage.py
        sys.settrace(trace)
    try:
        thread._context.run(thread.run)
    except SystemExit, ProcessGone:
        pass
    except BaseException:
        # `threading.excepthook` belongs to the test runner, so use the default hook.
        threading.__excepthook__(threading.ExceptHookArgs((*sys.exc_info(), thread)))
    finally:
        threading._active.pop(number, None)  # type: ignore[attr-defined]
        thread._is_stopped = True
