"""Check that the Docker engine is available, made before any container is started."""

from __future__ import annotations

from contextlib import closing
from typing import Any

from planc_runtime.container_engine.address import find_engine
from planc_runtime.container_engine.connection import connect
from planc_runtime.container_engine.description import describe
from planc_runtime.errors import CannotRun


def probe() -> dict[str, Any]:
    """Describe the engine that a run would use, or the reason why there is none and the fix."""
    try:
        address = find_engine()
        with closing(connect(address)) as client:
            engine = describe(client, address)
    except CannotRun as error:
        return {"carries": False, "missing": error.message, "remedy": error.help}
    return {
        "carries": True,
        "name": engine.name,
        "socket": address.socket or address.url,
        "version": engine.version,
        "storage": engine.info.get("Driver", ""),
        "cpu_quota": engine.info.get("CpuCfsQuota", True),
        "cgroups": engine.info.get("CgroupVersion", ""),
        "needs_runner": engine.needs_runner(),
        "remote": address.is_remote,
        "limits": engine.limits,
    }


def status(engine: dict[str, Any], backend: str = "docker") -> str:
    """Format the line of `planc doctor` for a backend that needs the engine that was probed."""
    if not engine["carries"]:
        return f"not available: {engine['missing']}; fix: {engine['remedy']}"
    is_direct = backend == "docker" and not engine["needs_runner"]
    place = f"{'' if is_direct else 'in a container on '}{engine['name']} at {engine['socket']}"
    limits = list(engine["limits"].items()) if backend == "docker" else []
    if backend == "docker":
        place += f" (storage {engine['storage']}, cgroups v{engine['cgroups']})"
    if engine["remote"]:
        place += ", with `--allow-remote-engine`"
    missing = "".join(f"; missing {name} ({reason})" for name, reason in limits)
    return f"available{' with limits' * bool(limits)}: {place}{missing}"
