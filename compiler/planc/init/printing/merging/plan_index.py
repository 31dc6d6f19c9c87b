"""The files of a learned plan, with the look-ups that a merge needs."""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from planc.init.printing.merging.operation_shapes import is_same_write, is_write, shape
from planc.init.printing.merging.plan_items import Item, all_of, file_item
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc_formats.migrations import upgrade_gap

_NO_WRITE = "a checked write"
"""The start of the gap of a plan that checks no write. Only the text remains in the plan."""


class OperationName(NamedTuple):
    client: str
    name: str

    def __str__(self) -> str:
        return f"{self.client}.{self.name}"


def named_by(node: n.ClientCall | n.OperationSelection) -> OperationName:
    return OperationName(node.client.id, node.operation.id)


def calls_of(node: n.Node) -> list[OperationName]:
    """Return the operations that a statement calls. The calls of a flow name no client."""
    return [named_by(each) for each in all_of(n.ClientCall, node) if each.client.id]


def gap_of(node: n.Node) -> str:
    """Return the text of a line with which `planc init` has made a plan inconclusive."""
    found = node.expectation if isinstance(node, n.Expect) else None
    text = shape(found.name) if isinstance(found, n.ExpectReached) else ""
    return upgrade_gap(text) if "planc init" in text else ""


class PlanIndex:
    """`texts` has the plan, and perhaps the library with its clients. Raises NotMerged."""

    def __init__(self, texts: Mapping[str, str]) -> None:
        self.files = {path: file_item(path, text) for path, text in texts.items()}
        self.operations = {
            OperationName(client.name, each.name): each
            for client in self.declared(n.Client)
            for each in client.children
            if isinstance(each.node, n.Operation)
        }
        self.blocks = {each.name: each for each in self.declared(n.FaultDeclaration)}
        has_block = any(isinstance(item.node, n.ExploreTogether) for item in self.items())
        self.is_recorded = has_block and not self.declared(n.Workload)
        self.checks_no_write = any(gap_of(item.node).startswith(_NO_WRITE) for item in self.items())

    @property
    def texts(self) -> dict[str, str]:
        return {path: str(file) for path, file in self.files.items()}

    def declared(self, kind: type[n.Node] = n.Node) -> list[Item]:
        items = (each for file in self.files.values() for each in file.children)
        return [each for each in items if isinstance(each.node, kind)]

    def items(self) -> Iterator[Item]:
        return (each for top in self.declared() for each in top.walk())

    def operation(self, name: OperationName) -> n.Operation:
        node = self.operations[name].node
        assert isinstance(node, n.Operation)
        return node

    def names_of(self, write: n.Operation) -> list[OperationName]:
        """Return the operations that send the write of another plan."""
        return [name for name in self.operations if is_same_write(write, self.operation(name))]

    def mix(self, workload: Item) -> list[OperationName]:
        settings = (e.words.split() for e in workload.children if isinstance(e.node, n.Setting))
        client = next((each[-1] for each in settings if each[0] == "client"), "")
        mixes = all_of(n.Mix, tuple(each.node for each in workload.children))
        return [OperationName(client, name.id) for mix in mixes for name, _ in mix.parts]

    def purpose(self, name: OperationName) -> OperationName:
        """Return the last write of a flow, whose other steps only prepare or await it."""
        operation = self.operation(name) if name in self.operations else None
        polls = tuple(each for each in walk(operation) if getattr(each, "poll", None))
        awaiting = {each.span for each in all_of(n.ClientCall, polls)}
        calls = (each for each in all_of(n.ClientCall, operation) if each.span not in awaiting)
        steps = (name._replace(name=each.operation.id) for each in calls)
        return [name, *filter(self.is_write, steps)][-1]

    def is_write(self, name: OperationName) -> bool:
        return name in self.operations and is_write(self.operation(name))

    def subject(self, item: Item) -> OperationName | None:
        """Return the operation that a line checks or sends."""
        if item.children:
            return None
        selected = map(named_by, all_of(n.OperationSelection, item.node))
        return next(iter([*selected, *map(self.purpose, calls_of(item.node))]), None)

    def reached(self, item: Item) -> tuple[n.Node, ...]:
        """Return the node of an item, and those of the declared blocks that it calls."""
        found = [item]
        for each in found:
            names = (
                e.name.id for e in all_of(n.FaultCall, each.node) if isinstance(e.name, n.Name)
            )
            found += {self.blocks[name] for name in names if name in self.blocks} - {*found}
        return tuple(each.node for each in found)

    def used_names(self) -> set[str]:
        return {name for item in self.items() for name in item.names - {item.name}}

    def exercised(self) -> set[OperationName]:
        """Return the operations that have a check or a probe."""
        lines = (line for block in self.blocks.values() for line in block.walk())
        return set(filter(None, map(self.subject, lines)))
