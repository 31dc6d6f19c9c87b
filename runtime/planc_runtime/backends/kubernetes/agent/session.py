"""Request loop of an agent, which ends all of its faults when the runner disconnects or is silent.

Requests and responses are JSON lines on standard input and output.
"""

import contextlib
import json
import os
import select
import time
from typing import Any

from planc_runtime.kubernetes_api.agent_container import ACTIVITY_FILE, LEASE


class Agent:
    """Base class of the agents. The request `NAME` calls the method `handle_NAME`."""

    def descriptors(self) -> list[int]:
        """Return the descriptors that `poll` reads."""
        return []

    def poll(self) -> float:
        """Do the pending work, and return the seconds until more is due."""
        return LEASE

    def close(self) -> None:
        """End all faults."""

    def handle_heartbeat(self) -> None:
        with contextlib.suppress(OSError), open(ACTIVITY_FILE, "wb") as file:
            file.write(b"%d\n" % os.getpid())

    def handle_exit(self) -> None:
        raise SystemExit


def read_text(path: str) -> str:
    with open(path, "rb") as file:
        return file.read().decode(errors="replace")


def serve(agent: Agent, lease: float = LEASE) -> None:
    """Handle requests until the input ends or no request arrives for `lease` seconds."""
    deadline, unread = time.monotonic() + lease, b""
    try:
        while (remaining := deadline - time.monotonic()) > 0:
            timeout = max(0.0, min(agent.poll(), remaining))
            if 0 not in select.select([0, *agent.descriptors()], [], [], timeout)[0]:
                continue
            if not (data := os.read(0, 1 << 16)):
                return
            *lines, unread = (unread + data).split(b"\n")
            for line in lines:
                print(json.dumps(_respond(agent, json.loads(line))), flush=True)
                deadline = time.monotonic() + lease
        raise SystemExit(f"the runner sent no heartbeat for {lease:g} s")
    finally:
        agent.close()


def _respond(agent: Agent, request: dict[str, Any]) -> dict[str, Any]:
    try:
        return {"result": getattr(agent, f"handle_{request.pop('op')}")(**request)}
    except OSError as error:
        return {"error": str(error)}
