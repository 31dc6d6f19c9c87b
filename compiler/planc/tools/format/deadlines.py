"""Formatter pass that moves a deadline to its canonical side.

The grammar accepts both orders. The canonical ones are `eventually within D CONDITION` and
`wait until CONDITION within D`.
"""

from collections.abc import Sequence
from itertools import pairwise

from planc.syntax.nodes import Comment
from planc.syntax.token_recorder import Token
from planc.tools.format.spacing import OPERAND_ENDS
from planc_grammar.terminal_sets import kinds

_OPENING = frozenset({"_RECORD", "LPAR", "LSQB"})
_CLOSING = frozenset({"RBRACE", "RPAR", "RSQB"})
_IN_OPERANDS = kinds(
    "DOT LPAR LSQB PLUS MINUS STAR SLASH FLOOR MODULO POWER RANGE SPREAD UNION CARET AMPERSAND"
)
"""The tokens that can continue the grammar's rule `operand` after a value."""


def with_canonical_deadlines(tokens: Sequence[Token], comments: Sequence[Comment]) -> list[Token]:
    """Return the tokens in canonical order. A statement with a comment inside is not changed."""
    found = list(tokens)
    for index, token in enumerate(tokens[:-2]):
        is_first = tokens[index + 1].kind == "WITHIN"
        if token.kind != ("UNTIL" if is_first else "EVENTUALLY"):
            continue
        _, end = _rest_of_statement(tokens, index + 1)
        if any(token.start < each.span.start < tokens[end - 1].end for each in comments):
            continue
        found[index:end] = (_to_end if is_first else _to_front)(tokens[index:end])
    return found


def _rest_of_statement(tokens: Sequence[Token], start: int) -> tuple[list[int], int]:
    """Return the indexes of the tokens outside brackets, and the index after the statement."""
    outer: list[int] = []
    depth = 0
    for index in range(start, len(tokens)):
        kind = tokens[index].kind
        if not depth and kind in ("_NL", "RBRACE", "XFAIL"):
            return outer, index
        depth -= kind in _CLOSING
        if not depth:
            outer.append(index)
        depth += kind in _OPENING
    return outer, len(tokens)


def operand_end(tokens: Sequence[Token], start: int) -> int | None:
    """Return the index after the operand that begins at `start`, or None if nothing follows it."""
    for before, index in pairwise(_rest_of_statement(tokens, start)[0]):
        token = tokens[index]
        is_after_value = tokens[before].kind in OPERAND_ENDS and token.kind not in _CLOSING
        if is_after_value and (token.is_apart or token.kind not in _IN_OPERANDS):
            return index
    return None


def _to_end(tokens: Sequence[Token]) -> list[Token]:
    split = operand_end(tokens, 2)
    if split is None:
        return list(tokens)
    until = tokens[0]._replace(end=tokens[split - 1].end)
    return [until, *tokens[split:], *_at(tokens[1:split], tokens[-1].end)]


def _to_front(tokens: Sequence[Token]) -> list[Token]:
    outer, _ = _rest_of_statement(tokens, 1)
    split = next((index for index in outer if tokens[index].kind == "WITHIN"), None)
    if split is None:
        return list(tokens)
    within, *deadline = tokens[split:]
    if operand_end(tokens, split + 1) is not None:
        deadline = [Token("LPAR", "(", 0, 0), *deadline, Token("RPAR", ")", 0, 0)]
    condition = [tokens[1]._replace(is_apart=True), *tokens[2:split]]
    condition[-1] = condition[-1]._replace(end=tokens[-1].end)
    return [tokens[0], *_at([within, *deadline], tokens[0].end), *condition]


def _at(tokens: Sequence[Token], offset: int) -> list[Token]:
    """Place tokens at an offset. The layout finds line breaks in the text between tokens."""
    return [each._replace(start=offset, end=offset) for each in tokens]
