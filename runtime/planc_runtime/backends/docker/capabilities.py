"""Detection of the faults and features that the `docker` backend supports, with reasons for missing
ones.
"""

from collections.abc import Mapping
from typing import Any

from planc_runtime.container_engine.description import limits_of

_LIFECYCLE = frozenset({"crash", "stop", "restart", "pause", "signal", "crash_child", "probe"})
_QUOTA = "throttle_cpu"
_OF_LOCAL = "file_view"


def detect(
    network_capabilities: frozenset[str], missing: Mapping[str, str], engine: Mapping[str, Any]
) -> tuple[frozenset[str], dict[str, str]]:
    """Derive the capabilities of a world from its test network and the engine's information."""
    limits = limits_of(engine)
    reasons = {name: why for name, why in missing.items() if name not in (_QUOTA, _OF_LOCAL)}
    return (_LIFECYCLE | network_capabilities | {_QUOTA, "hang_up"}) - {
        *limits,
        _OF_LOCAL,
    }, reasons | limits
