"""Threads of simulated nodes.

They are threads of the interpreter, but one runs at a time: the loop's own, or one to which the
loop has given the turn. A thread gives it back where it waits or ends, and gets it again at an
instant of virtual time; what happens in between happens beside it. How long a thread takes to come
to its turn is drawn from the seed.

When the node's own event loop waits for a thread, as `join()` does, its threads go on in place, and
the time of the node with them; nothing else of the node runs meanwhile.
"""

from __future__ import annotations

import _thread
import math
import random
import sys
import threading
from collections import deque
from collections.abc import Callable
from typing import Any

from planc_runtime.backends.sim import retries
from planc_runtime.backends.sim.callbacks import Callback
from planc_runtime.backends.sim.process import PROCESS, Process
from planc_runtime.backends.sim.trouble import ProcessGone, own_line

POOL = 8
"""Threads of a node's default executor: what Python gives a machine with four processors."""
SHORTEST, LONGEST = 20e-6, 2e-3
"""Seconds until a thread that could run does run: mostly short, now and then long."""
MAIN = 1
"""The number of the thread that a node's event loop runs in."""
_PERSISTENCE = 100
"""How often a thread may refuse to end."""

_allocate, _begin = _thread.allocate_lock, _thread.start_new_thread


class Worker:
    """A thread of a node. It runs when it has the turn, until it waits or ends."""

    def __init__(self, process: Process, number: int, run: Callable[[], None]) -> None:
        self.process = process
        self.number = number
        self.done = False
        self.lost = False
        """Whether it was given up, and may run on where nobody waits for it."""
        self.due: float | None = None
        """When it goes on; None while it waits for somebody to wake it."""
        self.real = 0
        """What the interpreter calls it."""
        self.ended = Lock()
        """Held until it has ended."""
        self.ended.acquire()
        self._run = run
        self._alarm: Callback | None = None
        self._turn, self._back = _allocate(), _allocate()
        self._turn.acquire()
        self._back.acquire()

    def wake(self, due: float) -> None:
        """Let it go on at an instant, or earlier when it was to go on earlier."""
        if self.process.dead or (self.due is not None and self.due <= due):
            return
        self._forget_alarm()
        self.due = due
        self._alarm = self.process.loop.kernel_at(due, self._go_on)

    def _forget_alarm(self) -> None:
        self.due = None
        if self._alarm is not None:
            self._alarm.cancel()
            self._alarm = None

    def _go_on(self) -> None:
        """Run in a turn of the loop, beside what the node's event loop is busy with."""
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
        """Give it the turn, and come back when it waits or has ended."""
        self._forget_alarm()
        threads = self.process.threads
        before, threads.running = threads.running, self
        try:
            if self.real:
                self._turn.release()
            else:
                self.real = -1
                _begin(self._live, ())
            self._back.acquire()
        finally:
            threads.running = before

    def _live(self) -> None:
        self.real = _thread.get_ident()
        try:
            if not self.process.dead:
                self.process.context.copy().run(self._run)
        except ProcessGone:
            pass
        finally:
            self.done = True
            self.ended.release()
            self._back.release()

    def rest(self, until: float | None) -> None:
        """Give the turn back, as the thread that has it, until an instant or until woken."""
        if self.process.dead:
            raise ProcessGone
        if until is not None:
            self.wake(until)
        self._back.release()
        self._turn.acquire()
        if self.process.dead:
            raise ProcessGone

    def bury(self) -> None:
        """Let what a dead process left of it unwind, where it has no effect any more."""
        for _ in range(_PERSISTENCE if self.real else 0):
            if self.done or self.lost:
                break
            self.step()


