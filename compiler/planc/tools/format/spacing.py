"""Formatter rules for the spaces between the tokens of a line."""

from collections.abc import Sequence
from itertools import pairwise

from planc.syntax.token_recorder import Token
from planc_grammar.terminal_sets import SOFT_NAMES, kinds

OPERAND_ENDS = SOFT_NAMES | kinds(
    "NAME NUMBER QUANTITY TEXT RPAR RSQB RBRACE TRUE FALSE NONE OTHERS DASHED REQUIREMENT"
)
"""Tokens that can end an operand. A minus after one of them is binary."""
_CALLEES = SOFT_NAMES | kinds("NAME RPAR RSQB TEXT ANY ALL")
_OPENING = kinds("LPAR LSQB LBRACE _RECORD")
_CLOSING = kinds("RPAR RSQB RBRACE")
_BEFORE_ITEM = kinds("LPAR LSQB _RECORD COMMA")
_AFTER_COUNT = kinds("OF PLUS MINUS STAR SLASH FLOOR MODULO")
_NO_SPACE_BEFORE = frozenset({"COMMA", "SEMICOLON", "COLON", "RPAR", "RSQB", "DOT", "RANGE"})
_NO_SPACE_AFTER = frozenset({"LPAR", "LSQB", "DOT", "RANGE"})


def join_tokens(tokens: Sequence[Token]) -> str:
    """Join the tokens of one line with standard spacing."""
    parts: list[str] = []
    for index, token in enumerate(tokens):
        if index and _needs_space(tokens, index):
            parts.append(" ")
        parts.append(" ".join(token.text.split()) if token.kind == "AFFIX" else token.text)
    return "".join(parts)


def _needs_space(tokens: Sequence[Token], index: int) -> bool:
    before, token = tokens[index - 1], tokens[index]
    # With a bracket attached, these two words are names.
    if token.is_apart or (before.kind in ("EXEC", "REACHED") and token.kind in ("LPAR", "LSQB")):
        return True
    if before.kind == "MINUS" and _is_unary(tokens, index - 1):
        return token.kind == "MINUS"
    if before.kind == "POWER" and (index == 1 or tokens[index - 2].kind in ("_RECORD", "COMMA")):
        return False
    if before.kind == "STAR" and (index == 1 or tokens[index - 2].kind in _BEFORE_ITEM):
        return False
    if before.kind == "COLON" and _innermost_bracket(tokens, index) == "LSQB":
        return False
    if token.kind in _NO_SPACE_BEFORE or before.kind in _NO_SPACE_AFTER:
        return False
    if _in_grpc_method(tokens, index - 1):
        return "SLASH" not in (before.kind, token.kind)
    if token.kind == "LPAR":
        return before.kind not in _CALLEES or _opens_count(tokens, index)
    if token.kind == "LSQB":
        return before.kind not in ("NAME", "RPAR", "RSQB", "TEXT", "RBRACE")
    return not (token.kind == "RBRACE" and before.kind in ("LBRACE", "_RECORD"))


def _opens_count(tokens: Sequence[Token], index: int) -> bool:
    """Return whether a parenthesis is that of `any (n + 1) of`, and no call of `any`."""
    if tokens[index - 1].kind != "ANY":
        return False
    depth = 0
    for token, following in pairwise(tokens[index:]):
        depth += (token.kind in _OPENING) - (token.kind in _CLOSING)
        if not depth:
            return following.kind in _AFTER_COUNT
    return False


def _innermost_bracket(tokens: Sequence[Token], index: int) -> str:
    """Return the kind of the last bracket of the line that is open at a token, or ""."""
    depth = 0
    for token in reversed(tokens[:index]):
        depth += (token.kind in _CLOSING) - (token.kind in _OPENING)
        if depth < 0:
            return token.kind
    return ""


def _in_grpc_method(tokens: Sequence[Token], index: int) -> bool:
    """Return whether a token belongs to the name in `grpc package.Service/Method`."""
    index -= tokens[index].kind == "SLASH"
    while index > 1 and tokens[index].kind == "NAME" and tokens[index - 1].kind in ("DOT", "SLASH"):
        index -= 2
    return index > 0 and tokens[index].kind == "NAME" and tokens[index - 1].kind == "GRPC"


def _is_unary(tokens: Sequence[Token], index: int) -> bool:
    return index == 0 or tokens[index].is_apart or tokens[index - 1].kind not in OPERAND_ENDS
