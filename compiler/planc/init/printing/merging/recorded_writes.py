"""The writes of a plan as a new recording has them, perhaps with another route, name or text."""

import itertools
from collections.abc import Iterator, Mapping, Sequence

from planc.init.printing.merging.operation_shapes import HOLE, numbered_fields, shape
from planc.init.printing.merging.plan_index import OperationName, PlanIndex
from planc.init.printing.merging.plan_items import Author, NotMerged, all_of, with_edits
from planc.syntax import nodes as n
from planc.syntax.printer import printed
from planc.syntax.printer.generated_nodes import text as text_node
from planc.syntax.printer.generated_nodes import verbatim

_Successors = Mapping[OperationName, OperationName]


def successors_of(writes: Sequence[OperationName], old: PlanIndex, new: PlanIndex) -> _Successors:
    """Return the name in the new plan of each write that it has."""
    found = {}
    for write in writes:
        if names := new.names_of(old.operation(write)):
            found[write] = write if write in names else names[0]
    # A name that no other write has taken now has another route, or other fields.
    moved = (name for name in writes if new.is_write(name) and name not in found.values())
    return {name: name for name in moved} | found


def with_spelled_texts(new: PlanIndex, old: PlanIndex, successors: _Successors) -> PlanIndex:
    """Give a new load the made-up texts that edited lines spell out. Raises NotMerged.

    A check that looks for a text which is no longer sent would fail, or pass without a reason.
    """
    edited = tuple(line.node for line in old.items() if not (line.children or line.is_unedited))
    spelled = [shape(text) for text in all_of(n.Text, edited)]
    shapes = {}
    for write, successor in successors.items():
        own = numbered_fields(old.operation(write))
        learned = numbered_fields(new.operation(successor))
        renamed = [text for key, text in learned.items() if key not in own]
        learned |= zip([key for key in own if key not in learned], renamed, strict=False)
        for key, text in own.items():
            other = learned.get(key, "")
            if text == other or not any(text in spelling for spelling in spelled):
                continue
            if other.strip(HOLE) and other.count(HOLE) == text.count(HOLE):
                shapes[other] = text
            elif text.strip(HOLE) and old.operations[write].author is Author.INIT:
                raise NotMerged(f"your edits look for a text that {write} no longer sends")
    texts = {}
    for path, file in new.files.items():
        texts[path] = with_edits(str(file), _rewordings(str(file), file.node, shapes))
    return PlanIndex(texts)


def _rewordings(
    source: str, root: n.Node, shapes: Mapping[str, str]
) -> Iterator[tuple[n.Node, str]]:
    for text in all_of(n.Text, root):
        if before := max((known for known in shapes if known in shape(text)), key=len, default=""):
            spans = (part.span for part in text.parts if not isinstance(part, str))
            holes = [verbatim(source[span.start : span.end]) for span in spans]
            literals = shape(text).replace(before, shapes[before]).split(HOLE)
            parts = itertools.zip_longest(literals, holes, fillvalue="")
            yield text, printed(text_node(*itertools.chain(*parts)))
