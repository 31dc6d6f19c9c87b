"""Formatter pass that writes the standard form of a line that the grammar also accepts otherwise.

Both forms have the same syntax tree, and differ only in the positions of its nodes.

    call kv.read("a") fails              expect call kv.read("a") fails
    availability >= 50% during faults    availability during faults >= 50%
    call kv.read(k), in a flow of kv     call read(k)
    ready GET "/health"                  ready GET "/health" within 10s
"""

from bisect import bisect_left
from collections.abc import Sequence

from planc.syntax import nodes as n
from planc.syntax.token_recorder import Token
from planc.syntax.traversal import walk


def with_standard_forms(
    tokens: Sequence[Token], items: tuple[n.Node, ...], comments: Sequence[n.Comment]
) -> list[Token]:
    """Return the tokens of the standard forms. `items` is the syntax tree of the tokens."""
    edits = _TokenEdits(tokens)
    for item in items:
        for node in walk(item):
            match node:
                case n.Expect():
                    _add_expect(edits, node)
                # Behind an expression, the window would cover only its last measure.
                case n.ExpectMeasure(measure=n.Measure(), window=n.Window() as window):
                    if not any(node.span.start < e.span.start < node.span.end for e in comments):
                        _move_window(edits, node, window)
                case n.ClientCall(client=client) if isinstance(item, n.Client):
                    if client == item.name and _is_in_flow(node, item):
                        edits.take(client.span.start, node.operation.span.start)
                case n.Ready(within=n.Quantity() as limit) if limit.span.start == limit.span.end:
                    amount = _token("QUANTITY", f"{limit.value}{limit.unit}")
                    edits.insert(node.span.end, _token("WITHIN", "within"), amount)
    return edits.result()


class _TokenEdits:
    """Removals and insertions, each at the position of an original token."""

    def __init__(self, tokens: Sequence[Token]) -> None:
        self.tokens = list(tokens)
        self._starts = [each.start for each in tokens]
        self._removed: set[int] = set()
        self._inserted: dict[int, list[Token]] = {}

    def index(self, offset: int) -> int:
        """Return the index of the first token that starts at or after an offset."""
        return bisect_left(self._starts, offset)

    def take(self, start: int, end: int) -> Sequence[Token]:
        """Remove the tokens between two offsets, and return them."""
        first, last = self.index(start), self.index(end)
        self._removed.update(range(first, last))
        return self.tokens[first:last]

    def insert(self, offset: int, *tokens: Token) -> None:
        """The layout finds line breaks in the text between tokens, so these get no width."""
        placed = (each._replace(start=offset, end=offset) for each in tokens)
        self._inserted.setdefault(self.index(offset), []).extend(placed)

    def result(self) -> list[Token]:
        found: list[Token] = []
        for index, token in enumerate(self.tokens):
            found += self._inserted.get(index, ())
            if index not in self._removed:
                found.append(token)
        return [*found, *self._inserted.get(len(self.tokens), ())]


def _is_in_flow(call: n.ClientCall, client: n.Client) -> bool:
    flows = (each.span for each in walk(client) if isinstance(each, n.Flow))
    return any(each.start <= call.span.start < each.end for each in flows)


def _token(kind: str, text: str) -> Token:
    return Token(kind, text, 0, 0)


def _add_expect(edits: _TokenEdits, node: n.Node) -> None:
    if edits.tokens[edits.index(node.span.start)].text not in ("expect", "invariant"):
        edits.insert(node.span.start, _token("EXPECT", "expect"))


def _move_window(edits: _TokenEdits, node: n.ExpectMeasure, window: n.Window) -> None:
    if window.span.end == node.span.end:
        edits.insert(node.measure.span.end, *edits.take(window.span.start, window.span.end))
