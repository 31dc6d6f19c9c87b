"""Completion after a dot: node fields, ports, client operations and library declarations."""

import re
from collections.abc import Iterator

from planc.analysis.calls.call_resolver import EXEC_RESULT, HTTP_RESULT
from planc.analysis.expressions.member_access_resolver import MOCK_FIELDS, NODE_FIELDS
from planc.analysis.expressions.node_types import NODE_WORDS
from planc.syntax import nodes as n
from planc.syntax.token_recorder import Token
from planc.tools.lsp.completion_candidates import NameInfo, node_names, operations_of
from planc.tools.lsp.completion_rules import BEFORE_NAMED_CALL
from planc.tools.lsp.cursor_context import Cursor
from planc.tools.lsp.document import Document, PositionedChunk
from planc.tools.lsp.name_index import LocalName
from planc.tools.lsp.project_index import Project
from planc.vocabulary import FUNCTIONS
from planc_vocabulary.spellings import Place, preferred
from planc_vocabulary.tls_file_names import FILES

_NODE_SETS = n.AnyOf | n.EachOf | n.AllOf | n.ZoneOf


def fields_of(
    project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor
) -> Iterator[NameInfo]:
    """Yield the members that can follow the dot at the cursor."""
    return _members(project, document, positioned, cursor, cursor.statement[:-1])


def _members(
    project: Project,
    document: Document,
    positioned: PositionedChunk,
    cursor: Cursor,
    tokens: list[Token],
) -> Iterator[NameInfo]:
    """Yield the members of the expression with which the tokens end."""
    if len(tokens) > 2 and tokens[-2].kind == "DOT" and not _is_call(tokens):
        of_owner = _members(project, document, positioned, cursor, tokens[:-2])
        if (tokens[-1].text, "node") in ((name, kind) for name, kind, _ in of_owner):
            yield from _fields(NODE_FIELDS, "a node")
        return
    name = _name_before(tokens)
    if name is None:
        yield from _fields(NODE_FIELDS, "a node")
        return
    if _is_call(tokens):
        function = FUNCTIONS.get(name)
        if function is not None and function.returns == "nodes":
            yield from _fields(NODE_FIELDS, "a node")
        return
    before = [each.kind for each in tokens[-4:-1]]
    if before[-1:] == ["CALL"] or re.search(BEFORE_NAMED_CALL, " ".join(before)):
        yield from operations_of(project, document, name)
        if project.lookup(document, name):
            return  # A cluster may have the client's name.
    local = _visible(positioned, cursor, name)
    if local is not None:
        yield from _local_members(local)
        return
    in_service = any(isinstance(item, n.Service | n.Extend) for item in positioned.chunk.items)
    if in_service and name in ("node", "port", "param", "tls"):
        yield from _service_members(positioned, name)
        return
    yield from _declared_members(project, document, name)


def _fields(names: tuple[str, ...], owner: str) -> Iterator[NameInfo]:
    yield from ((name, "field", f"of {owner}") for name in names)


def _name_before(tokens: list[Token]) -> str | None:
    """Return the name before the dot, or None if another kind of expression precedes it."""
    if _is_call(tokens):
        depth = 0
        for index in range(len(tokens) - 1, 0, -1):
            depth += (tokens[index].kind == "RPAR") - (tokens[index].kind == "LPAR")
            if depth == 0:
                return tokens[index - 1].text
        return None
    return tokens[-1].text if tokens and tokens[-1].text.isidentifier() else None


def _is_call(tokens: list[Token]) -> bool:
    return bool(tokens) and tokens[-1].kind == "RPAR"


def _visible(positioned: PositionedChunk, cursor: Cursor, name: str) -> LocalName | None:
    found = [each for each in positioned.chunk.names.visible(cursor.end) if each.name == name]
    return found[-1] if found else None


def _local_members(local: LocalName) -> Iterator[NameInfo]:
    value = getattr(local.node, "value", None)
    if local.kind == "cluster":
        yield from _cluster_members(local.node)
    elif isinstance(value, n.HttpCall):
        names = dict.fromkeys(preferred(Place.RESPONSE_FIELD, each) for each in HTTP_RESULT)
        yield from _fields(tuple(names), "a response")
    elif isinstance(value, n.ExecCall):
        yield from _fields(EXEC_RESULT, "a command")
    elif local.kind in ("variable", "loop", "parameter"):
        yield from _fields(NODE_FIELDS, "a node")


def _cluster_members(cluster: n.Cluster) -> Iterator[NameInfo]:
    yield from ((name, "node", f"node of {cluster.name.id}") for name in node_names(cluster))
    yield from _fields(NODE_FIELDS, "its nodes")


def _service_members(positioned: PositionedChunk, word: str) -> Iterator[NameInfo]:
    if word == "node":
        yield from _fields(NODE_WORDS, "the node")
        return
    if word == "tls":
        yield from _fields(tuple(FILES), "the node's TLS")
        return
    for _, group, name in positioned.chunk.names.members:
        if group == word:
            yield name, "field", word


def _declared_members(project: Project, document: Document, name: str) -> Iterator[NameInfo]:
    for path, alias in project.used(document).items():
        if alias == name:
            for inner, found in project.document(path).declarations():
                yield inner, found.declaration.kind, found.declaration.kind
            return
    symbol = project.lookup(document, name)
    node = symbol[1].declaration.node if symbol else None
    if isinstance(node, n.Cluster):
        yield from _cluster_members(node)
    elif any(lone == name for lone, _, _ in project.lone_services(document)):
        yield "n1", "node", f"node of {name}"
        yield from _fields(NODE_FIELDS, "its node")
    elif isinstance(node, n.Mock):
        yield from _fields(MOCK_FIELDS, "a mock")
    elif _may_be_nodes(node, name) or name in _declared_nodes(project, document):
        yield from _fields(NODE_FIELDS, "a node")


def _declared_nodes(project: Project, document: Document) -> Iterator[str]:
    for _, _, site in project.declared(document):
        if isinstance(site.declaration.node, n.Cluster):
            yield from node_names(site.declaration.node)


def _may_be_nodes(node: n.Node | None, name: str) -> bool:
    if node is None:
        return name[-1].isdigit()
    return isinstance(node, n.Let) and isinstance(node.value, _NODE_SETS | n.Call)
