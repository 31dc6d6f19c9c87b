"""Labels of SQL statements, which consist of the verb and the first table: `INSERT orders`."""

from __future__ import annotations

import re

from planc_runtime.backend_support.io_steps.attempt import MAX_NAME

_BLOCK_COMMENT = r"/\*.*?(?:\*/|\Z)"
_ESCAPED_STRING = r"'(?:[^'\\]++|\\.|'')*+'?"
POSTGRES = re.compile(
    rf"""(?P<name>"[^"]*+") | --[^\n]* | {_BLOCK_COMMENT} | \b[eE]{_ESCAPED_STRING} | '[^']*'?
    | (?<![\w$])(?P<tag>\$(?:[^\W\d]\w*+)?\$).*?(?:(?P=tag)|\Z)""",
    re.DOTALL | re.VERBOSE,
)
"""A dialect is the pattern of its quoted names, comments and strings."""
MYSQL = re.compile(
    rf"""(?P<name>`[^`]*+`|"(?:[^"\\]++|\\.)*+"?) | (?:--(?!\S)|\#)[^\n]* | {_BLOCK_COMMENT}
    | {_ESCAPED_STRING}""",
    re.DOTALL | re.VERBOSE,
)
_VERB = re.compile(r"[A-Za-z]+")
_WORD = re.compile(r"\w+")
_TABLE = re.compile(
    r'\b(?:into|from|update)\s+(?:(?:only|low_priority|ignore)\s+)*(?:"?\w+"?\.)*"?(\w+)', re.I
)
_FROM_OF_EXPRESSION = re.compile(
    r"\b(?:(?:extract|substring|trim|overlay)\s*\([^()]*?|distinct\s+)\bfrom\b", re.I
)
_WRITE = r"\s*+(?=(?:insert|update|delete|merge)\s++[^(])"
_MAIN_WRITE, _INNER_WRITE = re.compile(rf"\){_WRITE}", re.I), re.compile(rf"\({_WRITE}", re.I)
_WORD_AFTER_KEYWORD = re.compile(r'\b(?:into|from|update)\s+(?:"?\w+"?\.)?"?(\w+)', re.I)


class Label(str):
    """The label of a statement, with the one by which plans of 0.5.0 name it: `WITH orders`."""

    former: str


def labels(sql: str, dialect: re.Pattern[str]) -> list[str]:
    found: list[str] = []
    for statement in dialect.sub(_placeholder, sql).split(";"):
        text = _label(_FROM_OF_EXPRESSION.sub(" ", statement))
        if text and (verb := _VERB.search(statement)):
            label, word = Label(text[:MAX_NAME]), _WORD_AFTER_KEYWORD.search(statement)
            label.former = (verb[0].upper() + (f" {word[1]}" if word else ""))[:MAX_NAME]
            found.append(label)
    return found


def _placeholder(quoted: re.Match[str]) -> str:
    word = _WORD.search(quoted["name"] or "")
    return f'"{word[0]}"' if word else " "


def _label(statement: str) -> str | None:
    if (first := _VERB.search(statement)) is None:
        return None
    if (verb := first[0].upper()) == "WITH":
        if write := _MAIN_WRITE.search(statement) or _INNER_WRITE.search(statement):
            return _label(statement[write.end() :])
        verb = "SELECT"
    table = _TABLE.search(statement)
    return f"{verb} {table[1]}" if table else verb
