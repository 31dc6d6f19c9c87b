"""What the selected scenarios do in a cluster: the pods that they use and their faults."""

from collections.abc import Iterator
from dataclasses import dataclass

from planc import model as m
from planc.execution.remote.kubernetes.target import BACKEND
from planc.execution.runner.filter_expressions import may_select
from planc.execution.runner.selection import Selection
from planc.pipeline.scenario_index import builtin_faults
from planc.project.project import Project
from planc.vocabulary import FAULTS
from planc_runtime.kubernetes_api.agent_container import Kind, agent_kinds, faults_on


@dataclass(frozen=True)
class ScenarioUsage:
    plan: m.Plan
    scenario: m.Scenario
    adopted: tuple[m.Cluster, ...]
    deployed: tuple[m.Cluster, ...]

    @property
    def faults(self) -> list[m.FaultInjection]:
        return builtin_faults(self.plan, self.scenario)

    def agents_of(self, cluster: m.Cluster, node: str) -> list[Kind]:
        """Return the kinds of agent that the pod of a node gets."""
        kinds, targets = (
            {each.name for each in self.faults},
            m.fault_targets(self.plan, self.scenario),
        )
        # The declared conditions of a cluster's links are applied like a delay.
        own = faults_on(cluster.name, node, kinds, targets) | ({"slow"} if cluster.links else set())
        return agent_kinds({FAULTS[each].capability for each in own})


@dataclass(frozen=True)
class PlanUsage:
    scenarios: tuple[ScenarioUsage, ...]
    root: str = ""
    """The absolute path of the project."""

    @property
    def deploys(self) -> bool:
        return any(each.deployed for each in self.scenarios)

    @property
    def adopts(self) -> bool:
        """True if the scenarios depend entirely on pods that are already running."""
        return any(each.adopted for each in self.scenarios) and not self.deploys


def plan_usage(
    project: Project,
    selection: Selection,
    *,
    adopt: bool,
    k: str | None = None,
    tags: str | None = None,
) -> PlanUsage:
    """Describe the scenarios that the backend would run, given the options `-k` and `-m`."""
    compiled, chosen = selection.compiled, selection.scenarios()
    models = project.snapshot([str(project.root / plan.source) for plan in compiled.plans]).plans
    found: list[ScenarioUsage] = []
    for plan in compiled.plans:
        selected = {
            each.title
            for own, each in chosen
            # `-k` can also match the values of a case.
            if own is plan and may_select(plan, each, None if each.cases else k, tags)
        }
        found += _usage(models[plan.source], selected, adopt)
    return PlanUsage(tuple(found), str(project.root.absolute()))


def _usage(plan: m.Plan, selected: set[str], adopt: bool) -> Iterator[ScenarioUsage]:
    for scenario in plan.scenarios:
        skipped = BACKEND in dict(scenario.skip_on) or BACKEND not in (
            scenario.only_on or [BACKEND]
        )
        if skipped or scenario.name not in selected:
            continue
        declared = (*map(plan.declaration, scenario.clusters), *scenario.own_clusters)
        clusters = [each for each in declared if isinstance(each, m.Cluster)]
        adopted = [each for each in clusters if each.pods and (adopt or not each.release)]
        deployed = [each for each in clusters if each not in adopted]
        yield ScenarioUsage(plan, scenario, tuple(adopted), tuple(deployed))
