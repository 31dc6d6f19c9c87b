"""A check for faults in pods of probe servers that trusts neither planc nor its agents.

It makes real connections, and reads /proc and the nftables ruleset from this host.
"""

import contextlib
import itertools
import json
import os
import socket
import subprocess
from collections.abc import Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from support.kubernetes_probes import PORT

SLOW = 0.4
"""The fastest of three round trips on a healthy link takes fewer seconds, even on a busy host."""


@dataclass(frozen=True, slots=True)
class Pod:
    name: str
    address: str
    sandbox_pid: int
    """A process of this host that keeps the pod's network namespace, also during a restart."""
    uid: str

    @classmethod
    def of(cls, body: dict[str, Any]) -> Pod:
        uid = body["metadata"]["uid"]
        return cls(body["metadata"]["name"], body["status"]["podIP"], pids_in_cgroup(uid)[0], uid)


def pids_in_cgroup(part: str) -> list[int]:
    """Return this host's processes whose cgroup has a pod's UID or a container's id, oldest
    first.
    """
    found = []
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(OSError):
            if part in Path(f"/proc/{pid}/cgroup").read_text():
                found.append((int(_stat(Path(f"/proc/{pid}"))[19]), pid))
    return [pid for _, pid in sorted(found)]


def find_faults(pods: Sequence[Pod]) -> list[str]:
    """Describe everything that is wrong. The caller has entered the cluster's network."""
    with ThreadPoolExecutor(len(pods) ** 2) as threads:
        checks = [threads.submit(_check_pod, pod) for pod in pods]
        checks += [threads.submit(_check_link, *pair) for pair in itertools.combinations(pods, 2)]
        return [fault for check in checks for fault in check.result()]


def ruleset(pod: Pod) -> str:
    command = ["nsenter", "--target", str(pod.sandbox_pid), "--net", "nft", "list", "ruleset"]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def _check_pod(pod: Pod) -> list[str]:
    faults = []
    if {"t", "T"} & set(_thread_states(pids_in_cgroup(pod.uid))):
        faults.append(f"{pod.name} has a stopped thread")
    if "elements" in ruleset(pod):
        faults.append(f"{pod.name} filters packets")
    try:
        _ask(pod, 1.0, "identity")
    except OSError:
        faults.append(f"{pod.name} does not respond")
    return faults


def _check_link(source: Pod, target: Pod) -> list[str]:
    try:
        times = _ask(source, 1.5, "round_trips", target.address, PORT, 3, 1.0)
    except OSError:
        times = None
    healthy = isinstance(times, list) and min(times) < SLOW
    return [] if healthy else [f"{source.name} does not reach {target.name} quickly"]


def _ask(pod: Pod, timeout: float, *request: object) -> Any:
    with socket.create_connection((pod.address, PORT), timeout) as server:
        server.sendall(json.dumps(request).encode() + b"\n")
        with server.makefile("rb") as lines:
            if not (line := lines.readline()):
                raise ConnectionResetError
    return json.loads(line)


def _thread_states(pids: Iterable[int]) -> list[str]:
    states = []
    for pid in pids:
        with contextlib.suppress(OSError):
            states += [_stat(thread)[0] for thread in Path(f"/proc/{pid}/task").iterdir()]
    return states


def _stat(process: Path) -> list[str]:
    return (process / "stat").read_text().rpartition(") ")[2].split()
