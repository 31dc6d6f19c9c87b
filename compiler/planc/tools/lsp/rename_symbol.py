"""Rename refactoring, which returns all occurrences of a symbol or rejects the rename.

A rename is verified by applying it in memory. Every name in the affected files must then resolve to
the same symbol as before.
"""

import re
from collections.abc import Mapping

from planc.analysis.names.implied_declarations import home_of
from planc.syntax import nodes as n
from planc.tools.lsp.document import Document
from planc.tools.lsp.name_index import OWNER_KINDS
from planc.tools.lsp.navigation import symbol_at
from planc.tools.lsp.project_index import Project, ResolvedSymbol, Site
from planc_host import bundled_libraries
from planc_vocabulary.compose_files import is_compose_file
from planc_vocabulary.operation_verbs import VERBS
from planc_vocabulary.parameter_roles import implied_role

_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
_RENAMABLE_KINDS = frozenset(
    {"let", "service", "cluster", "client", "workload", "fault", "mock", "machine", "schedule",
     "variable",
     "parameter", "loop", "column", "alias", "operation", "param", "state"}
)  # fmt: skip
_VERBS = {*verb.names for verb in VERBS.values()}
_REJECTION_REASONS = {
    "port": "a port name is also used by programs and strings outside the plans",
    "role": "a role name is significant: `leader(store)` depends on it",
    "plant": "the name of a planted bug is passed to the service under test",
    "cover": "catalogue rows are declared outside the plans",
    "field": "the fields of a value are defined outside the plans",
    "node": "node names come from their cluster: change `as NAME` there",
}


class RenameError(Exception):
    """The name cannot be renamed. The message gives the reason."""


def prepare(project: Project, path: str, offset: int) -> Site:
    """Return the occurrence to rename, or raise RenameError."""
    found = symbol_at(project, path, offset)
    if found is None:
        raise RenameError("there is no name here that can be renamed")
    site, resolved = found
    if resolved.kind not in _RENAMABLE_KINDS:
        reason = _REJECTION_REASONS.get(
            resolved.kind, f"a {resolved.kind} is not declared in a plan"
        )
        raise RenameError(reason)
    if is_compose_file(resolved.path):
        raise RenameError(f"`{resolved.name}` is a service of `{resolved.path}`: rename it there")
    if bundled_libraries.is_bundled(resolved.path):
        library = bundled_libraries.written(resolved.path)
        raise RenameError(f"`{resolved.name}` belongs to the bundled library `{library}`")
    if project.defined_at(resolved) is None:
        raise RenameError(f"`{resolved.name}` is not declared")
    if resolved.kind == "operation":
        _check_operation(project, resolved)
    return site


def _check_operation(project: Project, resolved: ResolvedSymbol, to: str = "") -> None:
    """Reject an operation whose name is significant to checkers or to Python code."""
    found = project.document(resolved.path).find(resolved.owner, "client")
    client = found.declaration.node if found else None
    if isinstance(client, n.Client) and client.protocol == "python":
        raise RenameError("the operations of this client are Python methods")
    for name in (resolved.name, to):
        if name in _VERBS:
            raise RenameError(f"checkers infer the kind of operation from the name `{name}`")


def rename(project: Project, path: str, offset: int, to: str) -> dict[str, list[Site]]:
    """Return the occurrences to change, by file, or raise RenameError."""
    site = prepare(project, path, offset)
    resolved = project.resolve_symbol(site.document, site.positioned, site.occurrence.target)
    assert resolved is not None
    if not _NAME.fullmatch(to):
        raise RenameError(
            f"`{to}` is not a valid name: use letters, digits and _, and do not start with a digit"
        )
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
    _check_unparsed(project, resolved)
    _check_unique(project, resolved, to)
    _check_home(project, resolved)
    _verify_rename(project, resolved, files, to)
    return files


def _check_unparsed(project: Project, resolved: ResolvedSymbol) -> None:
    """Reject the rename if the name may occur in lines that could not be parsed."""
    word = re.compile(rf"\b{re.escape(resolved.name)}\b")
    for document in project.documents_in_scope(resolved):
        for positioned in document.positioned:
            for each in positioned.chunk.broken:
                unparsed = positioned.chunk.text[each.span.start : each.span.end]
                if word.search(unparsed):
                    line = document.source.line_and_column(positioned.start + each.span.start)[0]
                    raise RenameError(
                        f"`{document.path}` has a syntax error in line {line}: fix it first"
                    )


