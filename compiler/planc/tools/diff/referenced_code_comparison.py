"""Detection of changes in the Python code that plans refer to, such as models, clients and
services.

The effect of such a change is unknown without running the code, so it is always *different*. It
has the label *code* if it is in what the nodes run, and not in a check, a client or a test command.
"""

from __future__ import annotations

import posixpath
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field

from planc import model as m
from planc.tools.diff.change import DIFFERENT, Change, ScenarioRef
from planc.tools.diff.declaration_usage import DeclarationUsage
from planc.tools.diff.referenced_code_discovery import CodeReference, code_references, parts_of
from planc.tools.diff.revision_snapshot import Revision

_MAX_LISTED_FILES = 3


@dataclass
class _Use:
    """The first reference to some code, and the scenarios that use the code."""

    item: m.Item
    reached: set[ScenarioRef] = field(default_factory=set)
    is_of_nodes: bool = False
    is_of_tests: bool = False


def compare(
    old: Revision, new: Revision, usage: DeclarationUsage, files: Mapping[str, str]
) -> Iterator[Change]:
    """Yield a change for each reference whose code has changed.

    `files` maps the previous paths of plans and libraries to their current paths.
    """
    former = {present: previous for previous, present in files.items()}
    before, after = _uses(old, None), _uses(new, usage)
    tested = {
        path
        for side, uses in ((old, before), (new, after))
        for reference, use in uses.items()
        # A build context such as `.` also holds the code of the checks.
        if use.is_of_nodes and not reference.copied
        for path in side.snapshot.code.get(reference, {})
    }
    for reference, use in after.items():
        path = use.item.span.path
        previous = reference._replace(folder=posixpath.dirname(former.get(path, path)))
        sides = (_relative_file_hashes(old, previous), _relative_file_hashes(new, reference))
        if previous not in before or not all(sides) or sides[0] == sides[1]:
            continue
        both = {*sides[0]} & {*sides[1]}
        changed = sorted(path for path in both if sides[0][path] != sides[1][path])
        changed += sorted({*sides[0]} ^ {*sides[1]}) if reference.role else []
        # If no common file changed, the name now resolves to a module in another folder.
        changed = changed or sorted({*sides[0]} ^ {*sides[1]})
        reached = sorted(use.reached, key=lambda each: (each.plan, each.scenario))
        kind = "container-input" if reference.role else "python"
        is_tested = not use.is_of_tests or _only_imports(reference, changed, tested)
        yield Change(DIFFERENT, kind, _subject(reference, changed), "", "", None, use.item.span,
                     path, reaches=tuple(reached), is_tested_code=is_tested)  # fmt: skip


def _only_imports(reference: CodeReference, changed: list[str], tested: set[str]) -> bool:
    """Return whether the code of a check has changed only in the tested files that it imports."""
    paths = [posixpath.normpath(posixpath.join(reference.folder, each)) for each in changed]
    module = "/".join(parts_of(reference.name))
    own = (f"/{module}.py", f"/{module}/__init__.py")
    return all(path in tested and not f"/{path}".endswith(own) for path in paths)


def _uses(side: Revision, usage: DeclarationUsage | None) -> dict[CodeReference, _Use]:
    found: dict[CodeReference, _Use] = {}

    def add(part: m.Part, scenarios: Collection[ScenarioRef]) -> None:
        of_nodes = _program_parts(part)
        for reference, item in code_references(part):
            use = found.setdefault(reference, _Use(item))
            use.reached.update(scenarios)
            use.is_of_nodes |= id(item) in of_nodes
            # A `let` may hold the command of either.
            use.is_of_tests |= id(item) not in of_nodes

    for declared in side.declarations.values():
        add(declared, usage.of(declared.key) if usage else ())
    for plan in side.snapshot.plans.values():
        for scenario in plan.scenarios:
            add(scenario, [ScenarioRef(plan.path, scenario.name)])
    return found


def _program_parts(part: m.Part) -> set[int]:
    """Return the ids of the parts that say what nodes run, and not how planc observes them."""
    found: set[int] = set()
    for item in m.walk(part):
        if isinstance(item, m.Service):
            tools = (item.ready, item.status, item.metrics, item.hooks, item.after_ready)
            found |= set(map(id, m.walk(item))) - set(map(id, m.walk(tools)))
        elif isinstance(item, m.Version | m.ReleaseFile):
            found |= set(map(id, m.walk(item)))
    return found


def _relative_file_hashes(side: Revision, reference: CodeReference) -> dict[str, str]:
    """Return the files of a reference, relative to the folder of the referring plan."""
    code = side.snapshot.code.get(reference, {})
    if reference.copied:
        return dict(code)
    return {posixpath.relpath(path, reference.folder or "."): each for path, each in code.items()}


def _subject(reference: CodeReference, changed: list[str]) -> str:
    if reference.copied and (not reference.role or changed == [reference.name]):
        return f"the {reference.role or 'file'} {reference.name}"
    folder = "" if reference.role else reference.folder
    paths = [posixpath.normpath(posixpath.join(folder, each)) for each in changed]
    shown = ", ".join(paths[:_MAX_LISTED_FILES])
    more = (
        f" and {len(changed) - _MAX_LISTED_FILES} more" if len(changed) > _MAX_LISTED_FILES else ""
    )
    return f"the {reference.role or 'code of'} `{reference.name}` ({shown}{more})"
