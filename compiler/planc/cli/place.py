"""The place in which the scenarios of a command run: this host, or a container on an engine."""

from contextlib import AbstractContextManager, nullcontext
from pathlib import Path

lazy from planc.config import Config

OPT_IN = "--allow-remote-engine"
"""The option that allows the engine of another machine."""


class Place:
    """Where the scenarios of a command run, which by default is this host."""

    @property
    def is_in_container(self) -> bool:
        return False

    def sessions(self, root: Path, config: Config) -> AbstractContextManager[None]:
        """Return the context in which the command starts its sessions."""
        return nullcontext()
