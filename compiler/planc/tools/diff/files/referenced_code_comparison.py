"""Detection of changes in the files that services run and read.

A program outside the plans' folder has the label *code*, unless only test doubles use it. Any other
file is *different*, because it can weaken a test.
"""

import posixpath
from collections.abc import Collection, Iterator, Mapping

from planc import model as m
from planc.tools.diff.change import DIFFERENT, Change, ScenarioRef
from planc.tools.diff.digests import digest
from planc.tools.diff.files.doubles import OF_DOUBLES
from planc.tools.diff.files.referenced_code_discovery import CodeReference, program_references
from planc.tools.diff.files.setting_files import holds_settings
from planc.tools.diff.revisions.declaration_usage import DeclarationUsage
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc_vocabulary.phrases import first_few

_MAX_LISTED_FILES = 3
OF_PLANS = "a file in the plans' folder is part of the test"
OF_SETTINGS = "another setting of a service can hide a bug"


def compare(
    old: Revision,
    new: Revision,
    usage: DeclarationUsage,
    files: Mapping[str, str],
    doubles: Collection[str],
) -> Iterator[tuple[Change, list[str]]]:
    """Yield a change for each reference whose code has changed, with the files that it names.

    `files` maps the previous paths of plans and libraries to their current paths. `doubles` are
    the files that only test doubles use.
    """
    former = {present: previous for previous, present in files.items()}
    uses: dict[CodeReference, tuple[m.Item, set[ScenarioRef]]] = {}
    for owner, scenarios in usage.owners():
        for reference, item in program_references(owner):
            uses.setdefault(reference, (item, set()))[1].update(scenarios)
    for reference, (item, users) in uses.items():
        path = item.span.path
        previous = reference._replace(folder=posixpath.dirname(former.get(path, path)))
        if reference.copied:
            # Its path does not depend on the plan, from which the service may have moved.
            same = (e for e in old.snapshot.code if e._replace(folder=previous.folder) == previous)
            previous = next(same, previous)
        sides = (_relative_file_hashes(old, previous), _relative_file_hashes(new, reference))
        # A plan may move with its code, or without it.
        has_stayed = old.snapshot.code.get(previous) == new.snapshot.code.get(reference)
        if has_stayed or not all(sides) or sides[0] == sides[1]:
            continue
        both = {*sides[0]} & {*sides[1]}
        changed = sorted(path for path in both if sides[0][path] != sides[1][path])
        changed += sorted({*sides[0]} ^ {*sides[1]}) if reference.copied else []
        # If no common file changed, the name now resolves to a module in another folder.
        changed = changed or sorted({*sides[0]} ^ {*sides[1]})
        reached = sorted(users, key=lambda each: (each.plan, each.scenario))
        kind = "container-input" if reference.role else "python"
        is_setting = reference.copied and holds_settings(reference.role, *sides)
        folder = "" if reference.copied else reference.folder
        paths = [posixpath.normpath(posixpath.join(folder, each)) for each in changed]
        trees = filter(None, (old.snapshot.files, new.snapshot.files))
        is_among_plans = any(tree.is_among_plans(each) for tree in trees for each in paths)
        reason = OF_PLANS if is_among_plans else OF_SETTINGS if is_setting else ""
        reason = reason or (OF_DOUBLES if any(each in doubles for each in paths) else "")
        change = Change(
            DIFFERENT,
            kind,
            _subject(reference, paths, is_test=bool(reason)),
            new_span=item.span,
            plan=path,
            reaches=tuple(reached),
            is_tested_code=not (reason and reached),
            content=digest([(each, sides[1].get(each)) for each in changed]),
            reason=reason,
        )
        yield change, paths


def _relative_file_hashes(side: Revision, reference: CodeReference) -> dict[str, str]:
    """Return the files of a reference, relative to the folder of the referring plan."""
    code = side.snapshot.code.get(reference, {})
    if reference.copied:
        return dict(code)
    return {posixpath.relpath(path, reference.folder or "."): each for path, each in code.items()}


def _subject(reference: CodeReference, paths: list[str], *, is_test: bool) -> str:
    if reference.copied and paths == [reference.name]:
        return f"the {reference.role or 'file'} {reference.name}"
    role = reference.role or ("copy of" if reference.copied else "code of")
    return f"the {role} `{reference.name}` ({listed(paths, is_test=is_test)})"


def listed(files: list[str], *, is_test: bool) -> str:
    """A reviewer must see each file of a test, but only some of the tested system."""
    return first_few(files, len(files) if is_test else _MAX_LISTED_FILES)
