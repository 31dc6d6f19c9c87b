"""Language server support for go to definition, find references and document highlights."""

from collections.abc import Iterator
from dataclasses import dataclass

from lsprotocol import types as lsp

from planc.syntax import nodes as n
from planc.tools.lsp.completion_candidates import node_names
from planc.tools.lsp.document import Document
from planc.tools.lsp.name_index import Declared, Free
from planc.tools.lsp.project_index import Project, ResolvedSymbol, Site


@dataclass(frozen=True, slots=True)
class Location:
    path: str
    start: int
    end: int


def symbol_at(project: Project, path: str, offset: int) -> tuple[Site, ResolvedSymbol] | None:
    """Return the name at an offset and the symbol that it refers to."""
    site = project.site(path, offset)
    if site is None:
        return None
    found = project.resolve_symbol(site.document, site.positioned, site.occurrence.target)
    return (site, found) if found else None


def definition(project: Project, path: str, offset: int) -> list[Location]:
    """Return the definition of the name at an offset, or the file for a path after `use`."""
    found = symbol_at(project, path, offset)
    if found is not None:
        location = project.defined_at(found[1])
        return [Location(location[0].path, location[1], location[2])] if location else []
    site = project.site(path, offset)
    if site is not None:
        return list(_node(project, site))
    return list(_used(project, project.document(path), offset))


def _used(project: Project, document: Document, offset: int) -> Iterator[Location]:
    for positioned, node in document.imports:
        span = node.path.span
        if positioned.start + span.start <= offset <= positioned.start + span.end:
            target = project.target_of(document, node)
            if target:
                yield Location(target, 0, 0)


def _node(project: Project, site: Site) -> Iterator[Location]:
    """Yield the clusters that have a node with this name."""
    target = site.occurrence.target
    name = target.name.rpartition(".")[2] if isinstance(target, Declared | Free) else ""
    for _, document, found in project.declared(site.document):
        node = found.declaration.node
        if isinstance(node, n.Cluster) and name in node_names(node):
            yield Location(document.path, found.start, found.start + len(node.name.id))
    if name == "n1":
        for _, document, found in project.lone_services(site.document):
            yield Location(
                document.path, found.start, found.start + len(found.declaration.node.name.id)
            )


def references(
    project: Project, path: str, offset: int, *, declaration: bool = True
) -> list[Location]:
    """Return all references in the project to the name at an offset."""
    found = symbol_at(project, path, offset)
    if found is None:
        return []
    sites = project.sites(found[1])
    return [
        Location(site.document.path, site.start, site.end)
        for site in sites
        if declaration or not site.occurrence.defines
    ]


def highlights(project: Project, path: str, offset: int) -> list[tuple[int, int, bool]]:
    """Return (start, end, is definition) for each occurrence of a name in its file."""
    found = symbol_at(project, path, offset)
    site = project.site(path, offset)
    if site is None:
        return []
    document, symbol = site.document, found[1] if found else None
    return [
        (positioned.start + each.start, positioned.start + each.end, each.defines)
        for positioned, each in document.occurrences()
        if each.name == site.occurrence.name
        and project.resolve_symbol(document, positioned, each.target) == symbol
    ]


HIGHLIGHT = {True: lsp.DocumentHighlightKind.Write, False: lsp.DocumentHighlightKind.Read}
