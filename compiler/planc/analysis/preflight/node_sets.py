"""Compile-time representation of the nodes that a statement may target, with checks that they have
a port or hook.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from planc import model as m
from planc.analysis.preflight.finding_collector import Findings
from planc.source.span import Span


@dataclass(frozen=True, eq=False, slots=True)
class Node:
    cluster: str
    name: str
    service: m.Service
    zone: str | None
    spare: bool
    label: str | None = None


@dataclass(frozen=True, slots=True)
class Nodes:
    """The value of a target."""

    members: tuple[Node, ...]
    exact: bool = True
    """Whether the target selects all members; otherwise it selects some of them."""
    single: bool = False
    """Whether the target selects one node."""
    several: bool = False
    """Whether the target asks for more than one node."""

    def where(self, test: Callable[[Node], bool], *, exact: bool = True) -> Nodes:
        return Nodes(tuple(filter(test, self.members)), self.exact and exact)

    def some(self, *, single: bool = False) -> Nodes:
        return Nodes(self.members, exact=single and len(self.members) == 1, single=single)

    def called(self, name: str) -> list[Node]:
        """Return the nodes with a name. The only node of `as w` is both `w` and `w1`."""
        return [node for node in self.members if node.name == name] or [
            node for node in self.members if f"{node.name}1" == name and node.label == node.name
        ]

    def __str__(self) -> str:
        names = [f"`{node.name}`" for node in self.members[:4]]
        return ", ".join(names) + (", ..." if len(self.members) > len(names) else "")


def one(node: Node) -> Nodes:
    return Nodes((node,), single=True)


def place(cluster: str, lines: Iterable[tuple[m.Nodes, m.Service, int]]) -> Nodes:
    """Name a cluster's nodes as the runtime does, given the service and count of each line."""
    placed, numbered = [], 0
    for line, service, count in lines:
        for position in range(1, count + 1):
            if line.label is None:
                numbered += 1
                name = f"n{numbered}"
            else:
                name = line.label if count == 1 else f"{line.label}{position}"
            placed.append(Node(cluster, name, service, line.zone, line.spare, line.label))
    return Nodes(tuple(placed))


def require_port(findings: Findings, nodes: Nodes, port: str, span: Span, name: str) -> None:
    """Report a target that lacks a port. Given several nodes, a run uses those that have it."""
    lacking = nodes.where(lambda node: not node.service.accepts_port(port))
    all_lack_port = len(lacking.members) == len(nodes.members)
    if lacking.members and (all_lack_port or nodes.single):
        ports = dict.fromkeys(
            each for node in lacking.members for each in node.service.port_names()
        )
        findings.failure(
            name,
            span,
            f"there is no port `{port}` on {lacking}",
            f"select nodes that have the port; these have {', '.join(ports) or 'none'}",
            sure=all_lack_port,
        )


def require_only_port(findings: Findings, nodes: Nodes, span: Span, help: str) -> None:
    """Report a use that names no port, where a node does not have exactly one."""
    ambiguous = nodes.where(
        lambda node: (
            not node.service.has_default_port()
            and bool(node.service.ports or node.service.compose or findings.strict)
        )
    )
    if ambiguous.members:
        ports = ", ".join(ambiguous.members[0].service.port_names()) or "none"
        findings.failure(
            "missing-port",
            span,
            f"no port is specified, and the ports of `{ambiguous.members[0].name}` are: {ports}",
            help,
            sure=nodes.exact or ambiguous.members == nodes.members,
        )


def require_hook(findings: Findings, nodes: Nodes, hook: str, span: Span) -> None:
    """Report nodes whose service does not offer a byzantine fault as an HTTP request."""

    def lacks(node: Node) -> bool:
        found = next((each for each in node.service.hooks if each.name == hook), None)
        if found is None or found.has_undo:
            return found is None
        return findings.strict and not isinstance(found.request, m.HttpCall)

    lacking = nodes.where(lacks)
    if lacking.members:
        findings.failure(
            "no-such-hook",
            span,
            f"the service of {lacking} has no HTTP hook `{hook}`",
            f'select other nodes, or declare it in the service: hook {hook} POST "/path"',
            sure=nodes.exact or lacking.members == nodes.members,
        )
