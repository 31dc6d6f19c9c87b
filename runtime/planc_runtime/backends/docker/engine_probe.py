"""Check that the Docker engine is available, and of what it lacks."""

from contextlib import closing
from typing import Any

from planc_runtime.container_engine.address import find_engine
from planc_runtime.container_engine.connection import connect
from planc_runtime.container_engine.description import Description, describe
from planc_runtime.errors import CannotRun
lazy from planc_runtime.backends.docker.kernel_probe import missing_capabilities


def probe(*, kernel: bool = False, allow_remote: bool = False) -> dict[str, Any]:
    """Describe the engine that a run would use, or the reason why there is none and the fix.

    Only `kernel` starts a container, which adds the limits of the engine's kernel.
    """
    try:
        address = find_engine()
        with closing(connect(address)) as client:
            engine = describe(client, address)
            tried = _try_kernel(client.api, engine, allow_remote) if kernel else {}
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
        "kernel": engine.info.get("KernelVersion", ""),
        **tried,
    }


def _try_kernel(api: Any, engine: Description, allow_remote: bool) -> dict[str, Any]:
    if engine.address.is_remote and not allow_remote:
        return {"not_probed": "that needs `planc doctor --allow-remote-engine`"}
    try:
        limits = dict(sorted(missing_capabilities(api, engine).items()))
    except CannotRun as error:
        return {"not_probed": error.message}
    of_kernel = {name: why for name, why in limits.items() if name not in engine.limits}
    return {"limits": limits, "kernel_limits": of_kernel}


def status(engine: dict[str, Any], backend: str = "docker") -> str:
    """Format the line of `planc doctor` for a backend that needs the engine that was probed."""
    if not engine["carries"]:
        return f"not available: {engine['missing']}; fix: {engine['remedy']}"
    is_direct = backend == "docker" and not engine["needs_runner"]
    place = f"{'' if is_direct else 'in a container on '}{engine['name']} at {engine['socket']}"
    limits = {"docker": engine["limits"], "local": engine.get("kernel_limits")}.get(backend) or {}
    if backend == "docker":
        place += f" (storage {engine['storage']}, cgroups v{engine['cgroups']})"
    if engine["remote"]:
        place += ", with `--allow-remote-engine`"
    missing = "".join(
        f"; missing {', '.join(name for name in limits if limits[name] == reason)} ({reason})"
        for reason in dict.fromkeys(limits.values())
    )
    if backend == "docker" and "not_probed" in engine:
        missing += f"; its kernel was not probed: {engine['not_probed']}"
    return f"available{' with limits' * bool(limits)}: {place}{missing}"
