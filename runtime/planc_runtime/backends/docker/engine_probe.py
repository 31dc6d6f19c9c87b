"""Check that the Docker engine is available, made before any container is started."""

from __future__ import annotations

from typing import Any

from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.errors import CannotRun


def probe() -> dict[str, Any]:
    """Describe the engine that a run would use, or the reason why there is none and the fix."""
    try:
        engine = EngineClient.connect()
    except CannotRun as error:
        return {"carries": False, "missing": error.message, "remedy": error.help}
    try:
        info = engine.info()
    finally:
        engine.close()
    return {
        "carries": True,
        "socket": engine.socket,
        "version": info.get("ServerVersion", ""),
        "storage": info.get("Driver", ""),
        "cpu_quota": info.get("CpuCfsQuota", True),
        "cgroups": info.get("CgroupVersion", ""),
    }
