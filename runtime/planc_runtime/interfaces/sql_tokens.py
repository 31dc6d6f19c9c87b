"""The tokenizer of SQL, which tells code from strings, quoted names and comments.

It accepts any text. A string or a comment that is never closed ends with the text, because a long
statement may have been cut short.
"""

import re
from collections.abc import Iterator
from enum import Enum
from typing import NamedTuple

from planc_vocabulary.sql_errors import Dialect


class TokenKind(Enum):
    CODE = "code"
    NAME = "name"
    STRING = "string"
    COMMENT = "comment"


class Token(NamedTuple):
    kind: TokenKind
    text: str
    """It includes the quotes. A token of code is all that lies between two other tokens."""


_NAME = r'"(?:[^"]++|"")*+"?'
_BACKTICKED = r"`(?:[^`]++|``)*+`?"
_STRING = r"'(?:[^']++|'')*+'?"
_ESCAPED_STRING = r"'(?:[^'\\]++|\\.|'')*+'?"
_DOLLAR_STRING = r"(?<![\w$])(?P<tag>\$(?:[^\W\d]\w*+)?\$).*?(?:(?P=tag)|\Z)"
_BLOCK_COMMENT = r"/\*.*?(?:\*/|\Z)"
_KINDS = {each.value: each for each in TokenKind}
_BODY = re.compile(r"\s*+create\b.*\bbegin\s++atomic\b(?!\s*+end\b)", re.IGNORECASE | re.DOTALL)
_COMMENT_BORDER = re.compile(r"/\*|\*/")


def _lexer(name: str, string: str, comment: str) -> re.Pattern[str]:
    return re.compile(f"(?P<name>{name})|(?P<string>{string})|(?P<comment>{comment})", re.DOTALL)


_LEXERS = {
    Dialect.POSTGRES: _lexer(
        _NAME, rf"\b[eE]{_ESCAPED_STRING}|{_STRING}|{_DOLLAR_STRING}", r"--[^\r\n]*|/\*"
    ),
    # The mode decides whether "x" is a name or a string. The server executes `/*!50700 x */`.
    Dialect.MYSQL: _lexer(
        rf'{_BACKTICKED}|"(?:[^"\\]++|\\.|"")*+"?',
        _ESCAPED_STRING,
        rf"(?:--(?!\S)|#)[^\n]*|/\*M?!\d*|{_BLOCK_COMMENT}",
    ),
    Dialect.SQLITE: _lexer(
        rf"{_NAME}|{_BACKTICKED}|\[[^\]]*+\]?", _STRING, rf"--[^\n]*|{_BLOCK_COMMENT}"
    ),
    Dialect.OTHER: _lexer(
        f"{_NAME}|{_BACKTICKED}",
        f"{_STRING}|{_DOLLAR_STRING}",
        rf"--[^\n]*|/\*M?!\d*|{_BLOCK_COMMENT}",
    ),
}


def tokens(sql: str, dialect: Dialect) -> Iterator[Token]:
    """Yield the tokens of a text, which together are that text."""
    end = 0
    while found := _LEXERS[dialect].search(sql, end):
        if found.start() > end:
            yield Token(TokenKind.CODE, sql[end : found.start()])
        end = _end_of_nested_comment(sql, found.end()) if found[0] == "/*" else found.end()
        yield Token(_KINDS[found.lastgroup or ""], sql[found.start() : end])
    if end < len(sql):
        yield Token(TokenKind.CODE, sql[end:])


def statements(sql: str, dialect: Dialect) -> list[list[Token]]:
    """Split a text at its semicolons. Statements with only spaces and comments are left out."""
    found: list[list[Token]] = [[]]
    for token in tokens(sql, dialect):
        if ";" in token.text and token.kind is TokenKind.CODE:
            first, *others = (Token(token.kind, each) for each in token.text.split(";"))
            found[-1].append(first)
            found += ([each] for each in others)
        else:
            found[-1].append(token)
    found = [each for each in found if any(map(_has_content, each))]
    return _with_whole_bodies(found) if found[1:] and dialect is Dialect.POSTGRES else found


def _with_whole_bodies(parts: list[list[Token]]) -> list[list[Token]]:
    """Join the parts of each `BEGIN ATOMIC a; b; END` of a routine, and each `(a; b)` of a rule."""
    found: list[list[Token]] = []
    depth, is_in_body = 0, False
    for part in parts:
        if depth > 0 or is_in_body:
            found[-1] += (Token(TokenKind.CODE, ";"), *part)
        else:
            found.append(part)
        code = " ".join(each.text for each in part if each.kind is TokenKind.CODE)
        depth += code.count("(") - code.count(")")
        # Each statement of a body has its semicolon, so the `END` stands alone.
        is_in_body = code.strip().lower() != "end" if is_in_body else bool(_BODY.match(code))
    return found


def _has_content(token: Token) -> bool:
    return token.kind is not TokenKind.COMMENT and bool(token.text.strip())


def _end_of_nested_comment(sql: str, start: int) -> int:
    depth = 1
    for border in _COMMENT_BORDER.finditer(sql, start):
        depth += 1 if border[0] == "/*" else -1
        if not depth:
            return border.end()
    return len(sql)
