"""Parser for the subset of EDN, Clojure's data notation, that histories use.

Keywords and symbols become strings, vectors and lists become lists, sets become sorted lists, and
tags such as `#jepsen.history.Op` are ignored. The available libraries take a minute for a history
that this parser reads in seconds, and they reject unknown tags.
"""

import re
from collections.abc import Iterator
from typing import Any

from planc_vocabulary.decimals import parse_decimal

_TOKEN = re.compile(
    r"""(?:[\s,]+|;[^\n]*)*+
    (?: (?P<open> \#\{ | [\[({] )
      | (?P<close> [\])}] )
      | (?P<text> "(?:[^"\\]|\\.)*+" )
      | (?P<discard> \#_ )
      | (?P<tag> \#[^\s,"()\[\]{};#]+ )
      | (?P<letter> \\(?:[a-zA-Z0-9]+|.) )
      | (?P<atom> [^\s,"()\[\]{};]+ )
      | (?P<end> \Z )
      | (?P<wrong> . ) )""",
    re.VERBOSE | re.DOTALL,
)
_LITERALS: dict[str, Any] = {"nil": None, "true": True, "false": False}
_NUMBER = re.compile(r"[+-]?\d[\d_]*(?:(?P<whole>N?)|(?:\.\d*)?(?:[eE][+-]?\d+)?M?)")
_ESCAPES = {"n": "\n", "t": "\t", "r": "\r", "b": "\b", "f": "\f"}
_ESCAPE = re.compile(r"\\(u[0-9a-fA-F]{4}|.)", re.DOTALL)
_NAMED_CHARACTERS = {"newline": "\n", "space": " ", "tab": "\t", "return": "\r"}
_CLOSING = {"[": "]", "(": ")", "{": "}", "#{": "}"}


class EdnSet(list[Any]):
    """A set. Its elements are sorted, so that equal sets are equal lists."""


def forms(text: str) -> Iterator[Any]:
    """Yield the top-level elements of a document. Raises ValueError with the line number."""
    stack: list[tuple[str, list[Any]]] = []
    elements: list[Any] = []
    discard_count = 0
    """The number of following elements to discard."""
    discard_stack: list[int] = []
    position = 0
    match = _TOKEN.match
    while (token := match(text, position)) is not None:
        position, kind = token.end(), token.lastgroup
        if kind == "atom":
            element = _atom(token["atom"])
        elif kind == "open":
            stack.append((token["open"], elements))
            discard_stack.append(discard_count)
            elements, discard_count = [], 0
            continue
        elif kind == "close":
            if not stack or _CLOSING[stack[-1][0]] != token["close"]:
                raise ValueError(f"line {_line(text, position)} has an unmatched closing bracket")
            opening, outer = stack.pop()
            element, elements, discard_count = (
                _collected(opening, elements),
                outer,
                discard_stack.pop(),
            )
        elif kind == "text":
            element = _unescaped(token["text"])
        elif kind == "letter":
            name = token["letter"][1:]
            element = _NAMED_CHARACTERS.get(name, name)
        elif kind == "tag":
            continue
        elif kind == "discard":
            discard_count += 1
            continue
        elif kind == "end":
            break
        else:
            raise ValueError(f"line {_line(text, position)} is not valid EDN")
        if discard_count:
            discard_count -= 1
        elif stack:
            elements.append(element)
        else:
            yield element
    if stack:
        raise ValueError(f"it ends inside a `{stack[-1][0]}`, so it may be truncated")


def _line(text: str, position: int) -> int:
    return text.count("\n", 0, position) + 1


def _atom(token: str) -> Any:
    if token[0] == ":":
        return token[1:]
    if token in _LITERALS:
        return _LITERALS[token]
    number = _NUMBER.fullmatch(token)
    if number is None:
        return token
    if number["whole"] is not None:
        return int(token.rstrip("N"))
    return parse_decimal(token.rstrip("M"))


def _unescaped(quoted: str) -> str:
    inner = quoted[1:-1]
    return _ESCAPE.sub(_escaped, inner) if "\\" in inner else inner


def _escaped(found: re.Match[str]) -> str:
    code = found[1]
    return chr(int(code[1:], 16)) if len(code) > 1 else _ESCAPES.get(code, code)


def _collected(opening: str, elements: list[Any]) -> Any:
    if opening == "{":
        if len(elements) % 2:
            raise ValueError(f"a map has the key {elements[-1]!r} and no value for it")
        return dict(zip(map(_key, elements[::2]), elements[1::2], strict=True))
    return EdnSet(sorted(elements, key=_rank)) if opening == "#{" else elements


def _rank(element: Any) -> tuple[int, Any]:
    """Return the sort key of a set element. Numbers come first, in numeric order."""
    return (0, element) if type(element) in (int, float) else (1, text_of(element))


def text_of(element: Any) -> str:
    """Format an element as a string that does not depend on the order of map entries."""
    if isinstance(element, dict):
        entries = sorted(f"{key!r}: {text_of(value)}" for key, value in element.items())
        return f"{{{', '.join(entries)}}}"
    if isinstance(element, list):
        return f"[{', '.join(map(text_of, element))}]"
    return repr(element)


def _key(element: Any) -> Any:
    return element if element.__hash__ is not None else text_of(element)
