"""Translation of a JSON Schema's `pattern`, which follows ECMA-262, for the `regex` package.

`regress` decides what is valid. It does not run the patterns, because it cannot be stopped.
"""

import re
from functools import cache

lazy from regress import Regex, RegressError

from planc_formats.json_schema.normal_form import BadSchema

_PYTHON_ONLY = re.compile(
    r"(?<!\\)(?:\\\\)*(?:\\[AZNU]|\(\?(?:[P#>]|[aimsux]+\))|\{,\d+\}|[*+?}]\+)"
)
"""Syntax that ECMA-262 lacks or reads as literal text. pydantic's schemas can contain it."""
_ESCAPE = (
    r"\\(?:u[dD][89abAB]\w\w\\u[dD][c-fC-F]\w\w|u[\da-fA-F]{4}|u\{[\da-fA-F]+\}|x[\da-fA-F]{2}"
    r"|[pP]\{[\w=]+\}|c[a-zA-Z]|0[0-7]{0,2}|.)"
)
_TOKEN = rf"(?s)\\k<\w+>|\\[1-9]\d*|{_ESCAPE}|\[(?:\\.|[^]\\])*\]|\{{\d+(?:,\d*)?\}}|."
_MEMBER = rf"(?s)({_ESCAPE}|.)(?:-({_ESCAPE}|.))?"
_SPACE = r"\t-\r \xa0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000\ufeff"
_SETS = {r"\d": "0-9", r"\w": "0-9A-Za-z_", r"\s": _SPACE}
_CONTROLS = {"b": "\b", "f": "\f", "n": "\n", "r": "\r", "t": "\t", "v": "\v"}
_OUTSIDE_CLASSES = {
    ".": r"[^\n\r\u2028\u2029]",
    "$": r"\Z",
    "{": r"\{",
    r"\b": r"(?a:\b)",
    r"\B": r"(?a:\B)",
}


@cache
def translated(pattern: str) -> str:
    """Return a pattern that matches the same strings. Raises BadSchema."""
    try:
        try:
            Regex(pattern, "u")
        except RegressError:
            if _PYTHON_ONLY.search(pattern):
                return re.compile(pattern).pattern
            # Without the flag, ECMA-262 tolerates needless escapes and `[\w-.]`, which are common.
            Regex(pattern)
        return "".join(map(_token, re.findall(_TOKEN, pattern)))
    except (RegressError, re.error, ValueError, OverflowError) as error:
        raise invalid_pattern(pattern, error) from None


def invalid_pattern(pattern: str, error: Exception) -> BadSchema:
    return BadSchema(
        f"the schema's pattern {pattern!r} is invalid: {error}",
        "patterns are ECMA-262 regular expressions, as in JavaScript",
    )


def _token(token: str) -> str:
    if token in _OUTSIDE_CLASSES:
        return _OUTSIDE_CLASSES[token]
    if token.startswith("[^"):
        return f"(?:(?!{_any_of(token[2:-1])})(?s:.))"
    if token.startswith("["):
        return _any_of(token[1:-1])
    if reference := re.fullmatch(r"\\(?:k<(\w+)>|([1-9]\d*))", token):
        # A group that has not matched stands for the empty string.
        group = reference[1] or reference[2]
        return rf"(?({group})\g<{group}>)"
    return _any_of(token) if token.startswith("\\") else token


def _any_of(members: str) -> str:
    """Translate the members of a class. One like `\\W` becomes an alternative of its own."""
    listed, complements = "", []
    for first, last in re.findall(_MEMBER, members):
        if last and not _is_set(first) and not _is_set(last):
            listed += f"{_character(first)}-{_character(last)}"
            continue
        for each in (first, "-", last) if last else (first,):
            if each in (r"\D", r"\W", r"\S"):
                complements.append(f"[^{_SETS[each.lower()]}]")
            else:
                listed += _SETS.get(each, each) if _is_set(each) else _character(each)
    classes = [f"[{listed}]", *complements] if listed else complements
    # The lookahead keeps overlapping alternatives from multiplying the ways to match.
    return classes[0] if len(classes) == 1 else f"(?:(?={'|'.join(classes) or '(?!)'})(?s:.))"


def _is_set(member: str) -> bool:
    return member.lower() in _SETS or member.lower().startswith(r"\p{")


def _character(member: str) -> str:
    kind, digits = member[1:2], member[2:]
    if kind == "u" and "\\" in digits:
        character = bytes.fromhex(digits.replace(r"\u", "")).decode("utf-16-be")
    elif kind in ("u", "x") and digits:
        character = chr(int(digits.strip("{}"), 16))
    elif kind == "c" and digits:
        character = chr(ord(digits) % 32)
    elif kind.isdigit() and kind in "01234567":
        character = chr(int(member[1:], 8))
    else:
        character = _CONTROLS.get(kind, member[-1])
    return rf"\U{ord(character):08x}"
