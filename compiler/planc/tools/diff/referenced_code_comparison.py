"""Detection of changes in the files that services run and read, which have the label *code*."""

from __future__ import annotations

import posixpath
from collections.abc import Iterator, Mapping

from planc import model as m
from planc.tools.diff.change import DIFFERENT, Change, ScenarioRef
from planc.tools.diff.declaration_usage import DeclarationUsage
from planc.tools.diff.referenced_code_discovery import CodeReference, program_references
from planc.tools.diff.revision_snapshot import Revision

_MAX_LISTED_FILES = 3


def compare(
    old: Revision, new: Revision, usage: DeclarationUsage, files: Mapping[str, str]
) -> Iterator[Change]:
    """Yield a change for each reference whose code has changed.

    `files` maps the previous paths of plans and libraries to their current paths.
    """
    former = {present: previous for previous, present in files.items()}
    uses: dict[CodeReference, tuple[m.Item, set[ScenarioRef]]] = {}
    for owner, scenarios in usage.owners():
        for reference, item in program_references(owner):
            uses.setdefault(reference, (item, set()))[1].update(scenarios)
    for reference, (item, users) in uses.items():
        path = item.span.path
        previous = reference._replace(folder=posixpath.dirname(former.get(path, path)))
        sides = (_relative_file_hashes(old, previous), _relative_file_hashes(new, reference))
        # A plan may move with its code, or without it.
        has_stayed = old.snapshot.code.get(previous) == new.snapshot.code.get(reference)
        if has_stayed or not all(sides) or sides[0] == sides[1]:
            continue
        both = {*sides[0]} & {*sides[1]}
        changed = sorted(path for path in both if sides[0][path] != sides[1][path])
        changed += sorted({*sides[0]} ^ {*sides[1]}) if reference.role else []
        # If no common file changed, the name now resolves to a module in another folder.
        changed = changed or sorted({*sides[0]} ^ {*sides[1]})
        reached = sorted(users, key=lambda each: (each.plan, each.scenario))
        kind = "container-input" if reference.role else "python"
        yield Change(DIFFERENT, kind, _subject(reference, changed), "", "", None, item.span,
                     path, reaches=tuple(reached), is_tested_code=True)  # fmt: skip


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
    return f"the {reference.role or 'code of'} `{reference.name}` ({listed_files(paths)})"


def listed_files(paths: list[str]) -> str:
    more = len(paths) - _MAX_LISTED_FILES
    return ", ".join(paths[:_MAX_LISTED_FILES]) + (f" and {more} more" if more > 0 else "")
