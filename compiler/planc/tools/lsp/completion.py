"""LSP code completion, which offers the names, keywords and snippets that are valid at the
cursor.
"""

import os
import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import partial

from lsprotocol import types as lsp

from planc.model.fault_targets import CLIENTS
from planc.syntax.expected_tokens import keywords
from planc.tools.keyword_docs import (
    describe_fault,
    describe_function,
    describe_keyword,
    describe_measure,
    describe_property,
)
from planc.tools.lsp import snippets as patterns
from planc.tools.lsp.completion_candidates import names_for
from planc.tools.lsp.completion_rules import candidate_kind, is_other_spelling, likely_unit
from planc.tools.lsp.cursor_context import Cursor, cursor_at
from planc.tools.lsp.document import Document, PositionedChunk
from planc.tools.lsp.member_completion import fields_of
from planc.tools.lsp.positions import PositionMap
from planc.tools.lsp.project_index import Project
from planc.vocabulary import FUNCTIONS, MEASURES, UNITS
from planc_grammar.core import extension_of
from planc_host import bundled_libraries

Kind = lsp.CompletionItemKind
KINDS = {
    "let": Kind.Constant, "service": Kind.Class, "cluster": Kind.Struct, "client": Kind.Interface,
    "workload": Kind.Event, "fault": Kind.Function, "mock": Kind.Module, "machine": Kind.Class,
    "schedule": Kind.Class,
    "variable": Kind.Variable, "parameter": Kind.Variable, "loop": Kind.Variable,
    "column": Kind.Variable, "operation": Kind.Method, "node": Kind.Value, "field": Kind.Field,
    "alias": Kind.Module, "unit": Kind.Unit, "function": Kind.Function,
}  # fmt: skip
VALUES = ("let", "cluster", "workload", "mock", "machine", "client")


@dataclass(slots=True)
class Candidate:
    """A completion candidate. Candidates with a lower `rank` are listed first."""

    label: str
    kind: Kind
    text: str = ""
    detail: str = ""
    about: Callable[[], str] | None = None
    rank: int = 5
    snippet: bool = False
    filter: str = ""

    @property
    def sort_text(self) -> str:
        """Forms with a keyword of an extension follow the core and the plan's own names."""
        is_form = self.kind in (Kind.Keyword, Kind.Snippet, Kind.Property)
        is_extension = is_form and any(map(extension_of, self.label.split()))
        return f"{is_extension:d}{self.rank}{self.label}"


@dataclass(slots=True)
class CompletionContext:
    """The position of a completion request and its surroundings."""

    project: Project
    document: Document
    positioned: PositionedChunk
    cursor: Cursor
    offset: int
    snippets: bool


def complete(
    project: Project,
    document: Document,
    positions: PositionMap,
    offset: int,
    *,
    snippets: bool,
    markdown: bool,
) -> list[lsp.CompletionItem]:
    """Return the completion items at an offset, best first."""
    positioned = document.at(offset)
    cursor = cursor_at(positioned.chunk.text, offset - positioned.start)
    if cursor is None:
        return []
    context = CompletionContext(project, document, positioned, cursor, offset, snippets)
    span = positions.range(positioned.start + cursor.start, offset)
    preferred = (
        each
        for each in _candidates(context)
        if not is_other_spelling(cursor.block, cursor.kinds, each.label)
    )
    return [_item(each, span, markdown) for each in _unique(preferred)]


def _unique(candidates: Iterable[Candidate]) -> list[Candidate]:
    found: dict[tuple[str, str], Candidate] = {}
    for each in candidates:
        found.setdefault((each.label, each.text), each)
    return sorted(found.values(), key=lambda each: each.sort_text)


def _item(candidate: Candidate, span: lsp.Range, markdown: bool) -> lsp.CompletionItem:
    text = candidate.about() if candidate.about else ""
    kind = lsp.MarkupKind.Markdown if markdown else lsp.MarkupKind.PlainText
    form = lsp.InsertTextFormat.Snippet if candidate.snippet else lsp.InsertTextFormat.PlainText
    return lsp.CompletionItem(
        candidate.label,
        kind=candidate.kind,
        detail=candidate.detail or None,
        documentation=lsp.MarkupContent(kind, text) if text else None,
        sort_text=candidate.sort_text,
        filter_text=candidate.filter or None,
        insert_text_format=form,
        text_edit=lsp.TextEdit(span, candidate.text or candidate.label),
    )


def _candidates(context: CompletionContext) -> Iterator[Candidate]:
    cursor = context.cursor
    if cursor.text is not None:
        yield from _paths(context)
    elif cursor.number:
        yield from _units(cursor)
    elif cursor.statement and cursor.statement[-1].kind == "DOT":
        for name, kind, detail in fields_of(
            context.project, context.document, context.positioned, cursor
        ):
            yield Candidate(name, KINDS.get(kind, Kind.Field), detail=detail, rank=1)
    elif category := candidate_kind(cursor.block, cursor.kinds):
        yield from _named(context, category)
        if category in ("method", "state", "machine"):
            yield from _keywords(context)
    else:
        if cursor.begins:
            yield from _statements(context)
        if cursor.is_expression or cursor.is_target:
            yield from _values(context)
        if cursor.is_target and any(e.kind in ("LINKS", "PARTITION") for e in cursor.statement):
            yield Candidate(CLIENTS, Kind.Keyword, rank=7)
        yield from _keywords(context)


# --- keywords and snippets ---


