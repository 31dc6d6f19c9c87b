"""Language server's index of a project's plan files, which resolves names and finds references
across files.
"""

import os
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from planc.analysis import Analyzer
from planc.analysis import Project as Analysed
from planc.analysis.loading.file_path_resolver import ResolvedPath, resolve_library
from planc.analysis.names.implied_declarations import placed_services
from planc.config import CONFIGS, Config, ConfigError
from planc.config.coverage_catalogue_reader import read_catalogue
from planc.config.loader import load_config
from planc.diagnostics import Diagnostic
from planc.pipeline.plan_discovery import find_plans
from planc.source import SourceFile, load
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.tools.lsp.document import DeclarationSite, Document, PositionedChunk
from planc.tools.lsp.name_index import (
    OWNER_KINDS,
    Alias,
    Declaration,
    Declared,
    Free,
    Local,
    Member,
    Occurrence,
    Owner,
    Target,
    Undeclared,
)
from planc.tools.lsp.stack_outline import outline, read_stack
from planc_host import bundled_libraries
from planc_vocabulary.compose_files import is_compose_file


@dataclass(frozen=True, slots=True)
class ResolvedSymbol:
    """The symbol that a name refers to. Two names refer to the same thing if these are equal."""

    kind: str
    """A declaration kind, local kind, member group or undeclared group, such as "service"."""
    path: str
    """The declaring file, or "" for an undeclared name."""
    owner: str
    """The owning declaration of a member, or "chunk index:offset" for a local name."""
    name: str


@dataclass(frozen=True, slots=True)
class Site:
    """An occurrence of a name in the project."""

    document: Document
    positioned: PositionedChunk
    occurrence: Occurrence

    @property
    def start(self) -> int:
        return self.positioned.start + self.occurrence.start

    @property
    def end(self) -> int:
        return self.positioned.start + self.occurrence.end


