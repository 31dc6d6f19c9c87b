"""Helpers that describe the expected tokens and the valid keywords in syntax error messages."""

from collections.abc import Iterable
from functools import cache

from planc.syntax.lalr import expected_after
from planc.syntax.lexer import LITERALS
from planc_grammar.terminal_sets import SOFT_NAMES, kinds
from planc_vocabulary.phrases import join_words

_VALUE = frozenset({"NUMBER", "QUANTITY", "TEXT", "LPAR", "LSQB", "TRUE"})
_STATEMENT = frozenset({"EXPECT", "CRASH", "RUN"})
_OPERATORS = kinds(
    "FLOOR MODULO POWER AFFIX IF UNION CARET AMPERSAND "
    "PLUS MINUS STAR SLASH COMPARE AND OR IN CONTAINS MATCHES DOT LPAR LSQB RANGE SPREAD COMMA NOT "
    "RBRACE BROKEN _NL"
)
_NAMES = {
    "TEXT": "a quoted string",
    "NAME": "a name",
    "DASHED": "a name",
    "REQUIREMENT": "an ID such as `PROJ-123`",
    "NUMBER": "a number",
    "QUANTITY": "a quantity such as `5s`",
    "PERCENTILE": "a percentile",
    "COMPARE": "a comparison",
    "_ROW": "a table row",
    "_RECORD": "a record",
}
_LITERAL_TEXT = {kind: word for word, kind in LITERALS.items()}

_MAX_LISTED = 3

_BLOCK_OPENERS: dict[str, str] = {
    "": "",
    "plan": "PLAN TEXT LBRACE",
    "service": "SERVICE NAME LBRACE",
    "extend": "EXTEND NAME LBRACE",
    "cluster": "CLUSTER NAME LBRACE",
    "client": "CLIENT NAME OVER NAME LBRACE",
    "workload": "WORKLOAD NAME ON NAME LBRACE",
    "mock": "MOCK NAME LBRACE",
    "machine": "MACHINE NAME OF NAME LBRACE",
    "scenario": "SCENARIO TEXT LBRACE",
    "fault": "FAULT NAME LBRACE",
    "pick": "FAULT NAME LBRACE PICK ONE LBRACE",
}
"""The terminals that open each kind of block. `fault` represents all statement blocks."""
DIALOGUE = "dialogue"
"""The kind of a block that has no keyword of its own, and that messages therefore never suggest."""
_DIALOGUE_OPENER = "CLIENT NAME OVER NAME LBRACE NAME LPAR RPAR NAME TEXT FLOW LBRACE"
FLOW = "flow"
_FLOW_OPENER = "CLIENT NAME OVER NAME LBRACE NAME LPAR RPAR FLOW LBRACE"


@cache
def line_keywords(place: str) -> frozenset[str]:
    """Return the keywords that can start a line in a kind of block. "" is the top level."""
    found = expected_after(head_of(place))
    return frozenset(
        _LITERAL_TEXT[kind] for kind in found if _LITERAL_TEXT.get(kind, "-")[0].isalpha()
    )


def head_of(place: str) -> list[str]:
    """Return the terminals that open a kind of block."""
    if place == DIALOGUE:
        return _DIALOGUE_OPENER.split()
    if place == FLOW:
        return _FLOW_OPENER.split()
    return _BLOCK_OPENERS.get(place, _BLOCK_OPENERS["fault"]).split()


def blocks_allowing(word: str) -> list[str]:
    """Return the kinds of block in which a line can start with `word`."""
    return [place for place in _BLOCK_OPENERS if word in line_keywords(place)]


def keywords(terminals: Iterable[str]) -> list[str]:
    """Return the text of the keywords among `terminals`."""
    return sorted(
        word for kind in terminals if (word := _LITERAL_TEXT.get(kind, "")) and word[0].isalpha()
    )


def describe(terminals: frozenset[str]) -> str:
    """Describe expected terminals, as in "a value", "`by`" or "`to` or `over`".

    Return "" if there are too many to list. An example is more helpful in that case.
    """
    if terminals >= _STATEMENT:
        return "a statement"
    if "PLAN" in terminals:
        return "a declaration"
    parts = []
    remaining = set(terminals)
    if terminals >= _VALUE:
        parts.append("a value")
        remaining -= _VALUE | {
            "NAME",
            "_RECORD",
            "FALSE",
            "NONE",
            "OTHERS",
            "IF",
            "ANY",
            "EACH",
            "ALL",
        }
        remaining -= {"ZONE"} | SOFT_NAMES
    if len(remaining - _OPERATORS) or not parts:
        significant = remaining - _OPERATORS or remaining - {"BROKEN", "_NL"} or remaining
        parts += [
            _NAMES.get(kind) or f"`{_LITERAL_TEXT.get(kind, kind)}`" for kind in sorted(significant)
        ]
    if "_NL" in terminals and len(parts) < 6 and not terminals >= _VALUE:
        parts.append("the end of the line")
    if not parts:
        return "the end of the expression"
    if len(parts) > _MAX_LISTED:
        return ""
    return join_words(parts, "or")
