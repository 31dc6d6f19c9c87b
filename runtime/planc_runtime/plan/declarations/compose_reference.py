"""Reference from a generated module to a service of a Compose file."""

from collections.abc import Sequence
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class ComposeReference:
    """It holds no value of the files, which are read when a scenario starts."""

    service: str
    files: tuple[str, ...]
    """Relative to the project root."""
    fixed_replicas: bool = False
    """True if the plan overrides the number of replicas."""


def compose(service: str, files: Sequence[str], fixed_replicas: bool = False) -> ComposeReference:
    """Declare that a service is defined by Compose files. Its other settings override theirs."""
    return ComposeReference(service, tuple(files), fixed_replicas)
