"""Detection of changes in the files that the commands of a plan name, directly or through others.

A file in the plans' folder is part of the test, and so is a setting. Any other file of a service is
*code*. The contents that more precise comparisons have seen are left to them.
"""

import re
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import NamedTuple

from planc import model as m
from planc.tools.diff.change import DIFFERENT, Change, ScenarioRef
from planc.tools.diff.check_code.references import texts_of
from planc.tools.diff.digests import digest
from planc.tools.diff.files.command_files import CommandFiles, Found
from planc.tools.diff.files.doubles import OF_DOUBLES, texts_of_program
from planc.tools.diff.files.file_trees import Tree
from planc.tools.diff.files.referenced_code_comparison import OF_PLANS, OF_SETTINGS, listed
from planc.tools.diff.files.referenced_code_discovery import (
    SUFFIX,
    program_references,
    semantic_hash,
)
from planc.tools.diff.files.setting_files import is_program, settings_digest
from planc.tools.diff.revisions.revision_snapshot import Revision

_OF_COMMANDS = "a step or a check runs it"
_STRINGS = re.compile(r'"""(?s:.*?)"""|".*"')
"""Matches at least the strings of a plan, also those that contain further strings."""
_Sides = tuple[CommandFiles, CommandFiles]


class _Kind(Enum):
    """The places in which a plan names a file."""

    NODE = auto()
    """The command and the other settings of a node."""
    INPUT = auto()
    """A copy, a mount or a build context."""
    CHECK = auto()
    """The command of a step, a check or a test suite."""


class OwnerPair(NamedTuple):
    """The two versions of a declaration or a scenario, with the scenarios that depend on it."""

    old: m.Item
    new: m.Item
    reaches: tuple[ScenarioRef, ...]


@dataclass
class _Use:
    owner: m.Item
    reason: str
    """Why the file is part of the test. It is empty for a file of the tested system."""
    reaches: set[ScenarioRef] = field(default_factory=set)


def has_changed_files(sides: _Sides, text: str, folder: str) -> bool:
    """Return whether any file differs that the text of a whole plan may name."""
    strings = "\n".join(_STRINGS.findall(text))
    paths = {*side.of(strings, folder) for side in sides}
    return any(_edit(sides, path) for path in paths)


def compare_command_files(
    old: Revision,
    new: Revision,
    owners: Iterable[OwnerPair],
    reported: Collection[str],
    doubles: Collection[str],
) -> Iterator[Change]:
    """Other changes name the contents of the `reported` files. Only test doubles use `doubles`."""
    if old.snapshot.files is None or new.snapshot.files is None:
        return
    sides = old.snapshot.files, new.snapshot.files
    checks = (*old.snapshot.checks.values(), *new.snapshot.checks.values())
    checked = {place.path for each in checks for place in each.places}
    uses: dict[str, _Use] = {}
    for pair in (each for each in owners if each.reaches):
        for path, reason in _changed_files(old, new, sides, pair, checked):
            use = uses.setdefault(path, _Use(pair.new, reason))
            use.reason = use.reason or reason or (OF_DOUBLES if path in doubles else "")
            use.reaches.update(pair.reaches)
    groups: dict[tuple[int, str], list[str]] = {}
    for path in sorted(uses):
        if path not in reported or _is_other_than_content(sides, path):
            groups.setdefault((id(uses[path].owner), uses[path].reason), []).append(path)
    for paths in groups.values():
        owner, reason = uses[paths[0]].owner, uses[paths[0]].reason
        reaches = {*uses[path].reaches for path in paths}
        name = f"`{owner.name}`" if isinstance(owner, m.Declaration) else "a scenario"
        edits = [f"{path} {_edit(sides, path)}" for path in paths]
        yield Change(
            DIFFERENT,
            "python",
            f"the files of {name} ({listed(edits, is_test=bool(reason))})",
            new_span=owner.span,
            plan=owner.span.path,
            reaches=tuple(sorted(reaches, key=lambda each: (each.plan, each.scenario))),
            is_tested_code=not reason,
            content=digest([_state(sides[1].tree, path) for path in paths]),
            reason=reason,
        )


