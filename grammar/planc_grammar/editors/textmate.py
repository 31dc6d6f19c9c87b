"""Generator of the TextMate grammar, for editors and GitHub, which highlight by pattern.

It guesses whether a word is a keyword from its role, its position in the line and the punctuation
that follows it. A wrong guess affects only the colour.
"""

import json
from collections.abc import Iterable
from typing import Any

from planc_grammar.editors.keyword_roles import inner_words, last_words, words
from planc_grammar.terminal_sets import REQUIREMENT_ID
from planc_vocabulary.measures import PERCENTILE_LOOKAHEAD

_NAMED = "service cluster client workload fault mock machine schedule"
"""Declaration keywords that are followed by the declared name."""
_IDS = "covers catches tags"
_WORD_START = r"(?<![\w.-])"
"""A keyword cannot be part of a name, a dotted path or an ID."""
_NOT_A_NAME = r"(?![\w(-])(?!\s*(?:=(?!=)|[:,).\]}]))"
"""Punctuation after a word in the middle of a line indicates a name."""


def grammar() -> dict[str, Any]:
    """Return plan.tmLanguage.json as data."""
    return {
        "$schema": "https://raw.githubusercontent.com/martinring/tmlanguage/master/tmlanguage.json",
        "name": "planc test plan",
        "scopeName": "source.plan",
        "fileTypes": ["plan"],
        "comment": "Made from grammar/planc_grammar/plan.lark: python -m planc_grammar.editors",
        "patterns": [_include("line"), _include("value")],
        "repository": {
            "line": {"patterns": list(_line())},
            "value": {"patterns": list(_value())},
            "text": {"patterns": [_text('"""', '"""'), _text('"', '"|$')]},
            "escape": {
                "name": "constant.character.escape.plan",
                "match": r"\\(?:u[0-9A-Fa-f]{4}|U[0-9A-Fa-f]{8}|x[0-9A-Fa-f]{2}|.)|\{\{|\}\}",
            },
            "interpolation": {
                "name": "meta.interpolation.plan",
                "contentName": "source.plan",
                "begin": r"\{",
                "end": r"\}",
                "beginCaptures": _captures("punctuation.section.interpolation.begin"),
                "endCaptures": _captures("punctuation.section.interpolation.end"),
                "patterns": [_include("record"), _include("value")],
            },
            "record": {
                "begin": r"\{",
                "end": r"\}",
                "patterns": [_include("record"), _include("value")],
            },
        },
    }


def tm_language() -> str:
    """Return plan.tmLanguage.json."""
    return json.dumps(grammar(), indent=2, ensure_ascii=False) + "\n"


# --- start of a line ---


def _line() -> Iterable[dict[str, Any]]:
    yield _comment()
    named = "|".join(_NAMED.split())
    yield _match(
        rf"^\s*({named})\s+([A-Za-z_]\w*)(?=\s*(?:$|[{{(#]|on\b|of\b|over\b))",
        "keyword.declaration",
        "entity.name.type",
    )
    yield _match(
        r"^\s*(let)\s+([A-Za-z_]\w*)\s*(=)",
        "keyword.declaration",
        "variable.other.definition",
        "keyword.operator.assignment",
    )
    yield {
        "begin": rf"^\s*({'|'.join(_IDS.split())})(?=\s+[\w#\"])",
        "beginCaptures": {"1": {"name": "keyword.other.setting.plan"}},
        "end": "$",
        "patterns": [_simple("constant.other.id", REQUIREMENT_ID), _include("value")],
    }
    yield {
        "begin": r"^\s*(mix|ports)(?=\s+[A-Za-z_])",
        "beginCaptures": {"1": {"name": "keyword.other.setting.plan"}},
        "end": "$",
        "patterns": [_simple("variable.other", r"(?<![\w.])[A-Za-z_]\w*"), _include("value")],
    }
    yield _match(
        r"^\s*(hook)\s+([A-Za-z_]\w*)", "keyword.other.setting", "variable.other.definition"
    )
    kinds = words()
    first = r"^\s*({})(?![\w(.-])(?!\s*[=:,)])"
    for role, scope in (
        ("declarations", "keyword.declaration"),
        ("faults", "keyword.other.fault"),
        ("statements", "keyword.control"),
        ("settings", "keyword.other.setting"),
    ):
        yield _match(first.format("|".join(kinds[role])), scope)


# --- any position ---


