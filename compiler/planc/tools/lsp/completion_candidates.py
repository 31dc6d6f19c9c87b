"""Functions that list the names to offer in code completion, such as nodes, ports and client
operations.
"""

from collections.abc import Callable, Iterator, Mapping

from planc.syntax import nodes as n
from planc.syntax.printer import requirement_id
from planc.tools.lsp.cursor_context import Cursor
from planc.tools.lsp.document import Document, PositionedChunk
from planc.tools.lsp.name_index import Declaration
from planc.tools.lsp.project_index import Project, qualified_name
from planc.vocabulary import BACKENDS, HISTORY_PROPERTIES
from planc.vocabulary.expectations import MODELS
from planc.vocabulary.keywords import (
    CLIENT_PROTOCOLS,
    DISTRIBUTIONS,
    HTTP_METHODS,
    OUTCOME_WORDS,
    ROUTES,
    SEVERITIES,
    SIGNALS,
)
from planc_vocabulary.overlaps import Harm
lazy from planc.tools.lsp.lint_diagnostics import rules
lazy from planc.tools.lsp.name_index import Undeclared

NameInfo = tuple[str, str, str]
"""A name, its kind and a short description."""
_FIXED_CHOICES: Mapping[str, tuple[str, ...]] = {
    "protocol": CLIENT_PROTOCOLS,
    "distribution": DISTRIBUTIONS,
    "route": ROUTES,
    "outcome": (*OUTCOME_WORDS, "404", "409", "503"),
    "method": HTTP_METHODS,
    "signal": SIGNALS,
    "severity": SEVERITIES,
    "stress": ("on", "off"),
    "backend": tuple(BACKENDS),
    "property": tuple(HISTORY_PROPERTIES),
    "harm": tuple(each.value for each in Harm),
    "model": MODELS,
}
_DECLARATION_KINDS = (
    "cluster",
    "service",
    "client",
    "workload",
    "machine",
    "schedule",
    "mock",
    "fault",
    "let",
)


def names_for(
    project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor, what: str
) -> Iterator[NameInfo]:
    """Yield the names of one kind that are visible at the cursor."""
    if what in _FIXED_CHOICES:
        yield from ((word, what, what) for word in _FIXED_CHOICES[what])
    elif what in _DECLARATION_KINDS:
        yield from _declared(project, document, what)
        if what == "workload" and not any(_of_kind(project, document, what)):
            yield from _declared(project, document, "client")
        if what == "cluster":
            yield from ((name, what, "service") for name, _, _ in project.lone_services(document))
            names = positioned.chunk.names.visible(cursor.end)
            yield from ((each.name, "cluster", "cluster") for each in names
                        if each.kind == "cluster")  # fmt: skip
    elif found := _FINDERS.get(what):
        yield from found(project, document, positioned, cursor)


def _declared(project: Project, document: Document, kind: str) -> Iterator[NameInfo]:
    for name, _, found in project.declared(document):
        if found.declaration.kind == kind:
            yield name, kind, kind


def _of_kind(
    project: Project, document: Document, kind: str
) -> Iterator[tuple[Document, Declaration]]:
    for _, file, found in project.declared(document):
        if found.declaration.kind == kind:
            yield file, found.declaration


def operations_of(project: Project, document: Document, client: str) -> Iterator[NameInfo]:
    """Yield the operations of a client, with their parameters."""
    found = project.lookup(document, client, "client")
    if found:
        for each in found[1].declaration.node.body:
            if isinstance(each, n.Operation):
                listed = ", ".join(parameter.id for parameter in each.parameters)
                yield each.name.id, "operation", f"{each.name.id}({listed})"


def _operation_of_client(
    project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor
) -> Iterator[NameInfo]:
    """Yield the operations of the enclosing workload's or state machine's client."""
    name = cursor.blocks[-1][1].text if cursor.blocks and len(cursor.blocks[-1]) > 1 else ""
    found = document.find(name, "workload")
    if found:
        for each in getattr(found.declaration.node, "body", ()):
            if isinstance(each, n.Setting) and each.word == "client":
                yield from operations_of(project, document, qualified_name(each.arguments[0]))


def _operations(
    project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor
) -> Iterator[NameInfo]:
    seen = set()
    for file, declaration in _of_kind(project, document, "client"):
        for found in operations_of(project, file, declaration.node.name.id):
            if found[0] not in seen:
                seen.add(found[0])
                yield found


