"""The summary that a scenario has before it starts, which a killed run leaves behind."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine import replay_command
from planc_runtime.engine.nodes.template_rendering import plain, render_template
from planc_runtime.engine.options import Options, Test
from planc_runtime.engine.seed_choice import first_seed
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.scenario import ScenarioDeclaration, with_cluster_names
from planc_runtime.plan.sourcemap import locate, statements_of
from planc_runtime.plan.values.scope import Scope
from planc_runtime.results.known_secrets import SECRETS
from planc_runtime.results.own_records import RecordRedactor
from planc_runtime.results.summary import (
    PartSummary,
    ScenarioSummary,
    StatementSummary,
)
from planc_vocabulary.simulator_versions import CURRENT


def initial_summary(
    declaration: ScenarioDeclaration, parameters: Mapping[str, Any], options: Options, test: Test
) -> ScenarioSummary:
    """Return the summary of a scenario that is about to start."""
    plan = declaration.plan
    seed = first_seed(declaration, options) + test.repeat
    parameters = with_cluster_names(parameters)
    scope = Scope(dict(parameters))
    summary = ScenarioSummary(
        plan=plan.key,
        plan_title=plan.title,
        about=plan.about,
        source=plan.source,
        title=render_template(declaration.title, scope),
        test=test.name,
        params={name: plain(value, scope) for name, value in parameters.items()},
        units=dict(declaration.units),
        line=str(locate(declaration.location, plan.source)) if declaration.location else "",
        backend=options.backend,
        seed=seed,
        simulator=CURRENT if traits_of(options.backend).simulated else None,
        planted=options.plant,
        control=options.strategy.defect,
        repeat=test.repeat,
        owner=plan.owner,
        severity=declaration.severity or plan.severity,
        tags=list(declaration.all_tags),
        covers=list(declaration.covers),
        catches=list(declaration.catches),
        parts=[PartSummary(title=title) for title in declaration.parts],
        known_bug=declaration.xfail,
    )
    code = declaration.body.__code__
    location = SourceLocation(code.co_filename, code.co_firstlineno)
    summary.statements = [
        StatementSummary(line=str(line), text=line.text)
        for line in statements_of(location, plan.source)
    ]
    summary.replay = replay_command.command(
        summary, options.stretch, options.allow_hosts, options.calls
    )
    return summary


def write_masked(summary: ScenarioSummary, folder: Path) -> None:
    """Write the summary that remains if a run is killed. Its parameters may have secrets."""
    masked = RecordRedactor(SECRETS.redactor()).record(summary.model_dump())
    ScenarioSummary.model_validate(masked).write(folder)