def _verify_rename(
    project: Project, resolved: ResolvedSymbol, files: Mapping[str, list[Site]], to: str
) -> None:
    """Apply the rename in memory, and reject it if any name would resolve differently."""
    documents = project.documents_in_scope(resolved)
    before = {document.path: _resolve_all(project, document) for document in documents}
    renamed = Project(project.root)
    renamed.texts = dict(project.texts)
    for path, sites in files.items():
        renamed.texts[path] = apply_rename(project.document(path).source.text, sites, to)
    for path, old in before.items():
        document = renamed.document(path)
        new = _resolve_all(renamed, document)
        original = _without_offset(resolved, project.document(resolved.path))
        assert original is not None
        wanted = [_after_rename(each, original, to) for each in old]
        found = new
        if len(found) != len(wanted) or _count_broken(document) > _count_broken(
            project.document(path)
        ):
            raise RenameError(f"`{to}` is not valid in every position in `{path}`")
        for index, (expected, actual) in enumerate(zip(wanted, found, strict=True)):
            if expected != actual:
                raise RenameError(_conflict_message(document, index))


def _check_unique(project: Project, resolved: ResolvedSymbol, to: str) -> None:
    """Reject a new name that is already declared in a file where the symbol is visible."""
    if resolved.owner or not resolved.path or resolved.kind == "alias":
        return
    for document in project.documents_in_scope(resolved):
        taken = project.lookup(document, to)
        if taken is not None:
            kind = taken[1].declaration.kind
            raise RenameError(f"in `{document.path}`, `{to}` is already the name of a {kind}")


def _check_home(project: Project, resolved: ResolvedSymbol) -> None:
    """Reject a rename after which a client would no longer know its cluster among several."""
    if resolved.kind not in ("client", "service", "cluster"):
        return
    analyzer, name = project.analyzer(), resolved.name
    for document in project.documents_in_scope(resolved):
        file = analyzer.symbols(analyzer.project.load(document.path))
        if file.exactly(name, "client") and home_of(name, file) and len(file.all_clusters()) > 1:
            raise RenameError(f"the client `{name}` finds its cluster by this name")


def _conflict_message(document: Document, index: int) -> str:
    positioned, occurrence = list(document.occurrences())[index]
    line = document.source.line_and_column(positioned.start + occurrence.start)[0]
    name = occurrence.name
    return (
        f"`{document.path}`: after the rename, `{name}` in line {line} would refer to "
        "something else"
    )


def _resolve_all(project: Project, document: Document) -> list[ResolvedSymbol | None]:
    """Resolve every name of a file, in order."""
    return [
        _without_offset(project.resolve_symbol(document, positioned, each.target), document)
        for positioned, each in document.occurrences()
    ]


def _without_offset(resolved: ResolvedSymbol | None, document: Document) -> ResolvedSymbol | None:
    """Identify a local name by its index in its chunk, because a rename shifts offsets."""
    if resolved is None or ":" not in resolved.owner:
        return resolved
    index, start = map(int, resolved.owner.split(":"))
    number = sorted(document.positioned[index].chunk.names.locals).index(start)
    return ResolvedSymbol(resolved.kind, resolved.path, f"{index}:{number}", resolved.name)


def _after_rename(
    each: ResolvedSymbol | None, resolved: ResolvedSymbol, to: str
) -> ResolvedSymbol | None:
    """Return the symbol that a name must resolve to after the rename."""
    if each is None:
        return None
    is_owner = not resolved.owner and each.path == resolved.path and each.owner == resolved.name
    is_owner &= OWNER_KINDS.get(each.kind, resolved.kind) == resolved.kind
    owner = to if is_owner else each.owner
    name = to if each == resolved else each.name
    return ResolvedSymbol(each.kind, each.path, owner, name)


def _count_broken(document: Document) -> int:
    return sum(len(positioned.chunk.broken) for positioned in document.positioned)


def apply_rename(text: str, sites: list[Site], to: str) -> str:
    for site in sorted(sites, key=lambda each: each.start, reverse=True):
        text = text[: site.start] + to + text[site.end :]
    return text
