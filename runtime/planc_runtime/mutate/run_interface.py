"""Interface through which negative controls (deliberate defects) access the running scenario.

`wiring` fills it in.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from random import Random

from planc_runtime.engine.control_hooks import ControlledNode
from planc_runtime.engine.judge.findings import Finding
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.history.history import History
from planc_runtime.history.windows import Timeline
from planc_runtime.interfaces.backend import World
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.plan.values.scope import Scope
from planc_runtime.results.summary import ScenarioSummary


@dataclass(frozen=True, slots=True)
class Run:
    declaration: ScenarioDeclaration
    folder: Path
    world: World
    summary: ScenarioSummary
    remark: Callable[[str], None]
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
    latest_finding: Callable[[], Finding | None]


def injected_faults(run: Run) -> list[ActiveFault]:
    """Return the faults that have been applied so far, in order."""
    return [each for each in run.faults.all if each.is_disturbance]
