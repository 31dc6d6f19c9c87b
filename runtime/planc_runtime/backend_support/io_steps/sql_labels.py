"""Labels of SQL statements, which consist of the verb and the first table: `INSERT orders`."""

import re
from collections.abc import Sequence

from planc_runtime.backend_support.io_steps.attempt import MAX_NAME
from planc_runtime.interfaces.sql_tokens import Token, TokenKind, statements
from planc_vocabulary.sql_errors import Dialect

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


def labels(sql: str, dialect: Dialect) -> list[str]:
    return [label for each in statements(sql, dialect) if (label := label_of(each))]


def label_of(statement: Sequence[Token]) -> str | None:
    code = "".join(map(_placeholder, statement))
    label = _label(_FROM_OF_EXPRESSION.sub(" ", code))
    return label and label[:MAX_NAME]


def _placeholder(token: Token) -> str:
    if token.kind is TokenKind.CODE:
        return token.text
    word = _WORD.search(token.text) if token.kind is TokenKind.NAME else None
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
