"""Helpers for the unused-name rules: the names that a tree uses, and spans for deleting code."""

from collections.abc import Iterable, Iterator

from planc.lint.rule_inputs import File
from planc.source import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import walk

_BINDERS = (n.Let, n.Assign, n.For, n.ForEach, n.Loop, n.Cluster)


def used_names(nodes: Iterable[n.Node]) -> set[str]:
    """Return the names that these subtrees read, which excludes declarations and `set`.

    A dotted name also counts as a use of its first part.
    """
    found: set[str] = set()
    for node in nodes:
        declared: set[int] = set()
        for part in walk(node):
            if isinstance(part, _BINDERS):
                declared.update(map(id, walk(part.name)))
            elif isinstance(part, n.FaultDeclaration):
                declared.update(map(id, (part.name, *part.parameters)))
            elif isinstance(part, n.Cases):
                declared.update(map(id, part.columns))
            elif isinstance(part, n.HttpCall):
                # A method may be a column's name.
                found.add(part.method)
            elif isinstance(part, n.Measure) and part.of is not None:
                # So may an operation.
                found.add(part.of)
        found.update(_names(node, declared))
    return found


def _names(node: n.Node, declared: set[int]) -> Iterator[str]:
    for part in walk(node):
        if isinstance(part, n.Name) and id(part) not in declared:
            yield part.id
            yield part.id.partition(".")[0]


def deletion_span(file: File, span: Span, *, comments: bool = False) -> Span:
    """Return the span that deletes a node: its whole lines, and a redundant blank line.

    With `comments`, the span includes the comment lines directly above the node.
    """
    lines = file.whole_lines(span, comments=comments)
    before = file.source.line(lines.line - 1).strip() if lines.line > 1 else ""
    end = lines.end
    text = file.source.text
    if not before and text[end : end + 1] == "\n":
        end += 1
    return file.source.span(lines.start, end)
