"""Selection of the files that `planc init` adds to a project with a Compose file."""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from pathlib import Path

from planc.config import CONFIG, CONFIGS, FOLDERS, Config, ConfigError, load_config
from planc.diagnostics import Diagnostics, Severity
from planc.errors import UsageError
from planc.pipeline.build import Build
from planc.pipeline.lint_driver import EditedInputs
from planc.scaffold.compose_files import use_statement
from planc.scaffold.stack_plan import StackPlan, stack_plan
from planc.source import SourceFile
from planc_vocabulary.compose.host_access import KINDS
from planc_vocabulary.compose.loader import Selection, load_stack
from planc_vocabulary.compose.stack import plan_name

_PLAN = "stack.plan"
_CONFIG = """\
# Folders, relative to this file, and the default backend of `planc run`.
plans: {plans}
generated: {generated}
reports: {reports}
backend: {backend}

# Runs ignore the conftest.py files and the pytest settings of the project's other tests.
pytest: isolated

# A run fails when a scenario is skipped because a program or a capability is missing.
gates:
  unavailable-rate: 0%
"""


@dataclass
class StackProject:
    config: Config
    plan_path: str
    plan: StackPlan = field(default_factory=StackPlan)
    files: dict[str, str] = field(default_factory=dict)
    """The new files by relative path. It is empty if the Compose file is invalid."""
    errors: Diagnostics = field(default_factory=Diagnostics)
    sources: dict[str, SourceFile] = field(default_factory=dict)
    """The files that the errors refer to."""
    compose_files: list[str] = field(default_factory=list)
    """The Compose files that were merged, by relative path."""


def project_settings(root: Path, backend: str) -> tuple[Config, dict[str, str]]:
    """Return a project's settings, and the files that it lacks. Raises UsageError."""
    files: dict[str, str] = {}
    if any(os.path.lexists(root / name) for name in CONFIGS):
        try:
            config = load_config(root)
        except ConfigError as error:
            raise UsageError(str(error)) from error
    else:
        folders = {name: unused_folder(root, name) for name in FOLDERS}
        config = Config(folders["plans"], folders["generated"], folders["reports"], backend)
        files[CONFIG] = _CONFIG.format(**folders, backend=backend)
    if not os.path.lexists(root / ".gitignore"):
        files[".gitignore"] = f".planc/\n__pycache__/\n{config.reports}/\n"
    return config, files


def stack_project(root: Path, compose_file: str, *more: str) -> StackProject:
    """Return the files to write. Raises UsageError if an existing planc.yaml is invalid."""
    config, files = project_settings(root, "docker")
    project = StackProject(config, f"{config.plans}/{_PLAN}")
    # The fixes for a refused service are edits of the plan or of planc.yaml, so both are written.
    named = [compose_file, *more]
    stack = load_stack(str(root), named, allowed=KINDS)
    project.compose_files = [os.path.relpath(each, root) for each in stack.files]
    use = use_statement(named, stack.proxies)
    if without := [plan_name(each) for each in stack.proxies]:
        stack = load_stack(str(root), named, Selection(without=without), allowed=KINDS)
    if stack.errors:
        _compile(root, project, f'plan "The stack"\n{use}\n')
        if not project.errors:
            raise UsageError(f"{compose_file}: {stack.errors[0].message}", stack.errors[0].help)
    else:
        project.plan = stack_plan(root, use, stack)
        project.plan.notes += (
            f"{name} is left out, because it needs the engine's socket; "
            "requests go directly to the services that it routes to"
            for name in without
        )
        project.files = {**files, project.plan_path: project.plan.text}
        _compile(root, project, project.plan.text)
    return project


def unused_folder(root: Path, name: str) -> str:
    """Avoid a folder that the project uses for something else. Plans can share theirs."""
    if name == "plans" and (root / name).is_dir():
        return name
    while os.path.lexists(root / name):
        name = f"planc-{name}"
    return name


def _compile(root: Path, project: StackProject, text: str) -> None:
    build = Build(EditedInputs(str(root), {project.plan_path: text}), None, project.config)
    build.model(project.plan_path)
    errors = [each for each in build.project.problems.all() if each.severity is Severity.ERROR]
    project.errors = Diagnostics(errors)
    spans = [each.span for each in errors] + [e.span for each in errors for e in each.related]
    project.sources = {span.path: build.source(span.path) for span in spans}
