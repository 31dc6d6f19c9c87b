"""The interface of worlds that can run services with the setting `sandbox`."""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple, Protocol, runtime_checkable

CAPABILITY = "sandbox"
FEATURE = "run a service in a `sandbox`"
"""What a backend cannot do if it lacks the capability."""


class SandboxHolder(NamedTuple):
    """The process that holds the namespaces of a sandbox."""

    pid: int
    gap: str = ""
    """Why it has no PID namespace. For example, some containers refuse a new mount of /proc."""


@runtime_checkable
class HasSandbox(Protocol):
    """A world that honours `Launch.sandbox`."""

    async def prepare_sandbox(
        self, node: str, project: Path, withheld: str | None
    ) -> SandboxHolder:
        """Prepare for a node that is about to be created. Raises NotSupported."""
