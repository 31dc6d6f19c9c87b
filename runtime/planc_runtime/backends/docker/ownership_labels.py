"""Docker labels that record which test run and process own a container, so that orphans can be
found.

The labels are the only thing that distinguishes planc's containers from others. A process is
identified by its pid, start time and host, so a reused pid is not mistaken for it.
"""

import os
import uuid
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from planc_host.private_folders import scratch_parent
from planc_host.system_calls.resources import stat_fields

RUN = "planc.run"
OWNER = "planc.owner"
MACHINE = "planc.machine"
SCRATCH = "planc.scratch"
DATA = "planc.data"
NODE = "planc.node"
"""The node's name. The netns server and the network holders have descriptive names here."""


@dataclass(frozen=True, slots=True)
class Labels:
    run: str
    scratch: str = ""
    """The directory of the run's volumes."""
    data: str = ""
    """The directory of its nodes' data."""

    @classmethod
    def new(cls, data: Path) -> Labels:
        run = uuid.uuid4().hex[:12]
        return cls(run, str(scratch_parent() / scratch_name(run)), str(data))

    def of(self, node: str) -> dict[str, str]:
        identity = {RUN: self.run, OWNER: owner(os.getpid()), MACHINE: host_id(), NODE: node}
        return {**identity, SCRATCH: self.scratch, DATA: self.data}


def scratch_name(run: str) -> str:
    return f"planc-{run}"


def owner(pid: int) -> str:
    return f"{pid}/{_start_time(pid)}"


def host_id() -> str:
    """Identify the scope in which pids are meaningful: one boot and one pid namespace."""
    boot = Path("/proc/sys/kernel/random/boot_id").read_text().strip()
    return f"{boot}/{os.stat('/proc/self/ns/pid').st_ino}"


def is_orphan(labels: Mapping[str, str]) -> bool:
    """Return whether the process that owned a container is known to have exited."""
    if labels.get(MACHINE) != host_id() or OWNER not in labels:
        return False
    pid, _, start_time = labels[OWNER].partition("/")
    return not pid.isdigit() or _start_time(int(pid)) != start_time


def _start_time(pid: int) -> str:
    try:
        return stat_fields(pid)[19]
    except OSError:
        return "gone"
