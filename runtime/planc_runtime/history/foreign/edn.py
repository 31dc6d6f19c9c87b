"""EDN, the notation that Clojure programs write their data in, as far as histories go.

Keywords and symbols become texts, vectors and lists become lists, sets become sorted lists, and a
tagged element (`#jepsen.history.Op{...}`) is the element. The libraries there are take a minute for
a history that is read here in seconds, and refuse tags that they do not know.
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
    """Yield the elements of a text, one after the other; raises ValueError with the line."""
    around: list[tuple[str, list[Any]]] = []
    within: list[Any] = []
    dropping = 0
    """Elements that are to be left out, of those that follow."""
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
                raise ValueError(f"line {_line(text, position)} closes what was not opened")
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
            raise ValueError(f"line {_line(text, position)} cannot be read as EDN")
        if dropping:
            dropping -= 1
        elif around:
            within.append(element)
        else:
            yield element
    if around:
        raise ValueError(f"it ends within a `{around[-1][0]}`: it was cut, perhaps")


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
    """Return the place of an element in a set: numbers come first, by size."""
    return (0, element) if type(element) in (int, float) else (1, text_of(element))


def text_of(element: Any) -> str:
    """Return a text for an element that does not depend on the order of its maps."""
    if isinstance(element, dict):
        entries = sorted(f"{key!r}: {text_of(value)}" for key, value in element.items())
        return f"{{{', '.join(entries)}}}"
    if isinstance(element, list):
        return f"[{', '.join(map(text_of, element))}]"
    return repr(element)


def _key(element: Any) -> Any:
    return element if element.__hash__ is not None else text_of(element)
