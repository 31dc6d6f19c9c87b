"""An HTTP request whose expressions have been evaluated."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True, slots=True)
class HttpRequest:
    method: str
    path: str
    """A path on the node, or an absolute URL."""
    headers: Mapping[str, str] = field(default_factory=dict)
    json: Any = None
    body: str | None = None
    has_json: bool = False
    """Distinguishes `json none` from an absent body."""
