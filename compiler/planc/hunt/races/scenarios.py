"""The scenarios with `explore together`, which a hunt runs as they are written."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from planc.cache import Inputs
from planc.emit.python_names import name_all
from planc.hunt.trials.trial import PlanFile
from planc.pipeline.build import Build
from planc.pipeline.project_diagnostics import runs_on
from planc.pipeline.scenario_index import index
from planc.project.project import Project


@dataclass(frozen=True)
class OverlapScenario:
    plan: PlanFile
    location: str
    title: str
    test: str
    blocks: int
    """The number of `explore together` in all its cases, which share its time."""


def load_overlap_scenarios(
    project: Project, plans: Sequence[str], backend: str
) -> Iterator[OverlapScenario]:
    build = Build(Inputs(str(project.root.absolute())), None, project.config)
    for plan in filter(None, map(build.model, plans)):
        file = PlanFile(plan.path, build.source(plan.path).text)
        for row in index(plan, name_all(plan)[1])["scenarios"]:
            blocks = len(row.get("explored", ()))
            if blocks and runs_on(row, backend):
                location, cases = f"{plan.path}:{row['line']}", len(row["cases"]) or 1
                yield OverlapScenario(file, location, row["title"], row["test"], blocks * cases)
