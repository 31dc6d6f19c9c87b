"""What the scenarios of a plan say about code and files, whichever files the project has.

It follows from the inputs of the plan's compilation, so it is cached for as long as those last.
"""

import json
import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from typing import TypedDict

from planc import model as m
from planc.cache import Cache, Inputs
from planc.execution.impact.import_graph import words_of
from planc.model.base import Part
from planc.model.project_programs import may_run_project_files
from planc.pipeline.diff_snapshots import snapshot
from planc.tools.diff.files.referenced_code_discovery import code_references, programs_in_command
from planc.tools.diff.revisions.declaration_usage import DeclarationUsage
from planc.tools.diff.revisions.revision_snapshot import Revision

_SHELL = re.compile(r"(^|[\s/])(ba|da|z)?sh\s|\.sh\b|\bmake\b")
_TOPIC = "mentions"


class NodeCommand(TypedDict):
    service: str
    text: str
    is_shell: bool
    is_known: bool
    """Whether only a package can provide its program, or it has none."""
    has_program: bool
    binaries: list[str]
    """The paths in the project from which its programs may come."""


class Mentions(TypedDict):
    """Those of one scenario. `Dependencies` describes the fields that both have."""

    title: str
    plans: list[str]
    node_modules: list[str]
    commands: list[NodeCommand]
    helper_names: list[str]
    copies: list[str]
    words: list[str]
    programs: list[str]
    mortal: bool
    compose_files: list[str]
    stacks: list[tuple[Sequence[str], Sequence[str]]]
    """The files of each stack, and the services that it takes from them."""
    container_inputs: list[tuple[str, str, str | None]]
    """The name, the role and the Dockerfile of each."""


def mentions_of(root: str, plans: Iterable[str]) -> dict[str, list[Mentions]]:
    """Return the mentions of each plan that has no errors."""
    cache = Cache(Inputs(root))
    stored = {path: cache.get_derived(path, _TOPIC) for path in plans}
    found = {path: json.loads(text) for path, text in stored.items() if text is not None}
    revision = Revision(snapshot(root, [path for path in stored if path not in found]))
    usage = DeclarationUsage(revision)
    for path, plan in revision.snapshot.plans.items():
        found[path] = [_of(plan, each, _used(each, revision, usage)) for each in plan.scenarios]
        cache.put_derived(path, _TOPIC, json.dumps(found[path]))
    return {path: found[path] for path in stored if path in found}


def _used(scenario: m.Scenario, revision: Revision, usage: DeclarationUsage) -> list[Part]:
    named = (*m.references(scenario), *scenario.clusters, *scenario.mocks)
    keys = sorted({*usage.closure(each) for each in named})
    return [revision.declarations[key] for key in keys if key in revision.declarations]


def _of(plan: m.Plan, scenario: m.Scenario, used: Sequence[Part]) -> Mentions:
    services = [each for each in used if isinstance(each, m.Service)]
    non_node_parts = [each for each in (scenario, *used) if not isinstance(each, m.Service)]
    non_node_parts += [each.changed(command=None, python=None) for each in services]
    programs = [f"`{text.strip()}`" for text in _commands(non_node_parts) if _SHELL.search(text)]
    programs += [f"the build of `{each.name}`" for each in services if each.build_command]
    programs += [f"the command of `{each.name}`" for each in used if isinstance(each, m.Suite)]
    named = [reference for part in non_node_parts for reference, _ in code_references(part)]
    copies = {reference.name for reference in named if reference.copied and not reference.role}
    texts = [*_strings(part) for part in non_node_parts]
    helpers = {reference.name for reference in named if not reference.copied}
    helpers |= {*programs_in_command(text) for text in texts}
    texts += [*_strings((each.command, each.args)) for each in services]
    texts += [source.name for each in services for need in each.needs for source in need.sources]
    stacks: dict[tuple[str, ...], tuple[str, ...]] = {}
    for part in (each.compose for each in services if each.compose):
        stacks[part.files] = (*stacks.get(part.files, ()), part.service)
    inputs = {each: None for part in used for each, _ in code_references(part) if each.role}
    return Mentions(
        title=scenario.name,
        plans=[plan.path, *plan.uses],
        node_modules=[each.python.partition(":")[0] for each in services if each.python],
        commands=list(map(_command_of, services)),
        helper_names=sorted(helpers),
        copies=sorted(copies | {*each.env_files for each in services}),
        words=sorted(words_of(texts)),
        programs=programs,
        mortal=bool(scenario.mortal or any(each.mortal or each.restart for each in services)),
        compose_files=list(plan.compose_files if stacks else ()),
        stacks=list(stacks.items()),
        container_inputs=[(each.name, each.role, each.dockerfile) for each in inputs],
    )


def _command_of(service: m.Service) -> NodeCommand:
    text = " ".join(_strings((service.command, service.args)))
    sources = (each for need in service.needs for each in need.sources if each.form == "path")
    return NodeCommand(
        service=service.name,
        text=text,
        is_shell=bool(_SHELL.search(text)),
        is_known=not may_run_project_files(service),
        has_program=service.command is not None,
        binaries=[posixpath.normpath(posixpath.join(service.folder, e.name)) for e in sources],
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