def _parameters(
    project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor
) -> Iterator[NameInfo]:
    """Yield the service parameters that a cluster in this file can set."""
    for _, declaration in _of_kind(project, document, "service"):
        for each in declaration.node.body:
            if isinstance(each, n.Setting) and each.word == "param":
                name = each.arguments[0]
                assert isinstance(name, n.Name)
                yield name.id, "field", f"parameter of {declaration.node.name.id}"


def _ports(
    project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor
) -> Iterator[NameInfo]:
    for _, declaration in _of_kind(project, document, "service"):
        yield from _ports_of(declaration.node)


def _own_ports(
    project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor
) -> Iterator[NameInfo]:
    for item in positioned.chunk.items:
        if isinstance(item, n.Service):
            yield from _ports_of(item)


def _ports_of(service: n.Service) -> Iterator[NameInfo]:
    for each in service.body:
        if isinstance(each, n.Ports):
            for port in each.ports:
                yield port.name.id, "field", f"port {port.number.value} of {service.name.id}"


def _states(
    project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor
) -> Iterator[NameInfo]:
    for _, group, name in positioned.chunk.names.members:
        if group == "state":
            yield name, "state", "state"


def _plants(
    project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor
) -> Iterator[NameInfo]:
    for each in project.reach(document.path):
        for _, found in each.declarations():
            for line in getattr(found.declaration.node, "body", ()):
                if isinstance(line, n.Plant):
                    sentence = "".join(x for x in line.sentence.parts if isinstance(x, str))
                    yield line.name.id, "plant", sentence


def _used_in_project(group: str) -> Callable[..., Iterator[NameInfo]]:
    def find(
        project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor
    ) -> Iterator[NameInfo]:
        for path in project.paths():
            for _, each in project.document(path).occurrences():
                if isinstance(each.target, Undeclared) and each.target.group == group:
                    yield each.name, group, group

    return find


def _rows(
    project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor
) -> Iterator[NameInfo]:
    """Yield the catalogue's rows, followed by all rows that plans cover."""
    covered = dict.fromkeys(
        name for name, *_ in _used_in_project("cover")(project, document, positioned, cursor)
    )
    for row in project.rows():
        yield requirement_id(row), "cover", "covered" if row in covered else "not covered yet"
    yield from ((requirement_id(row), "cover", "cover") for row in covered)


def _zones(
    project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor
) -> Iterator[NameInfo]:
    for _, declaration in _of_kind(project, document, "cluster"):
        for each in declaration.node.body:
            if isinstance(each, n.Nodes) and each.zone:
                yield each.zone, "zone", "zone"


def _nodes(
    project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor
) -> Iterator[NameInfo]:
    for _, declaration in _of_kind(project, document, "cluster"):
        for name in node_names(declaration.node):
            yield name, "node", f"node of {declaration.node.name.id}"
    for name, _, _ in project.lone_services(document):
        yield name, "cluster", "service"
        yield "n1", "node", f"node of {name}"


def node_names(cluster: n.Cluster) -> list[str]:
    """Return the names of a cluster's nodes, for lines whose count is a literal."""
    found: list[str] = []
    unlabelled = 0
    for each in cluster.body:
        if isinstance(each, n.Nodes) and isinstance(each.count, n.Number):
            count = int(min(each.count.value, 99))
            if each.label is None:
                found += [f"n{unlabelled + index + 1}" for index in range(count)]
                unlabelled += count
            elif count == 1:
                found.append(each.label.id)
            else:
                found += [f"{each.label.id}{index + 1}" for index in range(count)]
    return found


def _rules(
    project: Project, document: Document, positioned: PositionedChunk, cursor: Cursor
) -> Iterator[NameInfo]:
    for name, title in rules():
        yield name, "rule", title


_FINDERS: Mapping[str, Callable[..., Iterator[NameInfo]]] = {
    "operation of client": _operation_of_client,
    "operation": _operations,
    "parameter of services": _parameters,
    "any port": _ports,
    "own port": _own_ports,
    "state": _states,
    "plant": _plants,
    "cover": _rows,
    "tag": _used_in_project("tag"),
    "zone": _zones,
    "node": _nodes,
    "rule": _rules,
}