def _keywords(context: CompletionContext) -> Iterator[Candidate]:
    statement = context.cursor.statement[0].text if context.cursor.statement else ""
    block = (
        context.cursor.blocks[-1][0].text if context.cursor.blocks and context.cursor.block else ""
    )
    for word in keywords(context.cursor.expected):
        if word not in ("true", "false", "none") or context.cursor.is_expression:
            yield Candidate(word, Kind.Keyword, rank=7,
                        about=partial(describe_keyword, word, statement, block))  # fmt: skip


def _statements(context: CompletionContext) -> Iterator[Candidate]:
    """Yield statement snippets, or declaration snippets at the top level."""
    expected = context.cursor.expected
    if not context.cursor.blocks and not context.cursor.statement:
        for word, pattern in patterns.DECLARATIONS.items():
            if word not in ("plan", "library") or context.document.header is None:
                yield _snippet(context, word, f"{word} ...", pattern, 2)
        return
    for kind, (form, pattern) in patterns.fault_patterns().items():
        if form.split()[0].upper() in expected:
            yield _snippet(context, form, form, pattern, 4, partial(describe_fault, kind))
    for words, (form, pattern) in patterns.STATEMENTS.items():
        if words.split()[0].upper() in expected:
            yield _snippet(context, form, form, pattern, 3)
    if "EXPECT" in expected:
        for each in patterns.EXPECTATIONS:
            shown = "expect " + patterns.render_snippet(each, snippets=False)
            yield _snippet(context, shown, shown, f"expect {each}", 4)
    if "CRASH" in expected:
        yield from _faults(context)


def _snippet(
    context: CompletionContext,
    label: str,
    form: str,
    pattern: str,
    rank: int,
    about: Callable[[], str] | None = None,
) -> Candidate:
    text = patterns.render_snippet(pattern, snippets=context.snippets)
    return Candidate(label, Kind.Snippet, text, form, about, rank, context.snippets, filter=label)


def _faults(context: CompletionContext) -> Iterator[Candidate]:
    """Yield a call snippet for each declared fault."""
    for name, _, found in context.project.declared(context.document):
        if found.declaration.kind == "fault":
            parameters = [each.id for each in found.declaration.node.parameters]
            pattern = f"{name}({', '.join('{' + each + '}' for each in parameters)})"
            form = f"{name}({', '.join(parameters)})"
            candidate = _snippet(context, form, "fault", pattern, 2)
            candidate.kind = Kind.Function
            yield candidate


def _units(cursor: Cursor) -> Iterator[Candidate]:
    digits = re.match(r"[\d_.]+", cursor.partial)
    number = digits.group() if digits else ""
    likely = likely_unit(cursor.kinds)
    for word, unit in UNITS.items():
        text = number + word
        rank = 1 if unit.type == likely else 3
        yield Candidate(text, Kind.Unit, text, unit.type, rank=rank, filter=text)


# --- names --------------------------------------------------------------------------------------


def _named(context: CompletionContext, category: str) -> Iterator[Candidate]:
    if category == "value":
        yield from _values(context)
        return
    for name, kind, detail in names_for(
        context.project, context.document, context.positioned, context.cursor, category
    ):
        about = partial(describe_property, name) if category == "property" else None
        yield Candidate(name, KINDS.get(kind, Kind.EnumMember), detail=detail, about=about, rank=1)


_MEASURES = {name: f"p99 {name}" for name, row in MEASURES.items() if row.has_percentiles} | {
    "metric": "increase of metric"
}
"""The form that is offered for each measure that has several."""


def _values(context: CompletionContext) -> Iterator[Candidate]:
    """Yield the names and functions that can start an expression."""
    for local in context.positioned.chunk.names.visible(context.offset - context.positioned.start):
        yield Candidate(local.name, KINDS.get(local.kind, Kind.Variable), detail=local.kind, rank=1)
    for name, _, found in context.project.declared(context.document):
        kind = found.declaration.kind
        if kind in VALUES:
            yield Candidate(name, KINDS[kind], detail=kind, rank=2)
    for name, kind, detail in names_for(
        context.project, context.document, context.positioned, context.cursor, "node"
    ):
        yield Candidate(name, KINDS.get(kind, Kind.Value), detail=detail, rank=3)
    for name, function in FUNCTIONS.items():
        node_type = "" if context.cursor.is_expression else "nodes"
        if not node_type or function.returns == "nodes":
            pattern = f"{name}({{}})"
            text = patterns.render_snippet(pattern, snippets=context.snippets)
            yield Candidate(name, Kind.Function, text, function.returns,
                            partial(describe_function, name), 4, context.snippets,
                            filter=name)  # fmt: skip
    if context.cursor.kinds == "EXPECT":
        for name, measure in MEASURES.items():
            word = _MEASURES.get(name, name)
            yield Candidate(word, Kind.Property, detail=f"measure: {measure.type}", rank=3,
                        about=partial(describe_measure, name))  # fmt: skip


def _paths(context: CompletionContext) -> Iterator[Candidate]:
    """Yield the library paths for `use`."""
    if context.cursor.kinds != "USE":
        return
    folder = os.path.dirname(context.document.path)
    for path in context.project.paths():
        header = context.project.document(path).header
        if path != context.document.path and header is not None and header.kind == "library":
            relative = os.path.relpath(path, folder or ".").replace(os.sep, "/")
            shown = path if relative.startswith("../") else relative
            yield Candidate(shown, Kind.File, detail="library", rank=1, filter=shown)
    for name in bundled_libraries.names():
        shown = bundled_libraries.PREFIX + name
        yield Candidate(shown, Kind.Module, detail="bundled library", rank=2, filter=shown)
