"""Rename: every place of a name, or a reason why not.

Whether the plans would still mean the same is not argued but tried: the files are changed in
memory, and every name in them, and in the files that see them, must mean what it meant before.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from planc.lsp.document import Document
from planc.lsp.navigation import symbol_at
from planc.lsp.project import Project, ResolvedSymbol, Site
from planc.syntax import nodes as n
from planc_vocabulary import VERBS, implied_role

_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
_RENAMABLE_KINDS = frozenset(
    {"let", "service", "cluster", "client", "workload", "fault", "mock", "machine", "schedule",
     "variable",
     "parameter", "loop", "column", "alias", "operation", "param", "state"}
)  # fmt: skip
_VERBS = {name for verb in VERBS.values() for name in verb.names}
_REJECTION_REASONS = {
    "port": "the name of a port is also said by programs and texts outside the plans",
    "role": "the name of a role has a meaning: `leader(store)` looks for it",
    "plant": "the name of a planted bug is what the service under test is told",
    "cover": "the rows of a catalogue are declared outside the plans",
    "field": "the fields of a value come from outside the plans",
    "node": "nodes get their names from their cluster: change `as NAME` there",
}


class RenameError(Exception):
    """The name cannot be renamed; the message says why."""


def prepare(project: Project, path: str, offset: int) -> Site:
    """Return the name that would be renamed; raises Refused."""
    found = symbol_at(project, path, offset)
    if found is None:
        raise RenameError("there is no name here that planc could rename")
    site, resolved = found
    if resolved.kind not in _RENAMABLE_KINDS:
        what = _REJECTION_REASONS.get(
            resolved.kind, f"a {resolved.kind} is no name that a plan declares"
        )
        raise RenameError(what)
    if project.defined_at(resolved) is None:
        raise RenameError(f"nothing declares `{resolved.name}`")
    if resolved.kind == "operation":
        _check_operation(project, resolved)
    return site


def _check_operation(project: Project, resolved: ResolvedSymbol, to: str = "") -> None:
    """Refuse what checkers or Python code know by its name."""
    found = project.document(resolved.path).symbols.get(resolved.owner)
    client = found.declaration.node if found else None
    if isinstance(client, n.Client) and client.protocol == "python":
        raise RenameError("the operations of this client are methods in Python")
    for name in (resolved.name, to):
        if name in _VERBS:
            raise RenameError(f"`{name}` tells the checkers what the operation does")


def rename(project: Project, path: str, offset: int, to: str) -> dict[str, list[Site]]:
    """Return the places to change, by file; raises Refused."""
    site = prepare(project, path, offset)
    resolved = project.meaning(site.document, site.positioned, site.occurrence.target)
    assert resolved is not None
    if not _NAME.fullmatch(to):
        raise RenameError(f"`{to}` is no name: letters, digits and _, and a letter first")
    if to == resolved.name:
        return {}
    if resolved.kind == "operation":
        _check_operation(project, resolved, to)
    if resolved.kind == "parameter" and implied_role(to) != implied_role(resolved.name):
        word = to if implied_role(to) else resolved.name
        raise RenameError(f"a parameter named `{word}` is the {implied_role(word)}")
    files: dict[str, list[Site]] = {}
    for each in project.sites(resolved):
        files.setdefault(each.document.path, []).append(each)
    _check_unread(project, resolved)
    _check_unique(project, resolved, to)
    _try(project, resolved, files, to)
    return files


def _check_unread(project: Project, resolved: ResolvedSymbol) -> None:
    """Refuse where the name may stand in lines that could not be read."""
    word = re.compile(rf"\b{re.escape(resolved.name)}\b")
    for document in project.documents_in_scope(resolved):
        for positioned in document.positioned:
            for each in positioned.chunk.broken:
                stretch = positioned.chunk.text[each.span.start : each.span.end]
                if word.search(stretch):
                    line = document.source.line_and_column(positioned.start + each.span.start)[0]
                    raise RenameError(
                        f"`{document.path}` has a mistake in line {line}: mend it first"
                    )


def _try(
    project: Project, resolved: ResolvedSymbol, files: Mapping[str, list[Site]], to: str
) -> None:
    """Change the files in memory; refuse when any name would mean something else."""
    views = project.documents_in_scope(resolved)
    before = {document.path: _meanings(project, document) for document in views}
    tried = Project(project.root)
    tried.texts = dict(project.texts)
    for path, sites in files.items():
        tried.texts[path] = changed(project.document(path).source.text, sites, to)
    for path, old in before.items():
        document = tried.document(path)
        new = _meanings(tried, document)
        mine = _without_offset(resolved, project.document(resolved.path))
        assert mine is not None
        wanted = [_renamed(each, mine, to) for each in old]
        found = new
        if len(found) != len(wanted) or _broken(document) > _broken(project.document(path)):
            raise RenameError(f"`{to}` cannot be said everywhere in `{path}`")
        for index, (was, now) in enumerate(zip(wanted, found, strict=True)):
            if was != now:
                raise RenameError(_clash(tried, document, index))


def _check_unique(project: Project, resolved: ResolvedSymbol, to: str) -> None:
    """Refuse a name that another declaration already has where this one can be said."""
    if resolved.owner or not resolved.path or resolved.kind == "alias":
        return
    for document in project.documents_in_scope(resolved):
        taken = project.lookup(document, to)
        if taken is not None:
            kind = taken[1].declaration.kind
            raise RenameError(f"in `{document.path}` the name `{to}` is already that of a {kind}")


def _clash(tried: Project, document: Document, index: int) -> str:
    positioned, occurrence = list(document.occurrences())[index]
    line = document.source.line_and_column(positioned.start + occurrence.start)[0]
    name = occurrence.name
    return f"`{document.path}`: with this, `{name}` in line {line} would mean something else"


def _meanings(project: Project, document: Document) -> list[ResolvedSymbol | None]:
    """Return what every name of a file means, in order."""
    return [
        _without_offset(project.meaning(document, positioned, each.target), document)
        for positioned, each in document.occurrences()
    ]


def _without_offset(resolved: ResolvedSymbol | None, document: Document) -> ResolvedSymbol | None:
    """Know a local name by its number among those of its piece: the places move."""
    if resolved is None or ":" not in resolved.owner:
        return resolved
    index, start = map(int, resolved.owner.split(":"))
    number = sorted(document.positioned[index].chunk.names.locals).index(start)
    return ResolvedSymbol(resolved.kind, resolved.path, f"{index}:{number}", resolved.name)


def _renamed(
    each: ResolvedSymbol | None, resolved: ResolvedSymbol, to: str
) -> ResolvedSymbol | None:
    """Return what a name must mean afterwards."""
    if each is None:
        return None
    is_owner = not resolved.owner and each.path == resolved.path and each.owner == resolved.name
    owner = to if is_owner else each.owner
    name = to if each == resolved else each.name
    return ResolvedSymbol(each.kind, each.path, owner, name)


def _broken(document: Document) -> int:
    return sum(len(positioned.chunk.broken) for positioned in document.positioned)


def changed(text: str, sites: list[Site], to: str) -> str:
    for site in sorted(sites, key=lambda each: each.start, reverse=True):
        text = text[: site.start] + to + text[site.end :]
    return text
