"""Language server for plans, with the handlers of its LSP requests and notifications.

A handler that raises logs the exception to stderr and returns null, so that one unusual file cannot
end the editor's session.
"""

import functools
import logging
import os
from collections.abc import Callable, Iterable
from typing import Any

from lsprotocol import types as lsp
from pygls.exceptions import JsonRpcException, JsonRpcInvalidParams
from pygls.lsp.server import LanguageServer
from pygls.uris import to_fs_path

from planc.tools.lsp import semantic_tokens
from planc.tools.lsp.code_actions import FIX_ALL, Actions
from planc.tools.lsp.completion import complete
from planc.tools.lsp.document import Document
from planc.tools.lsp.formatting import Change, changes, while_typing
from planc.tools.lsp.hover import hover
from planc.tools.lsp.inlay_hints import hints
from planc.tools.lsp.navigation import HIGHLIGHT, Location, definition, highlights, references
from planc.tools.lsp.outline import MAX_SYMBOLS, Outline, folds, project_symbols
from planc.tools.lsp.positions import Encoding, PositionMap
from planc.tools.lsp.project_index import Project
from planc.tools.lsp.rename_symbol import RenameError, prepare, rename
from planc.tools.lsp.semantic_token_deltas import TokenCache
from planc.tools.lsp.session import EditorSession
from planc.tools.lsp.signature_help import signature

log = logging.getLogger("planc.tools.lsp")


class Server(LanguageServer):
    """The language server. `session` holds its state, and `token_cache` the sent semantic
    tokens.
    """

    def __init__(self, version: str) -> None:
        super().__init__("planc", version)
        self.session = EditorSession(self.text_document_publish_diagnostics)
        self.token_cache = TokenCache()

    def at(self, uri: str, position: lsp.Position) -> tuple[Project, str, int]:
        project, path = self.session.locate(uri)
        return project, path, self.session.positions(project, path).offset(position)

    def file(self, uri: str) -> tuple[Project, Document, PositionMap]:
        project, path = self.session.locate(uri)
        return project, project.document(path), self.session.positions(project, path)

    def location(self, project: Project, place: Location) -> lsp.Location:
        positions = self.session.positions(project, place.path)
        return lsp.Location(
            self.session.uri(project, place.path), positions.range(place.start, place.end)
        )

    def can(self, *words: str) -> bool:
        """Return whether the client has the capability at this attribute path."""
        found: Any = self.client_capabilities
        for word in words:
            found = getattr(found, word, None)
        return bool(found)


def log_exceptions[Handler: Callable[..., Any]](handler: Handler) -> Handler:
    """Wrap a handler so that an exception is logged and the response is null."""

    @functools.wraps(handler)
    def guarded(*arguments: Any) -> Any:
        try:
            return handler(*arguments)
        except JsonRpcException:
            raise
        except Exception:
            log.exception("the handler %s failed", handler.__name__)
            return None

    return guarded  # type: ignore[return-value]


def make(version: str) -> Server:
    """Create a server with all handlers registered."""
    server = Server(version)
    for method, options, handler in _HANDLERS:
        server.feature(method, options)(log_exceptions(handler))
    return server


_HANDLERS: list[tuple[str, Any, Callable[..., Any]]] = []


def handles[Handler: Callable[..., Any]](
    method: str, options: Any = None
) -> Callable[[Handler], Handler]:
    def add(handler: Handler) -> Handler:
        _HANDLERS.append((method, options, handler))
        return handler

    return add


# --- session ---