def _changed_files(
    old: Revision, new: Revision, sides: _Sides, pair: OwnerPair, checked: Collection[str]
) -> Iterator[tuple[str, str]]:
    """Yield each changed file that both versions name, with the reason why it is a test's."""
    before, after = _texts(old, pair.old), _texts(new, pair.new)
    for kind in _Kind:
        one, other = _files(sides, before[kind], pair.old), _files(sides, after[kind], pair.new)
        # A file that only one version names comes with an edit of the plan, which is reported.
        changed = {each for each in one.keys() & other.keys() if _edit(sides, each)}
        for path in changed - _moved(sides, one | other) if changed else ():
            reason = _reason(sides, kind, path, is_inner=other[path], is_checked=path in checked)
            if reason is not None:
                yield path, reason


def _reason(
    sides: _Sides, kind: _Kind, path: str, *, is_inner: bool, is_checked: bool
) -> str | None:
    """Say why a changed file is part of the test. Return None to leave it to other comparisons."""
    is_among_plans = any(each.is_among_plans(path) for each in sides)
    if kind is _Kind.NODE and not is_among_plans:
        is_code = is_inner or all(_is_program(each.tree, path) for each in sides)
        return "" if is_code else OF_SETTINGS
    if kind is _Kind.NODE or _is_other_than_content(sides, path):
        return OF_PLANS if is_among_plans else _OF_COMMANDS if kind is _Kind.CHECK else ""
    # The comparison of checks accepts new tests, and knows which parts of a module they use.
    is_known = is_checked or path.endswith(SUFFIX) or path not in sides[0].tree.paths
    return OF_PLANS if kind is _Kind.CHECK and is_among_plans and not is_known else None


def _texts(side: Revision, owner: m.Item) -> dict[_Kind, list[str]]:
    find, texts = side.declarations.get, {kind: list[str]() for kind in _Kind}
    texts[_Kind.INPUT] += (f"./{each.name}" for each, _ in program_references(owner) if each.copied)
    for item in m.walk(owner):
        match item:
            case m.Service():
                texts[_Kind.NODE] += texts_of_program(side, item)
            case m.Cluster():
                texts[_Kind.NODE] += texts_of(item.settings, find)
            case m.Version():
                texts[_Kind.NODE] += texts_of(item, find)
            case m.ExecCall() | m.Suite():
                texts[_Kind.CHECK] += texts_of(item.command, find)
    return texts


def _files(sides: _Sides, texts: list[str], owner: m.Item) -> Found:
    folder = owner.span.path.rpartition("/")[0]
    one, other = (each.of("\n".join(texts), folder) if texts else {} for each in sides)
    return {path: one.get(path, True) and other.get(path, True) for path in one | other}


def _is_program(tree: Tree, path: str) -> bool:
    return path not in tree.paths or is_program(path, tree.read(path))


# --- the state of a file ---


class _State(NamedTuple):
    content: str
    link: str
    is_executable: bool


def _state(tree: Tree, path: str) -> _State | None:
    link = tree.links.get(path, "")
    if link or path not in tree.paths:
        return _State("", link, False) if link else None
    data = tree.read(path)
    content = semantic_hash(data) if path.endswith(SUFFIX) else settings_digest("", path, data)
    return _State(content, "", tree.is_executable(path))


def _is_other_than_content(sides: _Sides, path: str) -> bool:
    old, new = (each.tree for each in sides)
    if not all(path in each.paths or path in each.links for each in (old, new)):
        return False
    if path in old.links or path in new.links:
        return old.links.get(path) != new.links.get(path)
    return old.is_executable(path) != new.is_executable(path)


def _edit(sides: _Sides, path: str) -> str:
    """Describe how a file has changed. Return "" if only its comments or its layout have."""
    old, new = (each.tree for each in sides)
    is_plain = path in old.paths and path in new.paths and not _is_other_than_content(sides, path)
    if is_plain and old.read(path) == new.read(path):
        return ""
    before, after = _state(old, path), _state(new, path)
    if before == after:
        return ""
    if before is None or after is None:
        return "was added" if after else "was deleted"
    if after.link:
        return f"now leads to {after.link}"
    if before.content != after.content:
        return "was edited"
    return "became executable" if after.is_executable else "is no longer executable"


def _moved(sides: _Sides, paths: Collection[str]) -> set[str]:
    """Return the files that have only moved to another folder, as with their plan."""
    gone, added = (
        {
            (path.rpartition("/")[2], _state(own.tree, path)): path
            for path in paths
            if path in own.tree.paths and path not in other.tree.paths
        }
        for own, other in (sides, sides[::-1])
    )
    return {each[key] for key in gone.keys() & added.keys() for each in (gone, added)}
