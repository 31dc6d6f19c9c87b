"""Data types for one generated test case (a trial) of `planc hunt`: a scenario, a fault schedule
and a seed.
"""

from dataclasses import dataclass, field
from typing import NamedTuple

from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.schedules.fault_schedule import Schedule
from planc.syntax import nodes as n
from planc.vocabulary.incident_definition import Incident
from planc_runtime.results.failure_points import Exploration


class FaultScript(NamedTuple):
    """The statements that inject a triggered fault, and those that bring its effects to light."""

    at_start: tuple[n.Node, ...] = ()
    during_load: tuple[n.Node, ...] = ()
    after_load: tuple[n.Node, ...] = ()
    before_load: tuple[n.Node, ...] = ()
    """The earlier operations and faults that it needs."""
    comparison: tuple[n.Node, ...] = ()
    """The same without the faults. It is all that remains if the schedule is emptied."""


@dataclass(frozen=True)
class Episode:
    """An incident at one cluster."""

    incident: Incident
    victim: str
    after: tuple[str, ...] = ()
    """The statements after the load that has the trial's schedule."""
    repeats: int = 1
    is_late: bool = False
    """Whether it follows the opening."""
    warm_up: tuple[str, ...] = ()
    """The load that it needs first, unless another episode precedes it."""
    parent: str = ""
    """The node for each of whose child processes it is repeated."""
    closing: tuple[str, ...] = ()
    """The statements after its last repetition, which bring hidden damage to light."""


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
    extra_kind: str = ""
    """The kind of fault that was tried although the plans do not claim to tolerate it."""
    stop_at: n.Node | None = field(default=None, compare=False)
    """The only check of interest. A run on real servers ends as soon as it has failed."""
    earlier: tuple[Trial, ...] = ()
    """The schedules that run before it in the same cluster, each with the load and the checks."""
    script: FaultScript | None = None
    """If it is set, it is printed in place of the schedule, which holds only its fault."""
    is_flushed: bool = False
    """Whether it begins by making all that the nodes wrote during their start durable."""
    alternatives: tuple[Trial, ...] = field(default=(), compare=False)
    """The same trial with other triggers for the same place."""
    exploration: Exploration | None = field(default=None, compare=False)
    """If it is set, the last two loads and the checks are repeated once for each failure point."""
    episode: Episode | None = None
    reports_rounds: bool = field(default=False, compare=False)
    """Whether each episode ends with a `heal`, at which the run records its recovery."""
    has_precedence: bool = field(default=False, compare=False)
    """Whether its episodes get a cluster before the runs of the other stages do."""
    is_as_written: bool = False
    """Whether it is `base.written` with some of its own faults, instead of `base.steps`."""

    @property
    def is_at_points(self) -> bool:
        return self.script is not None or self.exploration is not None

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