class Project:
    """All files under one root. `texts` maps the paths of open files to their content."""

    def __init__(self, root: str) -> None:
        self.root = root
        self.texts: dict[str, str] = {}
        self._documents: dict[str, tuple[object, Document]] = {}
        self._config: tuple[object, Config] | None = None
        self._uses: dict[str, tuple[Document, dict[str, str | None]]] = {}
        self._stacks: dict[str, tuple[n.UseStack, dict[str, object], Document]] = {}
        """The outline of each Compose file, with its `use` and the stamps of its inputs."""

    # --- files ----------------------------------------------------------------------------------

    def open(self, path: str, text: str) -> None:
        self.texts[path] = text

    def close(self, path: str) -> None:
        self.texts.pop(path, None)

    def document(self, path: str) -> Document:
        """Return the current document for a path. A missing file is empty and marked unreadable."""
        if path in self._stacks:
            return self._stacks[path][2]
        text = self.texts.get(path)
        stamp: object = text if text is not None else self._stamp(path)
        before = self._documents.get(path)
        if before is not None and (before[0] is stamp or before[0] == stamp):
            return before[1]
        document = Document(path, self._source(path, text), before[1] if before else None)
        self._documents[path] = stamp, document
        return document

    def _source(self, path: str, text: str | None) -> SourceFile:
        if text is not None:
            return from_text(text, path)
        return load(Path(self.root, path), Path(self.root))

    def _stamp(self, path: str) -> object:
        try:
            info = os.stat(bundled_libraries.locate(self.root, path))
        except OSError, ValueError:
            return None
        return info.st_mtime_ns, info.st_size, info.st_ino

    @property
    def config(self) -> Config:
        """The settings of planc.yaml, or the defaults if it is invalid."""
        stamp = tuple(map(self._stamp, CONFIGS))
        if self._config is None or self._config[0] != stamp:
            try:
                self._config = stamp, load_config(self.root)
            except ConfigError:
                self._config = stamp, Config()
        return self._config[1]

    def rows(self) -> list[str]:
        """Return the row IDs of the project's catalogue, if it has one."""
        found = read_catalogue(self.root, self.config.catalogue)
        return list(found.lines) if found is not None else []

    def paths(self) -> list[str]:
        """Return the paths of all open files and of all files in the plans directory."""
        found, _ = find_plans(self.root, self.config, [])
        return sorted({*found, *self.texts})

    def used(self, document: Document) -> dict[str, str | None]:
        """Return the libraries and Compose files that a file uses, with their aliases."""
        libraries = self._libraries(document)
        found = dict(libraries)
        users = [self.document(path) for path, alias in libraries.items() if alias is None]
        for user in (*users, document):
            for _, node in user.stacks:
                # A library exports the services of its stack, unless it gives them an alias.
                if (user is document or not node.alias) and (path := self._stack(user, node)):
                    found[path] = node.alias.id if node.alias else None
        return found

    def _stack(self, user: Document, node: n.UseStack) -> str | None:
        """Bring the outline of a stack up to date, and return its path."""
        path = self.target_of(user, node)
        if path is None or not is_compose_file(path):
            return None
        known = self._stacks.get(path)
        is_current = known and all(self._stamp(each) == stamp for each, stamp in known[1].items())
        # A `use` without options takes those of a library.
        has_options = node.files or node.profiles or node.without
        if not known or not is_current or (has_options and known[0] != node):
            used = read_stack(self.root, user.path, node)
            stamps = {each: self._stamp(each) for each in (*used.tried, *CONFIGS)}
            self._stacks[path] = node, stamps, Document(path, from_text(outline(used), path))
        return path

    def _libraries(self, document: Document) -> dict[str, str | None]:
        known = self._uses.get(document.path)
        if known is not None and known[0] is document:
            return known[1]
        found: dict[str, str | None] = {}
        for _, node in document.uses:
            path = self.target_of(document, node)
            if path is not None and path != document.path:
                found.setdefault(path, node.alias.id if node.alias else None)
        self._uses[document.path] = document, found
        return found

    def target_of(self, document: Document, node: n.Use | n.UseStack) -> str | None:
        """Return the path that a `use` resolves to."""
        text = "".join(part for part in node.path.parts if isinstance(part, str))
        found = resolve_library(Path(self.root), document.path, text)
        return found.path if isinstance(found, ResolvedPath) else None

    def users(self, path: str) -> list[Document]:
        """Return the files that use `path` directly."""
        return [
            document for each in self.paths() if path in self.used(document := self.document(each))
        ]

    def reach(self, path: str) -> list[Document]:
        """Return a file and its transitive libraries."""
        found: dict[str, Document] = {}
        pending = [path]
        while pending:
            current = pending.pop()
            if current not in found:
                found[current] = self.document(current)
                pending += self.used(found[current])
        return list(found.values())

    # --- names ----------------------------------------------------------------------------------

    def lookup(
        self, document: Document, name: str, kind: str = ""
    ) -> tuple[Document, DeclarationSite] | None:
        """Find a declaration by plain or qualified name. `kind` selects among namesakes."""
        return min(self._namesakes(document, name), key=lambda e: e[1].rank(kind), default=None)

    def _namesakes(
        self, document: Document, name: str
    ) -> Iterator[tuple[Document, DeclarationSite]]:
        """Yield the declarations with a name, in the file first and then in its libraries."""
        alias, dot, inner = name.partition(".")
        yield from ((document, each) for each in document.symbols.get(name, ()))
        for path, library_alias in self.used(document).items():
            library = self.document(path)
            wanted = (
                inner if dot and library_alias == alias else name if not library_alias else None
            )
            yield from ((library, each) for each in library.symbols.get(wanted or "", ()))

    def declared(self, document: Document) -> Iterator[tuple[str, Document, DeclarationSite]]:
        """Yield each declaration that is visible in a file, with the name that it has there."""
        for name, found in document.declarations():
            yield name, document, found
        for path, alias in self.used(document).items():
            library = self.document(path)
            for name, found in library.declarations():
                yield f"{alias}.{name}" if alias else name, library, found

    def lone_services(self, document: Document) -> Iterator[tuple[str, Document, DeclarationSite]]:
        """Yield the services that are their own clusters."""
        trees = (each.tree() for each in self.reach(document.path))
        placed = {*placed_services(tree) for tree in trees}
        for name, file, found in self.declared(document):
            if found.declaration.kind == "service" and placed.isdisjoint(
                (name, found.declaration.node.name.id)
            ):
                yield name, file, found

    def owner(
        self, document: Document, positioned: PositionedChunk, owner: Owner, group: str
    ) -> tuple[Document, Declaration] | None:
        """Return the declaration that owns a member."""
        if isinstance(owner, Local):
            local = document.local(positioned, owner.start)
            return (document, Declaration("cluster", local.node, owner.start)) if local else None
        found = self.lookup(document, owner.name, owner.kind or OWNER_KINDS.get(group, ""))
        return (found[0], found[1].declaration) if found else None

    def member(
        self, document: Document, positioned: PositionedChunk, target: Member
    ) -> tuple[Document, str] | None:
        """Return the file and the name of the declaration that has a member."""
        for owner in target.owners:
            for found, declaration in self._candidate_owners(
                document, positioned, owner, target.group
            ):
                name = declaration.node.name.id
                symbol = found.find(name, declaration.kind)
                names = symbol.positioned.chunk.names if symbol else None
                if names and (name, target.group, target.name) in names.members:
                    return found, name
        return None

    def _candidate_owners(
        self, document: Document, positioned: PositionedChunk, owner: Owner, group: str
    ) -> Iterator[tuple[Document, Declaration]]:
        found = self.owner(document, positioned, owner, group)
        if found is None:
            return
        yield found
        inner, node = found[0], found[1].node
        if isinstance(node, n.Workload) and group == "operation":
            for each in node.body:
                if isinstance(each, n.Setting) and each.word == "client":
                    yield from self._named(inner, each.arguments[0], "client")
        elif isinstance(node, n.Cluster):
            for line in node.body:
                if isinstance(line, n.Nodes):
                    yield from self._named(inner, line.service, "service")

    def _named(
        self, document: Document, node: n.Node, kind: str
    ) -> Iterator[tuple[Document, Declaration]]:
        if found := self.lookup(document, qualified_name(node), kind):
            yield found[0], found[1].declaration

    def resolve_symbol(
        self, document: Document, positioned: PositionedChunk, target: Target
    ) -> ResolvedSymbol | None:
        """Resolve a name to its symbol, or return None if it is unknown."""
        match target:
            case Local(kind=kind, start=start):
                local = document.local(positioned, start)
                name = local.name if local else ""
                return ResolvedSymbol(kind, document.path, f"{positioned.index}:{start}", name)
            case Declared(name=name, kind=kind):
                return self._declared(document, name, kind)
            case Free(name=name):
                return self._declared(document, name, "")
            case Alias(name=name):
                known = name in self.used(document).values() or any(
                    node.alias and node.alias.id == name for _, node in document.uses
                )
                return ResolvedSymbol("alias", document.path, "", name) if known else None
            case Member(group=group, name=name):
                found = self.member(document, positioned, target)
                return ResolvedSymbol(group, found[0].path, found[1], name) if found else None
            case Undeclared(group="plant", name=name):
                return self._plant(document, name)
            case Undeclared(group=group, name=name):
                return ResolvedSymbol(group, "", "", name)

    def _declared(self, document: Document, name: str, expected: str) -> ResolvedSymbol | None:
        if found := self.lookup(document, name, expected):
            kind = found[1].declaration.kind
            return ResolvedSymbol(kind, found[0].path, "", found[1].declaration.node.name.id)
        owner, dot, field = name.partition(".")
        if dot and self.lookup(document, owner):
            return ResolvedSymbol("field", "", "", field)
        return None

    def _plant(self, document: Document, name: str) -> ResolvedSymbol | None:
        for each in self.reach(document.path):
            for owner, found in each.declarations():
                if (owner, "plant", name) in found.positioned.chunk.names.members:
                    return ResolvedSymbol("plant", each.path, owner, name)
        return None

    def defined_at(self, resolved: ResolvedSymbol) -> tuple[Document, int, int] | None:
        """Return the document and range of a symbol's definition."""
        if not resolved.path:
            return None
        document = self.document(resolved.path)
        if resolved.kind == "alias":
            for positioned, node in document.imports:
                if node.alias and node.alias.id == resolved.name:
                    start = positioned.start + node.alias.span.start
                    return document, start, start + len(resolved.name)
            return None
        if ":" in resolved.owner:
            index, start = map(int, resolved.owner.split(":"))
            at = document.positioned[index].start + start
            return document, at, at + len(resolved.name)
        kind = OWNER_KINDS.get(resolved.kind, resolved.kind)
        symbol = document.find(resolved.owner or resolved.name, kind)
        if symbol is None:
            return None
        if not resolved.owner:
            return document, symbol.start, symbol.start + len(resolved.name)
        key = resolved.owner, resolved.kind, resolved.name
        inner = symbol.positioned.chunk.names.members.get(key)
        if inner is None:
            return None
        return (
            document,
            symbol.positioned.start + inner,
            symbol.positioned.start + inner + len(resolved.name),
        )

    def site(self, path: str, offset: int) -> Site | None:
        """Return the name at an offset."""
        document = self.document(path)
        positioned = document.at(offset)
        found = positioned.chunk.names.at(offset - positioned.start)
        return Site(document, positioned, found) if found else None

    def sites(self, resolved: ResolvedSymbol) -> Iterator[Site]:
        """Yield every occurrence of a symbol in the project."""
        for document in self.documents_in_scope(resolved):
            seen: set[int] = set()  # The tree of `x += 1` has its one `x` twice.
            for positioned, occurrence in document.occurrences():
                same = occurrence.name == resolved.name
                if (
                    same
                    and self.resolve_symbol(document, positioned, occurrence.target) == resolved
                ):
                    site = Site(document, positioned, occurrence)
                    if site.start not in seen:
                        seen.add(site.start)
                        yield site

    def documents_in_scope(self, resolved: ResolvedSymbol) -> list[Document]:
        if not resolved.path:
            return [self.document(path) for path in self.paths()]
        if resolved.kind == "alias" or ":" in resolved.owner:
            return [self.document(resolved.path)]
        if resolved.owner:
            return [self.document(path) for path in self.paths()]
        return [self.document(resolved.path), *self.users(resolved.path)]

    # --- values ---------------------------------------------------------------------------------

    def analyzer(self) -> Analyzer:
        """Return a new analyzer over the current content of the files."""

        def read(path: str) -> tuple[n.File, list[Diagnostic]]:
            return self.document(path).tree(), []

        return Analyzer(Analysed(Path(self.root), read))


def qualified_name(node: n.Node) -> str:
    """Return a name as written, such as `lib.kv`."""
    if isinstance(node, n.Attribute) and isinstance(node.value, n.Name):
        return f"{node.value.id}.{node.name}"
    return node.id if isinstance(node, n.Name) else ""
