"""Scenarios without their faults: clusters, loads and promises, in the plan's own text."""

from __future__ import annotations

from dataclasses import dataclass

from planc.hunt.fault_model import Arena
from planc.hunt.schedule import Strike

OVER_TIME = ("eventually", "always", "never")
CHECKS = ("expect", *OVER_TIME)
UNCOUNTED = 3.0
"""Seconds in which faults strike where a load ends after so many operations."""


@dataclass(frozen=True)
class Load:
    """A `run`, without its block."""

    names: str
    length: float | None
    rate: str
    checks: tuple[str, ...]


@dataclass(frozen=True)
class Start:
    plan: str
    line: int
    title: str
    head: tuple[str, ...]
    """Who owns the plan, and how bad its failures are."""
    uses: tuple[tuple[str, frozenset[str]], ...]
    """Each `use`, with the names that are needed of it."""
    declarations: tuple[str, ...]
    settings: tuple[str, ...]
    covers: str
    steps: tuple[str | Load, ...]
    """What happens, in the order of the plan; one of the loads is struck."""
    struck: int
    """Which of them, by its place in `steps`."""
    promises: tuple[str, ...]
    """What must hold at all times by what any plan says."""
    arenas: tuple[Arena, ...]
    services: frozenset[str]
    bugs: frozenset[str]
    """That its services can plant."""
    bound: bool
    """Whether what it becomes must lie beside the plan."""
    roams: bool
    """Whether its clients ask any node: they meet the one that is wrong."""
    elsewhere: tuple[Start, ...] = ()
    """The same with other clusters of the same services, as other plans set them up."""
    is_paced: bool = False
    """Whether its loads have rates: more clients are then not more load."""
    own: tuple[Strike, ...] = ()
    """What the scenario itself does during the load that is struck."""
    guessed: frozenset[str] = frozenset()
    """Steps that look as if they had to hold whatever struck; one that fails without a fault does
    not."""
    known_params: frozenset[str] = frozenset()
    """Of all services of the project."""

    def guesses(self, line: str) -> bool:
        """Say whether a line of a plan is, or begins, one of `guessed`."""
        return any(each.replace(" ", "").startswith(line.replace(" ", "")) for each in self.guessed)

    @property
    def place(self) -> str:
        return f"{self.plan}:{self.line}"

    @property
    def clusters(self) -> list[str]:
        return [each for each in (*self.declarations, *self.settings) if each.startswith("cluster")]

    @property
    def has_checks(self) -> bool:
        return bool(self.promises) or any(
            each.checks if isinstance(each, Load) else each.startswith(CHECKS)
            for each in self.steps
        )

    @property
    def is_counted(self) -> bool:
        """Say whether the load that is struck ends after so many operations."""
        load = self.steps[self.struck]
        return isinstance(load, Load) and load.length is None

    @property
    def length(self) -> float:
        """Return the seconds in which faults can strike."""
        load = self.steps[self.struck]
        assert isinstance(load, Load)
        return load.length or UNCOUNTED


def in_one_line(text: str) -> str:
    return " ".join(text.split())
