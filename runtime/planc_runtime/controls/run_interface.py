"""Interface through which negative controls (deliberate defects) access the running scenario.

The engine fills it in.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any, Protocol

from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.faults.interfaces import FaultTarget
from planc_runtime.history.history import History
from planc_runtime.history.windows import Timeline
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.node import Launch, NodeFiles
from planc_runtime.plan.entities import Service, Workload
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.plan.scope import Scope
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.results.summary import ScenarioSummary


class ControlledNode(FaultTarget, Protocol):
    launch: Launch | None
    starts: int
    held_down: bool
    service: Service

    @property
    def files(self) -> NodeFiles: ...
    @property
    def known(self) -> bool: ...

    def learn(self, status: Any, role: str | None) -> bool: ...


class Invariant(Protocol):
    """An `always` or `never` that is being watched."""

    condition: Any

    def look_at_roles(self) -> None:
        """Record the nodes' roles, and look for a violation without letting another task run."""


@dataclass(frozen=True, slots=True)
class Run:
    declaration: ScenarioDeclaration
    folder: Path
    world: World
    summary: ScenarioSummary
    history: History
    faults: ActiveFaults
    marks: Mapping[str, float]
    workloads: Sequence[Workload]
    nodes: Callable[[], Sequence[ControlledNode]]
    timeline: Callable[[], Timeline]
    scope: Callable[[], Scope]
    rng: Callable[..., Random]
    line: Callable[..., PlanLine]
    note: Callable[..., None]


def injected_faults(run: Run) -> list[ActiveFault]:
    """Return the faults that have been applied so far, in order."""
    return [each for each in run.faults.all if each.is_disturbance]
