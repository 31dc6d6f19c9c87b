"""Adapter that gives negative controls (deliberate defects) access to the running scenario."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from random import Random

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.history import History
from planc_runtime.history.windows import Timeline
from planc_runtime.interfaces.backend import World
from planc_runtime.plan.entities import Workload
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.plan.scope import Scope
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.results.summary import ScenarioSummary


@dataclass(frozen=True, slots=True)
class ControlledRun:
    declaration: ScenarioDeclaration
    folder: Path
    world: World
    summary: ScenarioSummary
    history: History
    faults: ActiveFaults
    marks: Mapping[str, float]
    workloads: Sequence[Workload]
    nodes: Callable[[], Sequence[ClusterNode]]
    timeline: Callable[[], Timeline]
    scope: Callable[[], Scope]
    rng: Callable[..., Random]
    line: Callable[..., PlanLine]
    note: Callable[..., None]
