"""What each scenario can reach of the project's files, going by its plan and by their text."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from planc import model as m
from planc.cli.sources.modules import Code, Modules, words_of
from planc.cli.sources.tree import Tree
from planc.diff.code import SUFFIX, places, started
from planc.diff.reach import Reach
from planc.diff.sides import Side
from planc.model.base import Part
from planc.pipeline.snapshots import snapshot

_SHELL = re.compile(r"(^|[\s/])(ba|da|z)?sh\s|\.sh\b|\bmake\b")


@dataclass(frozen=True)
class Footprint:
    plans: frozenset[str]
    """Its plan, and the libraries of that."""
    nodes: Code
    """What its nodes run."""
    helpers: Code
    """Clients, checks, steps, commands around the nodes: nobody measures which lines they run."""
    copies: frozenset[str]
    words: frozenset[str]
    """Those of all texts, in the plan and in the code."""
    go: frozenset[str]
    """The folders of the Go modules that its programs are built from."""
    program: str
    """What runs a program of which nobody knows what it is made of, if anything does."""
    mortal: bool
    """Whether nodes may end by themselves, without saving what they ran."""

    @property
    def files(self) -> frozenset[str]:
        return self.nodes.files | self.helpers.files


def footprints(
    tree: Tree, paths: Iterable[str], plans: Iterable[str]
) -> dict[tuple[str, str], Footprint]:
    """Return the footprints of the scenarios of some plans, by plan and title, among `paths`."""
    paths = list(paths)
    side = Side(snapshot(str(tree.root), plans))
    reach, modules = Reach(side), Modules(tree, paths)
    go = {posixpath.dirname(path) for path in paths if posixpath.basename(path) == "go.mod"}
    found = {}
    for plan in side.snapshot.plans.values():
        for scene in plan.scenarios:
            named = (*m.references(scene), *scene.clusters, *scene.mocks)
            keys = sorted({key for each in named for key in reach.closure(each)})
            used = [side.declarations[key] for key in keys if key in side.declarations]
            found[plan.path, scene.name] = _footprint(plan, scene, used, modules, go)
    return found


def _footprint(
    plan: m.Plan, scene: m.Scenario, used: Sequence[Part], modules: Modules, go: set[str]
) -> Footprint:
    near = sorted({"", *map(posixpath.dirname, (plan.path, *plan.uses))})
    services = [each for each in used if isinstance(each, m.Service)]
    around = [each for each in (scene, *used) if not isinstance(each, m.Service)]
    around += [each.changed(command=None, python=None) for each in services]

    def files(names: Iterable[str]) -> set[str]:
        return {path for name in names for path in modules.find(name, near)}

    nodes = files(each.python.partition(":")[0] for each in services if each.python)
    built: set[str] = set()
    programs = [f"`{text.strip()}`" for text in _commands(around) if _SHELL.search(text)]
    for service in services:
        command = " ".join(_texts(service.command))
        own = files(started(command))
        if own:  # `flask --app shop`, and the like.
            nodes |= own | files(words_of([command]))
        if service.command is None or (
            (own or _is_installed(service)) and not _SHELL.search(command)
        ):
            continue
        if not _SHELL.search(command) and (module := _go_module(service, go)) is not None:
            built.add(module)
        else:
            programs.append(f"the command of `{service.name}`")

    named = [place for part in around for place, _ in places(part)]
    copies = frozenset(place.name for place in named if place.copied)
    texts = [text for part in around for text in _texts(part)]
    helpers = files(place.name for place in named if not place.copied)
    helpers |= files(name for text in texts for name in started(text))
    helpers |= {path for path in copies if path.endswith(SUFFIX)}
    both = modules.code(nodes, near), modules.code(helpers, near)
    texts += [text for each in services for text in _texts(each.command)]
    texts += [way.name for each in services for need in each.needs for way in need.sources]
    return Footprint(
        frozenset((plan.path, *plan.uses)),
        *both,
        copies,
        words_of(texts) | both[0].words | both[1].words,
        frozenset(built),
        next(filter(None, (*programs, *(each.starts for each in both))), ""),
        scene.mortal or any(each.mortal for each in services),
    )


def _texts(part: Part | None) -> Iterator[str]:
    for item in m.walk(part):
        match item:
            case m.Constant(value=str() as text):
                yield text
            case m.Template(parts=parts):
                yield from (each for each in parts if isinstance(each, str))


def _commands(parts: Iterable[Part]) -> Iterator[str]:
    """Yield the commands that are run beside the nodes."""
    for item in m.walk(tuple(parts)):
        match item:
            case m.ExecCall(command=command) | m.Service(setup=command) if command is not None:
                yield " ".join(_texts(command))


def _is_installed(service: m.Service) -> bool:
    """Say whether a service's programs come from wheels or packages, and not from the project."""
    ways = [way.form for need in service.needs if need.form == "binary" for way in need.sources]
    return bool(ways) and "path" not in ways


def _go_module(service: m.Service, modules: set[str]) -> str | None:
    """Return the Go module in which a service's binary lies, unless that is the whole project."""
    for way in (way for need in service.needs for way in need.sources if way.form == "path"):
        folder = posixpath.normpath(posixpath.join(service.folder, way.name))
        while folder := posixpath.dirname(folder).rstrip("/"):
            if folder in modules:
                return folder
    return None
