"""What a backend must know to replace a service's `setup` command by a copy of its result."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path


class Reuse(StrEnum):
    """A plan's word on whether the result of a `setup` command may serve other runs."""

    IF_REPEATABLE = ""
    """Only after two runs have left the same files."""
    ONCE = "once"
    """Even if it contains times or random values."""
    NEVER = "always"


@dataclass(frozen=True, slots=True)
class SetupStep:
    """The mark of a command that prepares a node's directory. A backend may ignore it."""

    number: int
    """1 for the first `setup` of the service."""
    reuse: Reuse
    project: Path
    report_copy: Callable[[], None]
    """Called if a copy has replaced the command."""
    remark: Callable[[str], None]
    """Adds a remark to the scenario's result."""