@handles(lsp.INITIALIZED)
def initialized(server: Server, _: lsp.InitializedParams) -> None:
    session = server.session
    encoding = server.server_capabilities.position_encoding
    session.encoding = Encoding(str(getattr(encoding, "value", encoding) or "utf-16"))
    root = to_fs_path(server.workspace.root_uri or "") or os.getcwd()
    session.folder = os.path.abspath(root)
    session.checks.prepare()
    if server.can("workspace", "did_change_watched_files", "dynamic_registration"):
        watcher = lsp.FileSystemWatcher(
            "**/{*.plan,*.yaml,*.yml,*.?sv,*json,*.jsonl,*.env,.env*,*Dockerfile*}"
        )
        options = lsp.DidChangeWatchedFilesRegistrationOptions([watcher])
        registration = lsp.Registration("files", lsp.WORKSPACE_DID_CHANGE_WATCHED_FILES, options)
        server.client_register_capability(lsp.RegistrationParams([registration]))


@handles(lsp.TEXT_DOCUMENT_DID_OPEN)
def did_open(server: Server, params: lsp.DidOpenTextDocumentParams) -> None:
    document = params.text_document
    server.session.open(document.uri, document.text, document.version)


@handles(lsp.TEXT_DOCUMENT_DID_CHANGE)
def did_change(server: Server, params: lsp.DidChangeTextDocumentParams) -> None:
    document = params.text_document
    server.session.change(document.uri, list(params.content_changes), document.version)


@handles(lsp.TEXT_DOCUMENT_DID_SAVE)
def did_save(server: Server, params: lsp.DidSaveTextDocumentParams) -> None:
    server.session.files_changed()


@handles(lsp.TEXT_DOCUMENT_DID_CLOSE)
def did_close(server: Server, params: lsp.DidCloseTextDocumentParams) -> None:
    server.token_cache.forget(params.text_document.uri)
    server.session.close(params.text_document.uri)


@handles(lsp.WORKSPACE_DID_CHANGE_WATCHED_FILES)
def files_changed(server: Server, params: lsp.DidChangeWatchedFilesParams) -> None:
    server.session.files_changed()


# --- editing ---


@handles(lsp.TEXT_DOCUMENT_COMPLETION, lsp.CompletionOptions(trigger_characters=[".", '"', "{"]))
def completion(server: Server, params: lsp.CompletionParams) -> lsp.CompletionList:
    project, path, offset = server.at(params.text_document.uri, params.position)
    item = "text_document", "completion", "completion_item"
    found = complete(
        project,
        project.document(path),
        server.session.positions(project, path),
        offset,
        snippets=server.can(*item, "snippet_support"),
        markdown=server.can(*item, "documentation_format"),
    )
    return lsp.CompletionList(is_incomplete=False, items=found)


@handles(lsp.TEXT_DOCUMENT_SIGNATURE_HELP, lsp.SignatureHelpOptions(trigger_characters=["(", ","]))
def signature_help(server: Server, params: lsp.SignatureHelpParams) -> lsp.SignatureHelp | None:
    project, path, offset = server.at(params.text_document.uri, params.position)
    found = signature(project, project.document(path), offset)
    if found is None:
        return None
    listed = [lsp.ParameterInformation(each) for each in found.parameters]
    information = lsp.SignatureInformation(found.label, parameters=listed)
    return lsp.SignatureHelp([information], 0, found.active)


@handles(lsp.TEXT_DOCUMENT_FORMATTING)
def formatting(server: Server, params: lsp.DocumentFormattingParams) -> list[lsp.TextEdit]:
    _, document, positions = server.file(params.text_document.uri)
    return _edits(positions, changes(document))


@handles(lsp.TEXT_DOCUMENT_RANGE_FORMATTING)
def range_formatting(
    server: Server, params: lsp.DocumentRangeFormattingParams
) -> list[lsp.TextEdit]:
    _, document, positions = server.file(params.text_document.uri)
    within = positions.offset(params.range.start), positions.offset(params.range.end)
    return _edits(positions, changes(document, within))


@handles(
    lsp.TEXT_DOCUMENT_ON_TYPE_FORMATTING,
    lsp.DocumentOnTypeFormattingOptions(first_trigger_character="}", more_trigger_character=["\n"]),
)
def on_type_formatting(
    server: Server, params: lsp.DocumentOnTypeFormattingParams
) -> list[lsp.TextEdit]:
    _, document, positions = server.file(params.text_document.uri)
    return _edits(positions, while_typing(document, positions.offset(params.position), params.ch))


