"""Data type that lists which network faults and features are available on this host, and why others
are not.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class NetworkMode:
    name: str
    capabilities: frozenset[str] = frozenset()
    """The network capabilities. Those of processes do not depend on the mode."""
    missing: Mapping[str, str] = field(default_factory=dict)
    """The reason for each missing network capability."""
