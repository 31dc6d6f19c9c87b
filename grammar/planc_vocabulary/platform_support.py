"""Check for backends that the host's operating system does not support."""

from __future__ import annotations

import sys

_LINUX_ONLY = frozenset({"local", "docker", "external"})
REMEDY = "run it with `--on sim`, or in a Linux virtual machine"


def unsupported_reason(backend: str) -> str | None:
    """Return the reason why a backend cannot work on this operating system, or None."""
    if backend not in _LINUX_ONLY or sys.platform == "linux":
        return None
    return (
        f"the backend `{backend}` needs Linux for its namespaces and for injecting faults "
        "into processes"
    )
