"""The host of a mock, which listens in the runner pod and runs no program."""

import socket
from collections.abc import Mapping
from pathlib import Path

from planc_runtime.backend_support.local_storage import LocalFiles, LocalLog
from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.fault_evidence import Evidence, skipped
from planc_runtime.interfaces.node import Launch, NodeState, Placement


class MockHost:
    """A `Node` that is never started. Only its placement is used."""

    state = NodeState.CREATED
    exit_status = None

    def __init__(self, name: str, address: str, ports: Mapping[str, int], folder: Path) -> None:
        ports = {key: port or _free_port(address) for key, port in ports.items()}
        self.placement = Placement(name, address, ports, folder / name, folder / f"{name}.log")
        self.log = LocalLog(self.placement)
        self.files = LocalFiles(self.placement)

    async def start(self, launch: Launch) -> Evidence:
        raise NotSupported("kubernetes", "start a program on the host of a client or mock")

    async def stop(self) -> Evidence:
        return skipped(f"{self.placement.name} runs no program")

    kill = stop

    async def wait_exit(self) -> int:
        return 0


def _free_port(address: str) -> int:
    with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as probe:
        probe.bind((address, 0))
        return int(probe.getsockname()[1])
