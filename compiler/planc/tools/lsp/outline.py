"""Language server support for the document outline, workspace symbol search and folding ranges."""

from collections.abc import Iterator
from typing import cast

from lsprotocol import types as lsp

from planc.syntax import nodes as n
from planc.tools.lsp.document import Document, PositionedChunk
from planc.tools.lsp.positions import PositionMap
from planc.tools.lsp.project_index import Project, qualified_name

Kind = lsp.SymbolKind
_KINDS: dict[type[n.Node], lsp.SymbolKind] = {
    n.Let: Kind.Constant, n.Service: Kind.Class, n.Cluster: Kind.Struct, n.Client: Kind.Interface,
    n.Workload: Kind.Event, n.FaultDeclaration: Kind.Function, n.Mock: Kind.Module,
    n.Machine: Kind.Class, n.Schedule: Kind.Class,
}  # fmt: skip
MAX_SYMBOLS = 500
"""The maximum number of results of a workspace symbol search."""


class Outline:
    """Builds the document symbols of one file."""

    def __init__(self, document: Document, positions: PositionMap) -> None:
        self.document = document
        self.positions = positions

    def symbols(self) -> list[lsp.DocumentSymbol]:
        return [*self._of_chunk(positioned) for positioned in self.document.positioned]

    def _of_chunk(self, positioned: PositionedChunk) -> Iterator[lsp.DocumentSymbol]:
        for node in positioned.chunk.items:
            match node:
                case n.Header(title=title, kind=kind):
                    yield self._symbol(positioned, node, title, Kind.File, kind)
                case n.Scenario(title=title):
                    children = [*self._inside(positioned, node)]
                    yield self._symbol(positioned, node, title, Kind.Method, "scenario", children)
                case n.Extend(target=target):
                    children = [*self._inside(positioned, node)]
                    name = n.Name(target.span, qualified_name(target))
                    yield self._symbol(positioned, node, name, Kind.Class, "extend", children)
                case n.Let(name=name):
                    yield self._symbol(positioned, node, name, Kind.Constant, "let")
                case _ if type(node) in _KINDS:
                    name = cast(n.Name, node.name)  # type: ignore[attr-defined]
                    word = type(node).__name__.lower().removesuffix("declaration")
                    children = [*self._inside(positioned, node)]
                    yield self._symbol(positioned, node, name, _KINDS[type(node)], word, children)

    def _inside(self, positioned: PositionedChunk, node: n.Node) -> Iterator[lsp.DocumentSymbol]:
        for line in getattr(node, "body", ()):
            match line:
                case n.Operation(name=name):
                    yield self._symbol(positioned, line, name, Kind.Method, "operation")
                case n.Plant(name=name):
                    yield self._symbol(positioned, line, name, Kind.Event, "plant")
                case n.Role(name=name):
                    yield self._symbol(positioned, line, name, Kind.EnumMember, "role")
                case n.Setting(word="param", arguments=(n.Name() as name, _)):
                    yield self._symbol(positioned, line, name, Kind.Property, "param")
                case n.Ports(ports=ports):
                    for port in ports:
                        yield self._symbol(positioned, port.name, port.name, Kind.Field, "port")
                case n.Cluster(name=name):
                    yield self._symbol(positioned, line, name, Kind.Struct, "cluster")
                case n.TitledPart(title=title):
                    children = [*self._inside(positioned, line)]
                    yield self._symbol(positioned, line, title, Kind.Method, "part", children)
                case n.Run(workloads=workloads):
                    yield self._symbol(positioned, line, workloads[0], Kind.Event, "run")

    def _symbol(
        self,
        positioned: PositionedChunk,
        node: n.Node,
        name: n.Name | n.Text,
        kind: lsp.SymbolKind,
        detail: str,
        children: list[lsp.DocumentSymbol] | None = None,
    ) -> lsp.DocumentSymbol:
        offset = positioned.start
        return lsp.DocumentSymbol(
            _title(positioned, name) or detail,
            kind,
            self.positions.range(offset + node.span.start, offset + node.span.end),
            self.positions.range(offset + name.span.start, offset + name.span.end),
            detail=detail,
            children=children or None,
        )


def _title(positioned: PositionedChunk, name: n.Name | n.Text) -> str:
    if isinstance(name, n.Name):
        return name.id
    return positioned.chunk.text[name.span.start : name.span.end].strip('" \n')


def project_symbols(project: Project, query: str) -> Iterator[tuple[Document, int, int, str, str]]:
    """Yield the declarations and scenarios whose names contain `query` as a subsequence."""
    needle = query.lower()
    for path in project.paths():
        document = project.document(path)
        for positioned in document.positioned:
            for node in positioned.chunk.items:
                name = getattr(node, "title", None) or getattr(node, "name", None)
                if not isinstance(name, n.Name | n.Text) or isinstance(node, n.Header):
                    continue
                text = _title(positioned, name)
                if _is_subsequence(text.lower(), needle):
                    start, end = (
                        positioned.start + name.span.start,
                        positioned.start + name.span.end,
                    )
                    yield document, start, end, text, type(node).__name__.lower()


def _is_subsequence(text: str, needle: str) -> bool:
    position = 0
    for letter in needle:
        position = text.find(letter, position) + 1
        if position == 0:
            return False
    return True


def folds(document: Document) -> Iterator[tuple[int, int, bool]]:
    """Yield (start, end, is comment) for each foldable range."""
    for positioned in document.positioned:
        opened: list[int] = []
        for word in positioned.chunk.tokens:
            if word.kind in ("LBRACE", "_RECORD", "LSQB", "LPAR"):
                opened.append(word.start)
            elif word.kind in ("RBRACE", "RSQB", "RPAR") and opened:
                yield positioned.start + opened.pop(), positioned.start + word.start, False
            elif word.kind == "TEXT" and "\n" in word.text:
                yield positioned.start + word.start, positioned.start + word.end, False
        yield from _comments(positioned)


def _comments(positioned: PositionedChunk) -> Iterator[tuple[int, int, bool]]:
    first = last = None
    for each in [*(c for c in positioned.chunk.comments if c.own_line), None]:
        if each is not None and last is not None and each.span.line == last.span.line + 1:
            last = each
            continue
        if first is not None and last is not None and first is not last:
            yield positioned.start + first.span.start, positioned.start + last.span.end, True
        first = last = each
