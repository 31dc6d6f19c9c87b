"""The text of a plan as a tree of lines and blocks, which prints back unchanged."""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import Enum
from functools import cached_property

from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.traversal import walk

_DECLARATIONS = n.Client | n.Workload | n.Scenario | n.FaultDeclaration
_BLOCKS = _DECLARATIONS | n.Together | n.ExploreTogether | n.Run | n.For | n.At
_COMMENT = re.compile(r"([ \t]*#.*)?")


class NotMerged(Exception):
    """Its text says why the plans cannot be merged, as a clause that follows "because"."""


class Author(Enum):
    INIT = "init"
    USER = "user"


@dataclass(eq=False)
class Item:
    node: n.Node
    lead: str = ""
    """The space before it."""
    head: str = ""
    """Its text, which for a block ends with the opening brace."""
    mark: str = ""
    """The `xfail` and the comment after the head. They outlast its replacement."""
    children: list[Item] = field(default_factory=list)
    tail: str = ""
    author: Author = Author.INIT

    @property
    def words(self) -> str:
        """Its head, regardless of the alignment."""
        return " ".join(self.head.split())

    @property
    def name(self) -> str:
        name = getattr(self.node, "name", None)
        return name.id if isinstance(name, n.Name) else ""

    @property
    def place(self) -> str:
        return f"{self.node.span.path}:{self.node.span.line}"

    @cached_property
    def names(self) -> set[str]:
        """Those that its head declares or uses, as it was read."""
        end = self.children[0].node.span.start if self.children else self.node.span.end
        return {name.id for name in all_of(n.Name, self.node) if name.span.start < end}

    @cached_property
    def is_check(self) -> bool:
        return not self.children and bool(all_of(n.OperationSelection, self.node))

    @property
    def is_unedited(self) -> bool:
        return all(each.author is Author.INIT and not each.mark for each in self.walk())

    def walk(self) -> Iterator[Item]:
        yield self
        for each in self.children:
            yield from each.walk()

    def set_children(self, lines: list[Item]) -> None:
        """A line may have shared its row with a brace, which a further line cannot do."""
        lines = [line for line in lines if line.children or not isinstance(line.node, n.Together)]
        if lines != self.children:
            for item in lines[0 if self.head else 1 :]:
                line = item if item.head else item.children[0]
                line.lead = line.lead if re.search("[\n;]", line.lead) else "\n  "
            if self.head and "\n" not in self.tail:
                self.tail = f"\n{self.tail.strip()}"
        self.children = lines

    def __str__(self) -> str:
        body = "".join(map(str, self.children))
        if isinstance(self.node, n.Together) and not self.head and self.children[1:]:
            return f"\n  together {{{body}\n  }}"
        return self.lead + self.head + self.mark + body + self.tail


def all_of[T](kind: type[T], root: object) -> list[T]:
    """Return the nodes of a kind in a node or in a tuple of nodes, in the order of the text."""
    return [e for e in sorted(walk(root), key=lambda e: e.span.start) if isinstance(e, kind)]


def with_edits(text: str, edits: Iterable[tuple[n.Node, str]]) -> str:
    """Replace some nodes in their text. An edit inside another one has no effect."""
    pieces, at = [], 0
    for node, replacement in sorted(edits, key=lambda each: each[0].span.start):
        if at <= node.span.start:
            pieces += [text[at : node.span.start], replacement]
            at = node.span.end
    return "".join(pieces) + text[at:]


def awaits_ready(root: n.Node) -> bool:
    functions = (each.function for each in all_of(n.Call, root))
    return any(isinstance(each, n.Name) and each.id == "ready" for each in functions)


def file_item(path: str, text: str) -> Item:
    """Raises NotMerged for a text with syntax errors."""
    text = text.removeprefix("\ufeff").replace("\r\n", "\n")
    tree, errors = parse(from_text(text, path))
    if errors:
        raise NotMerged(f"{path}:{errors[0].span.line} has an error: {errors[0].message}")
    root = Item(tree)
    nodes: list[n.Node] = [*filter(None, [tree.header]), *tree.declarations]
    _Reader(text, tree.comments).fill(root, nodes, 0, len(text))
    return root


@dataclass(frozen=True)
class _Reader:
    text: str
    comments: Sequence[n.Comment]

    def fill(self, parent: Item, nodes: Sequence[n.Node], at: int, end: int) -> None:
        for node in sorted([*nodes, *self.comments], key=lambda each: each.span.start):
            if at <= node.span.start < end:
                item = self._item(node, at)
                at += len(str(item))
                # Further checks must run beside a single one, and not after it.
                is_check = (isinstance(node, n.Eventually) and awaits_ready(node)) or (
                    isinstance(node, n.Expect) and all_of(n.OperationSelection, node)
                )
                if is_check and isinstance(parent.node, n.FaultDeclaration):
                    item = Item(n.Together(node.span, (node,)), children=[item])  # type: ignore[arg-type]
                parent.children.append(item)
        parent.tail = self.text[at:end]

    def _item(self, node: n.Node, at: int) -> Item:
        text, start, end = self.text, node.span.start, node.span.end
        has_braces = not isinstance(node, n.At) or node.braces
        body = node.body if isinstance(node, _BLOCKS) and has_braces else ()
        head_end = end
        if body:
            first = min(e.span.start for e in (*body, *self.comments) if e.span.start > start)
            head_end = end = text.rfind("{", start, first) + 1 or body[0].span.start
        elif xfail := getattr(node, "xfail", None):
            head_end = len(text[: xfail.span.start].rstrip())
        end = _COMMENT.match(text, end).end()  # type: ignore[union-attr]
        item = Item(node, text[at:start], text[start:head_end], text[head_end:end])
        if body:
            self.fill(item, body, end, node.span.end)
        return item
