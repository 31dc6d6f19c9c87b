"""Detection of the faults and features that the `docker` backend supports, with reasons for missing
ones.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

_LIFECYCLE = frozenset({"crash", "stop", "restart", "pause", "signal", "probe"})
_QUOTA = "throttle_cpu"
NO_QUOTA = "the kernel of the container engine does not support CPU quotas"


def detect(
    network_capabilities: frozenset[str], missing: Mapping[str, str], engine: Mapping[str, Any]
) -> tuple[frozenset[str], dict[str, str]]:
    """Derive the capabilities of a world from its test network and the engine's information."""
    found = (_LIFECYCLE | network_capabilities) - {_QUOTA}
    reasons = {name: why for name, why in missing.items() if name != _QUOTA}
    if engine.get("CpuCfsQuota", True):
        return found | {_QUOTA}, reasons
    return found, reasons | {_QUOTA: NO_QUOTA}
