"""The agent that pauses, kills and signals the processes of one container.

kubelet restarts a container as soon as its main process has exited. To keep a node down, the agent
holds the killed process at its exit, where it can never execute another instruction.
"""

import contextlib
import os
import signal
import threading
from collections.abc import Callable
from queue import SimpleQueue
from typing import Any

from planc_runtime.backends.kubernetes.agent.session import Agent, read_text, serve
from planc_runtime.backends.kubernetes.agent.tracer import (
    Tracer,
    live_threads,
    shut_down_sockets,
    stat_of,
    wait_until,
)
from planc_runtime.kubernetes_api.agent_container import LEASE

_START_TIME = 19
"""An index in the result of `stat_of`."""


class _Thread:
    """A thread that runs one call at a time."""

    def __init__(self) -> None:
        self._calls: SimpleQueue[Callable[[], object] | None] = SimpleQueue()
        self._results: SimpleQueue[object] = SimpleQueue()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def call(self, work: Callable[[], object]) -> Any:
        self._calls.put(work)
        if isinstance(result := self._results.get(), Exception):
            raise result
        return result

    def end(self) -> None:
        """Wait until the kernel has removed the thread, which is later than `join` returns."""
        self._calls.put(None)
        wait_until(lambda: not os.path.exists(f"/proc/self/task/{self._thread.native_id}"))

    def _run(self) -> None:
        while (work := self._calls.get()) is not None:
            try:
                self._results.put(work())
            except Exception as error:
                self._results.put(error)


class ProcessAgent(Agent):
    def __init__(self, container_id: str) -> None:
        self._container_id = container_id
        self._tracer = Tracer()
        self._thread = _Thread()
        """The tracing thread. Replacing it releases all tracees."""
        self._main = self._find_main()

    def handle_hello(self) -> dict[str, Any]:
        return {"pid": self._main}

    def handle_heartbeat(self) -> None:
        super().handle_heartbeat()
        # If kubelet kills a paused container, the runtime sees that only after the tracer exits.
        if not live_threads([self._main]):
            raise SystemExit("the container has exited")

    def handle_pause(self) -> dict[str, Any]:
        try:
            done = self._thread.call(lambda: self._tracer.freeze(self._processes))
        except OSError:
            self._release()
            raise
        return {"done": done, "pids": self._processes()}

    def handle_resume(self) -> dict[str, Any]:
        self._release()
        pids = self._processes()
        done = wait_until(lambda: all(stat_of(each)[0] != "t" for each in live_threads(pids)))
        return {"done": done, "pids": pids}

    def handle_signal(self, name: str) -> int:
        os.kill(self._main, signal.Signals[name])
        return self._main

    def handle_terminate(self, name: str, grace: float) -> dict[str, Any]:
        """End all processes, and keep the container down until this session ends.

        SIGKILL follows another signal after `grace` seconds.
        """
        if name != "SIGKILL":
            self._release()
        try:
            return dict(self._thread.call(lambda: self._terminate(signal.Signals[name], grace)))
        except OSError:
            self._release()
            raise

    def _terminate(self, number: int, grace: float) -> dict[str, Any]:
        tracer, status = self._tracer, None
        if number != signal.SIGKILL:
            status = tracer.terminate_and_hold(self._main, number, grace)
        # All processes stop before any dies, so that none of them reacts to another's death.
        tracer.freeze(self._processes)
        pids = self._processes()
        if status is None:
            status = tracer.kill_and_hold(self._main)
        if status is None:
            raise OSError(f"pid {self._main} was not seen to exit")
        others = [pid for pid in pids if pid != self._main]
        for pid in others:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        return {
            "pids": pids,
            "status": os.waitstatus_to_exitcode(status),
            "sockets": shut_down_sockets(self._main),
            "done": wait_until(lambda: len(live_threads(pids)) <= 1),
        }

    def _release(self) -> None:
        self._thread.end()
        self._tracer, self._thread = Tracer(), _Thread()

    def _processes(self) -> list[int]:
        """Return the live processes of the container, whose id is in the name of its cgroup."""
        found = []
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
            with contextlib.suppress(OSError):
                cgroups = read_text(f"/proc/{pid}/cgroup")
                if self._container_id in cgroups and live_threads([pid]):
                    found.append(pid)
        return sorted(found)

    def _find_main(self) -> int:
        """Return the container's oldest process. Later ones may come from `kubectl exec`."""
        stats = {pid: stat_of(pid) for pid in self._processes()}
        ages = [(int(stat[_START_TIME]), pid) for pid, stat in stats.items() if stat[0]]
        if not ages:
            raise SystemExit("it sees no process of the target container")
        return min(ages)[1]


def main(container_id: str, lease: float = LEASE) -> None:
    serve(ProcessAgent(container_id), lease)
