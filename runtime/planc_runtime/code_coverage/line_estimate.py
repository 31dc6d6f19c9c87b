"""Estimate of the executable lines of a C, C++, Rust, Java or Kotlin file that is in no program.

Only a compiler could count them exactly, and such a file may never have been compiled. The estimate
is the lines with code inside function bodies, so a file of declarations has none.
"""

from collections.abc import Iterator, Sequence

from pygments.lexers import get_lexer_for_filename
from pygments.token import Comment, Keyword, Literal, Name, is_token_subtype

_TYPES = frozenset({"class", "interface", "enum", "record", "object", "impl", "trait", "namespace"})


def estimate_lines(path: str, source: bytes) -> set[int]:
    lines: set[int] = set()
    header: list[str] = []
    depth = 0
    """The number of open braces inside a function or a test module."""
    counts = False
    for line, text, is_word in _tokens(path, source):
        if depth:
            depth += (text == "{") - (text == "}")
            if is_word and counts:
                lines.add(line)
        elif text in ("{", "}", ";"):
            is_test = "#test" in header
            if text == "{" and (is_test or _is_function(header)):
                depth, counts = 1, not is_test
            header = []
        else:
            header.append(text)
    return lines


def _is_function(header: Sequence[str]) -> bool:
    if "fn" in header or "fun" in header:
        return True
    # The parameters of a C++ template may be declared with `class`.
    declared = header[header.index(">") :] if "template" in header and ">" in header else header
    return ")" in declared and _TYPES.isdisjoint(declared)


def _tokens(path: str, source: bytes) -> Iterator[tuple[int, str, bool]]:
    """Yield words and single punctuation marks with their lines. Strings are one empty word."""
    text = source.decode("utf-8-sig", "replace").replace("\r\n", "\n")
    lexer = get_lexer_for_filename(f"{path}pp" if path.endswith(".h") else path, stripnl=False)
    line = 1
    for kind, value in lexer.get_tokens(text):
        if is_token_subtype(kind, Comment):
            # Pygments treats Rust's attributes as comments.
            if path.endswith(".rs") and kind is Comment.Preproc and "cfg(test)" in value:
                yield line, "#test", False
        elif is_token_subtype(kind, Literal):
            yield line, "", True
        elif is_token_subtype(kind, Name) or is_token_subtype(kind, Keyword):
            yield line, value, True
        else:
            yield from ((line, mark, False) for mark in value if not mark.isspace())
        line += value.count("\n")
