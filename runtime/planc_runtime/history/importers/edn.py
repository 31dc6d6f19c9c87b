"""Parser for the subset of EDN, Clojure's data notation, that histories use.

Keywords and symbols become strings, vectors and lists become lists, sets become sorted lists, and
tags such as `#jepsen.history.Op` are ignored. The available libraries take a minute for a history
that this parser reads in seconds, and they reject unknown tags.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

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
_WORDS: dict[str, Any] = {"nil": None, "true": True, "false": False}
_NUMBER = re.compile(r"[+-]?\d[\d_]*(?:(?P<whole>N?)|(?:\.\d*)?(?:[eE][+-]?\d+)?M?)")
_ESCAPES = {"n": "\n", "t": "\t", "r": "\r", "b": "\b", "f": "\f"}
_ESCAPE = re.compile(r"\\(u[0-9a-fA-F]{4}|.)", re.DOTALL)
_LETTERS = {"newline": "\n", "space": " ", "tab": "\t", "return": "\r"}
_CLOSING = {"[": "]", "(": ")", "{": "}", "#{": "}"}


class EdnSet(list[Any]):
    """A set. Its elements are sorted, so that equal sets are equal lists."""


def forms(text: str) -> Iterator[Any]:
    """Yield the top-level elements of a document. Raises ValueError with the line number."""
    around: list[tuple[str, list[Any]]] = []
    within: list[Any] = []
    dropping = 0
    """The number of following elements to discard."""
    drops: list[int] = []
    position = 0
    match = _TOKEN.match
    while (token := match(text, position)) is not None:
        position, kind = token.end(), token.lastgroup
        if kind == "atom":
            element = _atom(token["atom"])
        elif kind == "open":
            around.append((token["open"], within))
            drops.append(dropping)
            within, dropping = [], 0
            continue
        elif kind == "close":
            if not around or _CLOSING[around[-1][0]] != token["close"]:
                raise ValueError(f"line {_line(text, position)} has an unmatched closing bracket")
            opening, outer = around.pop()
            element, within, dropping = _collected(opening, within), outer, drops.pop()
        elif kind == "text":
            element = _unescaped(token["text"])
        elif kind == "letter":
            name = token["letter"][1:]
            element = _LETTERS.get(name, name)
        elif kind == "tag":
            continue
        elif kind == "discard":
            dropping += 1
            continue
        elif kind == "end":
            break
        else:
            raise ValueError(f"line {_line(text, position)} is not valid EDN")
        if dropping:
            dropping -= 1
        elif around:
            within.append(element)
        else:
            yield element
    if around:
        raise ValueError(f"it ends inside a `{around[-1][0]}`, so it may be truncated")


def _line(text: str, position: int) -> int:
    return text.count("\n", 0, position) + 1


def _atom(word: str) -> Any:
    if word[0] == ":":
        return word[1:]
    if word in _WORDS:
        return _WORDS[word]
    number = _NUMBER.fullmatch(word)
    if number is None:
        return word
    if number["whole"] is not None:
        return int(word.rstrip("N"))
    return float(word.rstrip("M"))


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