def _edits(positions: PositionMap, found: Iterable[Change]) -> list[lsp.TextEdit]:
    return [lsp.TextEdit(positions.range(start, end), text) for start, end, text in found]


@handles(
    lsp.TEXT_DOCUMENT_CODE_ACTION,
    lsp.CodeActionOptions(code_action_kinds=[lsp.CodeActionKind.QuickFix, FIX_ALL]),
)
def code_action(server: Server, params: lsp.CodeActionParams) -> list[lsp.CodeAction]:
    uri = params.text_document.uri
    project, _, positions = server.file(uri)
    start, end = positions.offset(params.range.start), positions.offset(params.range.end)
    only = params.context.only

    def wanted(kind: str) -> bool:
        return not only or any(f"{kind}.".startswith(f"{each!s}.") for each in _texts(only))

    actions = Actions(
        server.session.found.get(uri, ()),
        lambda path: server.session.positions(project, path),
        lambda path: server.session.uri(project, path),
    )
    return actions.at(start, end, wanted)


def _texts(kinds: Any) -> list[str]:
    return [str(getattr(each, "value", each)) for each in kinds]


# --- navigation and display ---


@handles(lsp.TEXT_DOCUMENT_HOVER)
def on_hover(server: Server, params: lsp.HoverParams) -> lsp.Hover | None:
    project, path, offset = server.at(params.text_document.uri, params.position)
    found = hover(project, path, offset)
    if found is None:
        return None
    text, start, end = found
    content = lsp.MarkupContent(lsp.MarkupKind.Markdown, text)
    return lsp.Hover(content, server.session.positions(project, path).range(start, end))


@handles(lsp.TEXT_DOCUMENT_DEFINITION)
def go_to_definition(server: Server, params: lsp.DefinitionParams) -> list[lsp.Location]:
    project, path, offset = server.at(params.text_document.uri, params.position)
    return [server.location(project, each) for each in definition(project, path, offset)]


@handles(lsp.TEXT_DOCUMENT_REFERENCES)
def find_references(server: Server, params: lsp.ReferenceParams) -> list[lsp.Location]:
    project, path, offset = server.at(params.text_document.uri, params.position)
    declaration = params.context.include_declaration
    found = references(project, path, offset, declaration=declaration)
    return [server.location(project, each) for each in found]


@handles(lsp.TEXT_DOCUMENT_DOCUMENT_HIGHLIGHT)
def document_highlight(
    server: Server, params: lsp.DocumentHighlightParams
) -> list[lsp.DocumentHighlight]:
    project, path, offset = server.at(params.text_document.uri, params.position)
    positions = server.session.positions(project, path)
    return [
        lsp.DocumentHighlight(positions.range(start, end), HIGHLIGHT[defines])
        for start, end, defines in highlights(project, path, offset)
    ]


@handles(lsp.TEXT_DOCUMENT_PREPARE_RENAME)
def prepare_rename(server: Server, params: lsp.PrepareRenameParams) -> lsp.Range:
    project, path, offset = server.at(params.text_document.uri, params.position)
    try:
        site = prepare(project, path, offset)
    except RenameError as error:
        raise JsonRpcInvalidParams(str(error)) from error
    return server.session.positions(project, path).range(site.start, site.end)


@handles(lsp.TEXT_DOCUMENT_RENAME, lsp.RenameOptions(prepare_provider=True))
def on_rename(server: Server, params: lsp.RenameParams) -> lsp.WorkspaceEdit:
    project, path, offset = server.at(params.text_document.uri, params.position)
    try:
        found = rename(project, path, offset, params.new_name)
    except RenameError as error:
        raise JsonRpcInvalidParams(str(error)) from error
    changes = {}
    for file, sites in found.items():
        positions = server.session.positions(project, file)
        changes[server.session.uri(project, file)] = [
            lsp.TextEdit(positions.range(each.start, each.end), params.new_name) for each in sites
        ]
    return lsp.WorkspaceEdit(changes=changes)


