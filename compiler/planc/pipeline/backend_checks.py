"""Static checks that a plan's scenarios can run on a given backend, for `planc check --on
BACKEND`.
"""

from collections.abc import Sequence
from pathlib import Path

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.preflight import check_plan
from planc.cache import Inputs
from planc.config import Config
from planc.diagnostics import Diagnostic
from planc.pipeline.build import Build
from planc.pipeline.prerequisite_checks import Prerequisites
from planc.pipeline.project_diagnostics import HostProbe, check_capabilities
from planc.pipeline.result import PlanResult
from planc.vocabulary import BACKENDS
from planc_vocabulary.backend_choice import is_allowed


def check_backends(
    root: str,
    config: Config,
    results: list[PlanResult],
    on: Sequence[str],
    machine: HostProbe | None,
) -> list[Diagnostic]:
    """Report what the backends do not support and, with `machine`, what this host lacks."""
    obstacles = check_capabilities(results, on, machine)
    diagnostics = [each.diagnostic for each in obstacles]
    unable = {each.scenario for each in obstacles}
    build = Build(Inputs(root), None, config)
    for result in results:
        plan = None if result.index is None else build.model(result.path)
        if plan is None:
            continue
        for backend in (name for name in on if name in BACKENDS):
            selected = tuple(each for each in plan.scenarios if _runs_on(each, backend))
            strict = DiagnosticSink()
            check_plan(
                strict,
                plan.changed(scenarios=selected),
                build.analyzer.resolver.names.model,
                strict=True,
            )
            diagnostics += strict.all()
            prerequisites = Prerequisites(Path(root), config, plan, backend)
            diagnostics += prerequisites.differences(selected)
            for scenario in selected:
                # Prerequisites are irrelevant if the backend cannot run the scenario at all.
                if scenario.name not in unable:
                    unsupported = prerequisites.unsupported(scenario)
                    diagnostics += unsupported or (
                        prerequisites.missing(scenario) if machine else ()
                    )
    return diagnostics


def _runs_on(scenario: m.Scenario, backend: str) -> bool:
    return is_allowed(backend, scenario.only_on, dict(scenario.skip_on))
