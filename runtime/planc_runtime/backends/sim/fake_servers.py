"""Calls with which a library's stand-in for a real server reports itself and its limits."""

from typing import NoReturn

from planc_host.platform_support import ON_LOCAL, with_backend
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.unsupported import raise_unsupported


def announce(fake: str, original: str) -> None:
    """Add a remark to the verdict, because a pass says nothing about the original."""
    if (process := PROCESS.get()) is None:
        return
    remark = f"{process.name} was a stand-in ({fake}); {with_backend('local')} runs {original}"
    if remark not in process.loop.background.remarks:
        process.loop.background.remarks.append(remark)


def refuse(what: str, help: str = f"run it {ON_LOCAL}") -> NoReturn:
    """Skip the scenario, because it needs something that the stand-in does not model."""
    raise_unsupported(PROCESS.get(), what, help)
