"""How scenarios are to be run: what pytest's options, or their absence, come to."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Progress = Callable[[dict[str, Any]], None]


@dataclass(frozen=True, slots=True)
class Options:
    backend: str = "sim"
    seed: int | None = None
    """None: the scenario's, else the plan's, else 0."""
    reports: Path = Path("reports")
    plant: str | None = None
    """The planted bugs to switch on, separated by commas."""
    coverage: bool = False
    stretch: float = 1.0
    """How many times as long run and over blocks last, and scenarios may take."""
    new_baseline: bool = False
    """Whether runs that were kept as a baseline are forgotten."""
    progress: Progress | None = None
    debug: bool = False
    """Whether a debugger stops where an expectation fails."""
    verdict_only: bool = False
    """Whether nobody will read more than summary and events: no power, history or messages."""
    simulator: int | None = None
    """The version of the simulator's behaviour; None: see `replay.simulator_version`."""
    control: str | None = None
    """The control to apply, with its settings."""
    survey: bool = False
    """Whether this is a run of `planc mutate --controls`, healthy or under a control."""

    @property
    def plants(self) -> list[str]:
        return self.plant.split(",") if self.plant else []


@dataclass(frozen=True, slots=True)
class Test:
    """One test as pytest counts them: its name, with the case, and which repetition it is."""

    name: str
    node_id: str = ""
    repeat: int = 0
    __test__ = False