@handles(lsp.TEXT_DOCUMENT_DOCUMENT_SYMBOL)
def document_symbol(server: Server, params: lsp.DocumentSymbolParams) -> list[lsp.DocumentSymbol]:
    _, document, positions = server.file(params.text_document.uri)
    return Outline(document, positions).symbols()


@handles(lsp.WORKSPACE_SYMBOL)
def workspace_symbol(
    server: Server, params: lsp.WorkspaceSymbolParams
) -> list[lsp.WorkspaceSymbol]:
    session = server.session
    if not session.projects:
        session.locate(server.workspace.root_uri or "")
    found = []
    for project in session.projects.values():
        for document, start, end, name, kind in project_symbols(project, params.query):
            place = server.location(project, Location(document.path, start, end))
            found.append(
                lsp.WorkspaceSymbol(place, name, lsp.SymbolKind.Method if kind == "scenario"
                                    else lsp.SymbolKind.Class, container_name=document.path)
            )  # fmt: skip
            if len(found) == MAX_SYMBOLS:
                return found
    return found


@handles(lsp.TEXT_DOCUMENT_FOLDING_RANGE)
def folding_range(server: Server, params: lsp.FoldingRangeParams) -> list[lsp.FoldingRange]:
    _, document, positions = server.file(params.text_document.uri)
    found = []
    for start, end, is_comment in folds(document):
        first, last = positions.position(start).line, positions.position(end).line
        kind = lsp.FoldingRangeKind.Comment if is_comment else None
        if last > first:
            # Keep the line with the closing brace visible.
            found.append(lsp.FoldingRange(first, last if is_comment else last - 1, kind=kind))
    return found


_LEGEND = lsp.SemanticTokensLegend(list(semantic_tokens.TYPES), list(semantic_tokens.MODIFIERS))


@handles(lsp.TEXT_DOCUMENT_SEMANTIC_TOKENS_FULL, _LEGEND)
def semantic_tokens_full(server: Server, params: lsp.SemanticTokensParams) -> lsp.SemanticTokens:
    uri = params.text_document.uri
    return server.token_cache.all(uri, _all_tokens(server, uri))


@handles(lsp.TEXT_DOCUMENT_SEMANTIC_TOKENS_FULL_DELTA, _LEGEND)
def semantic_tokens_delta(
    server: Server, params: lsp.SemanticTokensDeltaParams
) -> lsp.SemanticTokens | lsp.SemanticTokensDelta:
    uri = params.text_document.uri
    return server.token_cache.since(uri, params.previous_result_id, _all_tokens(server, uri))


def _all_tokens(server: Server, uri: str) -> list[int]:
    project, document, positions = server.file(uri)
    return semantic_tokens.encode_tokens(
        positions, semantic_tokens.tokens(project, document, 0, len(document.source.text))
    )


@handles(lsp.TEXT_DOCUMENT_SEMANTIC_TOKENS_RANGE, _LEGEND)
def semantic_tokens_range(
    server: Server, params: lsp.SemanticTokensRangeParams
) -> lsp.SemanticTokens:
    project, document, positions = server.file(params.text_document.uri)
    start, end = positions.offset(params.range.start), positions.offset(params.range.end)
    found = semantic_tokens.tokens(project, document, start, end)
    return lsp.SemanticTokens(semantic_tokens.encode_tokens(positions, found))


@handles(lsp.TEXT_DOCUMENT_INLAY_HINT)
def inlay_hint(server: Server, params: lsp.InlayHintParams) -> list[lsp.InlayHint]:
    project, document, positions = server.file(params.text_document.uri)
    start, end = positions.offset(params.range.start), positions.offset(params.range.end)
    return [
        lsp.InlayHint(positions.position(offset), text, padding_left=True, tooltip=why)
        for offset, text, why in hints(project, document, start, end)
    ]
