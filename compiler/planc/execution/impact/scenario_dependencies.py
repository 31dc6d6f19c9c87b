"""Static analysis of the project files that each scenario can depend on."""

import posixpath
from collections.abc import Iterable
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path

from planc.execution.impact.import_graph import ImportClosure, ImportGraph, words_of
from planc.execution.impact.plan_mentions import Mentions, mentions_of
from planc.execution.impact.work_tree import WorkTree
from planc.tools.diff.files.referenced_code_discovery import SUFFIX, programs_in_command
from planc.tools.diff.files.stack_files import InputFilter
lazy from planc.analysis.compose import stack_inputs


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
    modules = ImportGraph(tree, paths)
    go = {posixpath.dirname(path) for path in paths if posixpath.basename(path) == "go.mod"}

    @cache
    def filters(name: str, role: str, dockerfile: str | None) -> InputFilter:
        return InputFilter(str(tree.root), name, role, dockerfile)

    outside = cache(lambda files, services: stack_inputs.outside_inputs(tree.root, files, services))
    return {
        (plan, each["title"]): replace(
            _dependencies_of(each, modules, go),
            compose_files=frozenset(each["compose_files"]),
            container_inputs=tuple((e[1], filters(*e)) for e in each["container_inputs"]),
            outside_inputs=tuple(e for s in each["stacks"] for e in outside(*map(tuple, s))),
        )
        for plan, scenarios in mentions_of(str(tree.root), plans).items()
        for each in scenarios
    }


def _dependencies_of(mentions: Mentions, modules: ImportGraph, go: set[str]) -> Dependencies:
    search_path = sorted({"", *map(posixpath.dirname, mentions["plans"])})

    def files(names: Iterable[str]) -> set[str]:
        return {*modules.find(name, search_path) for name in names}

    nodes, programs = files(mentions["node_modules"]), [*mentions["programs"]]
    built: set[str] = set()
    for command in mentions["commands"]:
        own = files(programs_in_command(command["text"]))
        if own:  # For example, `flask --app shop`.
            nodes |= own | files(words_of([command["text"]]))
        if not command["has_program"] or ((own or command["is_known"]) and not command["is_shell"]):
            continue
        if not command["is_shell"] and (module := _go_module(command["binaries"], go)) is not None:
            built.add(module)
        else:
            programs.append(f"the command of `{command['service']}`")

    helpers = files(mentions["helper_names"])
    helpers |= {path for path in mentions["copies"] if path.endswith(SUFFIX)}
    closures = modules.code(nodes, search_path), modules.code(helpers, search_path)
    return Dependencies(
        frozenset(mentions["plans"]),
        *closures,
        frozenset(mentions["copies"]),
        frozenset(mentions["words"]) | closures[0].words | closures[1].words,
        frozenset(built),
        next(filter(None, (*programs, *(each.starts for each in closures))), ""),
        mentions["mortal"],
    )


def _go_module(binaries: Iterable[str], modules: set[str]) -> str | None:
    """Return the Go module that contains a service's binary, unless it is the whole project."""
    for folder in binaries:
        while folder := posixpath.dirname(folder).rstrip("/"):
            if folder in modules:
                return folder
    return None
