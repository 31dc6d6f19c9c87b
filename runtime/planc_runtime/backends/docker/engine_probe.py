"""Availability check for the container engine, used before anything is started."""

from __future__ import annotations

from typing import Any

from planc_runtime.backends.docker.engine_client import Engine
from planc_runtime.errors import CannotRun


def examine() -> dict[str, Any]:
    """Describe the engine that a run would use, or the reason why there is none and the fix."""
    try:
        engine = Engine.connect()
    except CannotRun as trouble:
        return {"carries": False, "missing": trouble.message, "remedy": trouble.help}
    try:
        info = engine.info()
    finally:
        engine.close()
    return {
        "carries": True,
        "socket": engine.socket,
        "version": info.get("ServerVersion", ""),
        "storage": info.get("Driver", ""),
        "cgroups": info.get("CgroupVersion", ""),
    }