def _value() -> Iterable[dict[str, Any]]:
    kinds = words()
    yield _comment()
    yield _include("text")
    yield _simple("constant.numeric.percentile", r"\bp\d+(?:\.\d+)?" + PERCENTILE_LOOKAHEAD)
    yield _match(
        r"(?<![\w.])(\d[\d_]*(?:\.\d+)?)([A-Za-zµμ][A-Za-z0-9µμ]*(?:/[a-z]+)?|/[a-z]+\b|%)",
        "constant.numeric",
        "keyword.other.unit",
    )
    yield _simple("constant.numeric", r"(?<![\w.])\d[\d_]*(?:\.\d+)?")
    yield _match(
        r"\b(for)\s+([A-Za-z_]\w*)\s+(in)\b",
        "keyword.control",
        "variable.other.definition",
        "keyword.operator.word",
    )
    yield _match(
        r"\b(over)\s+([A-Za-z_]\w*)(?=\s+(?:on\b|[{\"]))", "keyword.other", "variable.other"
    )
    yield _match(
        r"\b(on)\s+(?!links\b|port\b)([A-Za-z_]\w*)(?![\w(])", "keyword.other", "variable.other"
    )
    yield _simple("constant.language", _keyword_pattern(kinds["constants"]))
    yield _simple("keyword.operator.word", r"\b(?:starts|ends)[ \t]+with\b")
    yield _simple("keyword.operator.word", _keyword_pattern(kinds["operators"]))
    yield _simple("support.constant.method", r"\b(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)\b")
    yield _simple("support.constant.signal", r"\bSIG[A-Z]+\d*\b")
    yield _simple("keyword.other.fault", _mid_line_pattern(kinds["faults"]))
    yield _simple("keyword.control", _mid_line_pattern(kinds["statements"]))
    inner = inner_words() | set(kinds["connectives"])
    inner -= {*kinds[role] for role in ("faults", "statements", "operators")}
    yield _simple("keyword.other", _mid_line_pattern(sorted(inner), compared=True))
    yield _simple("entity.name.function", r"[A-Za-z_]\w*(?=\()")
    yield _simple("variable.other.property", r"(?<=\.)[A-Za-z_]\w*")
    yield _simple("variable.other", r"[A-Za-z_]\w*")
    yield _simple("keyword.operator.comparison", r"==|!=|<=|>=|<|>")
    yield _simple("keyword.operator", r"->|\.\.|\+/-|[-+*/%=|^&]")
    yield _simple("punctuation.separator", r"[,;:.]")


def _keyword_pattern(keywords: Iterable[str]) -> str:
    return rf"{_WORD_START}(?:{'|'.join(keywords)})(?![\w-])"


def _mid_line_pattern(keywords: Iterable[str], *, compared: bool = False) -> str:
    """Match keywords in the middle of a line. Few keywords can end a line, but names often do.

    With `compared`, a comparison can follow, as in `error rate == 0%`. Otherwise it indicates a
    name.
    """
    last = [word for word in keywords if word in last_words()]
    others = [word for word in keywords if word not in last_words()]
    alternatives = [rf"(?:{'|'.join(others)})(?!\s*(?:#|$))"]
    alternatives += [f"(?:{'|'.join(last)})"] if last else []
    is_name = "" if compared else r"(?!\s*[=!<>])"
    return rf"{_WORD_START}(?:{'|'.join(alternatives)}){_NOT_A_NAME}{is_name}"


def _comment() -> dict[str, Any]:
    return _simple("comment.line.number-sign", "#.*$")


def _text(begin: str, end: str) -> dict[str, Any]:
    kind = "triple" if begin == end else "double"
    return {
        "name": f"string.quoted.{kind}.plan",
        "begin": begin,
        "end": end,
        "patterns": [_include("escape"), _include("interpolation")],
    }


def _include(name: str) -> dict[str, Any]:
    return {"include": f"#{name}"}


def _simple(scope: str, pattern: str) -> dict[str, Any]:
    return {"name": f"{scope}.plan", "match": pattern}


def _match(pattern: str, *scopes: str) -> dict[str, Any]:
    captures = {str(number): {"name": f"{scope}.plan"} for number, scope in enumerate(scopes, 1)}
    return {"match": pattern, "captures": captures}


def _captures(scope: str) -> dict[str, Any]:
    return {"0": {"name": f"{scope}.plan"}}
