"""Data types for one generated test case (a trial) of `planc hunt`: a scenario, a fault schedule
and a seed.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from planc.hunt.base_scenario import BaseScenario
from planc.hunt.fault_schedule import Schedule
from planc.syntax import nodes as n
from planc_vocabulary.simulator_versions import CURRENT


@dataclass(frozen=True)
class Trial:
    base: BaseScenario
    schedule: Schedule
    load_duration: int | None
    """Milliseconds of the target load, or None if it ends after a number of operations."""
    seed: int
    invariants: tuple[n.Node, ...] = ()
    """The invariants to check in addition to the base scenario's steps."""
    planted_bug: str | None = None
    simulator: int = CURRENT
    """The version of the simulator for which the seed is valid."""
    extra_kind: str = ""
    """The kind of fault that was tried although the plans do not claim to tolerate it."""
    stop_at: n.Node | None = field(default=None, compare=False)
    """The only check of interest. A run on real servers ends as soon as it has failed."""

    @property
    def operator_actions(self) -> Schedule:
        return tuple(each for each in self.schedule if each.is_operator_action)


@dataclass(frozen=True)
class PlanFile:
    """The text of a plan that need not exist on disk."""

    path: str
    """Relative to the project root."""
    text: str


class InvalidTrialError(Exception):
    """A trial does not compile, usually because it needs a statement that was filtered out."""
