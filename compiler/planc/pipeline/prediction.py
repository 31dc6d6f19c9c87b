"""`planc check --on BACKEND`: everything that is known to keep a scenario from running there."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from planc import model as m
from planc.analysis.preflight import DEPENDS_ON_CHANCE
from planc.cache import Inputs
from planc.config import Config
from planc.diagnostics import Diagnostic, Severity
from planc.pipeline.build import Build
from planc.pipeline.complaints import Machine, code_of, unable
from planc.pipeline.prerequisites import Prerequisites
from planc.pipeline.result import PlanResult
from planc.vocabulary import BACKENDS


def predict(
    root: str, config: Config, results: list[PlanResult], on: Sequence[str], machine: Machine | None
) -> list[Diagnostic]:
    """Report what the backends cannot do; with a `machine`, also what is missing on this one."""
    found = unable(results, on, machine)
    refused = {each.label for each in found}
    build = Build(Inputs(root), None, config)
    for result in results:
        plan = None if result.index is None else build.model(result.path)
        if plan is None:
            continue
        for backend in (name for name in on if name in BACKENDS):
            found += _chances(result, plan, backend)
            prerequisites = Prerequisites(Path(root), config, plan, backend)
            for scenario in (each for each in plan.scenarios if _runs_on(each, backend)):
                # What a scenario would need is of no interest once the backend cannot run it.
                if f'needed by "{scenario.name}"' not in refused:
                    unsupported = prerequisites.unsupported(scenario)
                    found += unsupported or (prerequisites.missing(scenario) if machine else ())
    return found


def _runs_on(scenario: m.Scenario, backend: str) -> bool:
    return backend in (scenario.only_on or (backend,)) and backend not in dict(scenario.skip_on)


def _chances(result: PlanResult, plan: m.Plan, backend: str) -> list[Diagnostic]:
    """Turn warnings about steps that fail with some seeds into errors, unless they are skipped."""
    skipped = [each.span for each in plan.scenarios if not _runs_on(each, backend)]
    return [
        replace(each, severity=Severity.ERROR)
        for each in result.diagnostics()
        if each.code == code_of(DEPENDS_ON_CHANCE)
        and not any(span.start <= each.span.start < span.end for span in skipped)
    ]
