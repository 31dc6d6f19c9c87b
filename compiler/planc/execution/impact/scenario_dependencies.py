"""Static analysis of the project files that each scenario can depend on."""

import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path

from planc import model as m
from planc.execution.impact.import_graph import ImportClosure, ImportGraph, words_of
from planc.execution.impact.work_tree import WorkTree
from planc.model.base import Part
from planc.model.project_programs import may_run_project_files
from planc.pipeline.diff_snapshots import snapshot
from planc.tools.diff.files.referenced_code_discovery import (
    SUFFIX,
    CodeReference,
    code_references,
    programs_in_command,
)
from planc.tools.diff.files.stack_files import InputFilter
from planc.tools.diff.revisions.declaration_usage import DeclarationUsage
from planc.tools.diff.revisions.revision_snapshot import Revision
lazy from planc.analysis.compose import stack_inputs

_SHELL = re.compile(r"(^|[\s/])(ba|da|z)?sh\s|\.sh\b|\bmake\b")


@dataclass(frozen=True)
class Dependencies:
    plans: frozenset[str]
    """The scenario's plan and that plan's libraries."""
    nodes: ImportClosure
    """The code that the nodes run."""
    helpers: ImportClosure
    """Clients, checks, steps and commands outside the nodes. Their coverage is not measured."""
    copies: frozenset[str]
    words: frozenset[str]
    """The words of all string literals in the plan and in the code."""
    go: frozenset[str]
    """The folders of the Go modules that its programs are built from."""
    program: str
    """A description of a command or file that runs a program with unknown dependencies, or ""."""
    mortal: bool
    """Whether nodes may exit on their own, without saving their coverage."""
    compose_files: frozenset[str] = frozenset()
    container_inputs: tuple[tuple[str, InputFilter], ...] = ()
    """The build contexts, env files and mounts of its containers, each with its role."""
    outside_inputs: tuple[tuple[str, Path], ...] = ()
    """Those of its stacks that are outside the project, which the model omits."""

    @property
    def files(self) -> frozenset[str]:
        return self.nodes.files | self.helpers.files


def find_dependencies(
    tree: WorkTree, paths: Iterable[str], plans: Iterable[str]
) -> dict[tuple[str, str], Dependencies]:
    """Return the dependencies among `paths` of each scenario, by plan and title."""
    paths = list(paths)
    revision = Revision(snapshot(str(tree.root), plans))
    usage, modules = DeclarationUsage(revision), ImportGraph(tree, paths)
    go = {posixpath.dirname(path) for path in paths if posixpath.basename(path) == "go.mod"}

    @cache
    def filters(source: CodeReference) -> InputFilter:
        return InputFilter(str(tree.root), source.name, source.role, source.dockerfile)

    outside = cache(lambda files, services: stack_inputs.outside_inputs(tree.root, files, services))
    found = {}
    for plan in revision.snapshot.plans.values():
        for scenario in plan.scenarios:
            named = (*m.references(scenario), *scenario.clusters, *scenario.mocks)
            keys = sorted({*usage.closure(each) for each in named})
            used = [revision.declarations[key] for key in keys if key in revision.declarations]
            stacks: dict[tuple[str, ...], tuple[str, ...]] = {}
            for part in (e.compose for e in used if isinstance(e, m.Service) and e.compose):
                stacks[part.files] = (*stacks.get(part.files, ()), part.service)
            inputs = {e: None for part in used for e, _ in code_references(part) if e.role}
            found[plan.path, scenario.name] = replace(
                _dependencies_of(plan, scenario, used, modules, go),
                compose_files=frozenset(plan.compose_files if stacks else ()),
                container_inputs=tuple((each.role, filters(each)) for each in inputs),
                outside_inputs=tuple(e for stack in stacks.items() for e in outside(*stack)),
            )
    return found


def _dependencies_of(
    plan: m.Plan, scenario: m.Scenario, used: Sequence[Part], modules: ImportGraph, go: set[str]
) -> Dependencies:
    search_path = sorted({"", *map(posixpath.dirname, (plan.path, *plan.uses))})
    services = [each for each in used if isinstance(each, m.Service)]
    non_node_parts = [each for each in (scenario, *used) if not isinstance(each, m.Service)]
    non_node_parts += [each.changed(command=None, python=None) for each in services]

    def files(names: Iterable[str]) -> set[str]:
        return {*modules.find(name, search_path) for name in names}

    nodes = files(each.python.partition(":")[0] for each in services if each.python)
    built: set[str] = set()
    programs = [f"`{text.strip()}`" for text in _commands(non_node_parts) if _SHELL.search(text)]
    programs += [f"the build of `{each.name}`" for each in services if each.build_command]
    programs += [f"the command of `{each.name}`" for each in used if isinstance(each, m.Suite)]
    for service in services:
        command = " ".join(_strings((service.command, service.args)))
        own = files(programs_in_command(command))
        if own:  # For example, `flask --app shop`.
            nodes |= own | files(words_of([command]))
        if service.command is None or (
            (own or not may_run_project_files(service)) and not _SHELL.search(command)
        ):
            continue
        if not _SHELL.search(command) and (module := _go_module(service, go)) is not None:
            built.add(module)
        else:
            programs.append(f"the command of `{service.name}`")

    named = [reference for part in non_node_parts for reference, _ in code_references(part)]
    copies = frozenset(
        reference.name for reference in named if reference.copied and not reference.role
    )
    copies |= {*each.env_files for each in services}
    texts = [*_strings(part) for part in non_node_parts]
    helpers = files(reference.name for reference in named if not reference.copied)
    helpers |= files(name for text in texts for name in programs_in_command(text))
    helpers |= {path for path in copies if path.endswith(SUFFIX)}
    closures = modules.code(nodes, search_path), modules.code(helpers, search_path)
    texts += [*_strings((each.command, each.args)) for each in services]
    texts += [source.name for each in services for need in each.needs for source in need.sources]
    return Dependencies(
        frozenset((plan.path, *plan.uses)),
        *closures,
        copies,
        words_of(texts) | closures[0].words | closures[1].words,
        frozenset(built),
        next(filter(None, (*programs, *(each.starts for each in closures))), ""),
        scenario.mortal or any(each.mortal or each.restart for each in services),
    )


def _strings(part: object) -> Iterator[str]:
    for item in m.walk(part):
        match item:
            case m.Constant(value=str() as text):
                yield text
            case m.Template(parts=parts):
                yield from (each for each in parts if isinstance(each, str))


def _commands(parts: Iterable[Part]) -> Iterator[str]:
    """Yield the commands that run outside the nodes."""
    for item in m.walk(tuple(parts)):
        match item:
            case m.ExecCall(command=command) | m.Service(setup=command) if command is not None:
                yield " ".join(_strings(command))


def _go_module(service: m.Service, modules: set[str]) -> str | None:
    """Return the Go module that contains a service's binary, unless it is the whole project."""
    for source in (
        source for need in service.needs for source in need.sources if source.form == "path"
    ):
        folder = posixpath.normpath(posixpath.join(service.folder, source.name))
        while folder := posixpath.dirname(folder).rstrip("/"):
            if folder in modules:
                return folder
    return None
