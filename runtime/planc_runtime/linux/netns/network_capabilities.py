"""The link faults and network features that one network mode provides on this host."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class NetworkMode:
    name: str
    capabilities: frozenset[str] = frozenset()
    """The network capabilities. Those of processes do not depend on the mode."""
    missing: Mapping[str, str] = field(default_factory=dict)
    """The reason for each missing network capability."""