class Threads:
    """Those of one process."""

    def __init__(self, process: Process, seed: str) -> None:
        self.running: Worker | None = None
        """Which has the turn; None: the event loop's own."""
        self.paused: list[Worker] = []
        """Those that came to their turn while the process was stopped."""
        self.workers: list[Worker] = []
        self._process = process
        self._chance = random.Random(f"{seed}/threads")
        self._count = MAIN
        self._jobs: deque[Callable[[], None]] = deque()
        self._idle: list[Worker] = []
        self._pool = 0

    def soon(self) -> float:
        """Draw the instant at which a thread that could run now will."""
        seconds = SHORTEST * math.exp(self._chance.random() * math.log(LONGEST / SHORTEST))
        return self._process.now() + seconds

    def start(self, thread: threading.Thread) -> Worker:
        """Run a thread of the program."""
        self._count += 1
        worker = Worker(self._process, self._count, lambda: _run(thread, worker))
        self.workers = [one for one in self.workers if not one.done]
        self.workers.append(worker)
        worker.wake(self.soon())
        return worker

    def submit(self, job: Callable[[], None]) -> None:
        """Have something done by the threads of the default executor."""
        self._jobs.append(job)
        if self._idle:
            self._idle.pop().wake(self.soon())
        elif self._pool < POOL:
            thread = threading.Thread(target=self._work, name=f"asyncio_{self._pool}", daemon=True)
            self._pool += 1
            thread.start()

    def _work(self) -> None:
        worker = self.running
        assert worker is not None
        while True:
            while self._jobs:
                self._jobs.popleft()()
            self._idle.append(worker)
            worker.rest(None)

    def resume(self) -> None:
        """The process goes on after a pause."""
        for worker in self.paused:
            worker.due = None
            worker.wake(self._process.loop.now)
        self.paused.clear()

    def spend(self, seconds: float) -> bool:
        """Let time pass for the thread that has the turn; False when that is the event loop's."""
        if self.running is None:
            return False
        until = self._process.now() + seconds
        while self._process.now() < until:
            self.running.rest(until)
        return True

    def run_for(self, seconds: float) -> None:
        """Let the threads run while the event loop's own thread sleeps."""
        never = Lock()
        never.take()
        self._go_on_in_place(never, self._process.now() + seconds)

    def wait(self, lock: Lock, seconds: float | None) -> bool:
        """Wait until a lock can be had; False when it could not within so many seconds."""
        deadline = None if seconds is None else self._process.now() + seconds
        worker = self.running
        if worker is None:
            return self._go_on_in_place(lock, deadline)
        while not lock.take():
            if deadline is not None and self._process.now() >= deadline:
                return False
            lock.waiting.append(worker)
            try:
                worker.rest(deadline)
            finally:
                if worker in lock.waiting:
                    lock.waiting.remove(worker)
        return True

    def _go_on_in_place(self, lock: Lock, deadline: float | None) -> bool:
        process = self._process
        while not lock.take():
            ready = [(one.due, one.number, one) for one in self.workers if one.due is not None]
            due, _, first = min(ready, default=(math.inf, 0, None))
            if deadline is not None and due > deadline:
                process.occupy(deadline - process.now())
                return False
            if first is None:
                self._hang()
            else:
                process.occupy(due - process.now())
                if not retries.catch_up(process):
                    first.step()
        return True

    def _hang(self) -> None:
        """Let the event loop's thread wait for ever, as it would on a real machine."""
        where = own_line(sys._getframe())
        self._process.say(
            f"planc: the event loop waits for ever at {where}: no other thread can end that\n"
        )
        self._process.occupy(math.inf)
        raise ProcessGone

    def bury(self) -> None:
        """End what is left, after the run."""
        for worker in self.workers:
            worker.bury()


class Lock:
    """A lock in a node: virtual time passes for who waits. Elsewhere it is an ordinary one."""

    __slots__ = ("__weakref__", "_lock", "waiting")

    def __init__(self) -> None:
        self._lock = _allocate()
        self.waiting: deque[Worker] = deque()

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
            worker = self.waiting.popleft()
            worker.wake(worker.process.threads.soon())

    def locked(self) -> bool:
        return self._lock.locked()

    def _at_fork_reinit(self) -> None:
        self._lock = _allocate()


def _run(thread: Any, worker: Worker) -> None:
    """Do what the interpreter does around a thread's `run`."""
    number = threading.get_ident()
    thread._ident = number
    threading._active[number] = thread  # type: ignore[attr-defined]
    if (trace := threading.gettrace()) is not None:  # that of coverage
        sys.settrace(trace)
    try:
        thread.run()
    except (SystemExit, ProcessGone):
        pass
    except BaseException:
        # The hook in force is that of the test's own interpreter.
        threading.__excepthook__(threading.ExceptHookArgs((*sys.exc_info(), thread)))
    finally:
        threading._active.pop(number, None)  # type: ignore[attr-defined]
        thread._is_stopped = True
