"""The cluster, namespace and opt-ins of a run. Only the command line sets them."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

BACKEND = "kubernetes"


@dataclass(frozen=True, kw_only=True)
class Target:
    context: str
    namespace: str
    image: str = ""
    image_pull_secret: str = ""
    """`NAME` in the namespace, or `NAMESPACE/NAME` for a Secret to copy."""
    adopt: bool = False
    allow_drain: bool = False
    allow_host_access: bool = False
    variables: Sequence[str] = ()
    """The names of the environment variables that the sessions inherit."""
    pod_overrides: dict[str, Any] = field(default_factory=dict)
    """A merge patch for the runner pod."""
    arguments: Sequence[str] = ()
    """The options that set these fields, for the command that replays a scenario."""

    @property
    def clean_command(self) -> str:
        options = shlex.join(["--context", self.context, "--namespace", self.namespace])
        return f"planc kubernetes clean {options}"
