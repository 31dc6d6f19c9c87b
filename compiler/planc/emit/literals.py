"""Escaping of plan text as Python literals, docstrings and comments, which prevents code injection.

Every string, path and name of a plan passes through this module. The output is the form that `ruff
format` would choose. All non-printable characters are escaped, so a bidirectional control character
or a NUL is visible in the module.
"""

import math
import re

from planc_vocabulary.decimals import LongNumber

_SHORT_ESCAPES = {"\\": "\\\\", "\n": "\\n", "\r": "\\r", "\t": "\\t"}
_NEEDS_NO_ESCAPE = re.compile(r"[ !#-&(-\[\]-~]*")


def string(text: str) -> str:
    """Print `text` as a string literal in the formatter's preferred quotes."""
    if _NEEDS_NO_ESCAPE.fullmatch(text):
        return f'"{text}"'
    quote = "'" if text.count('"') > text.count("'") else '"'
    return quote + "".join(_escape(character, quote) for character in text) + quote


def number(value: int | float) -> str:
    """Print a number. Infinity and NaN have no literal and are rejected."""
    if isinstance(value, float) and not math.isfinite(value):
        raise ValueError(f"{value} has no literal")
    if isinstance(value, LongNumber):
        return f'planc.exact_number("{value.exact if value.is_endless else repr(value)}")'
    return repr(value)


def constant(value: str | int | float | bool | None) -> str:
    """Print any constant of the model."""
    if isinstance(value, str):
        return string(value)
    if value is None or isinstance(value, bool):
        return repr(value)
    return number(value)


def docstring(text: str) -> str:
    """Print a one-line docstring that ends with a full stop.

    The text is never read back, so its double quotes can become single quotes.
    """
    line = " ".join(text.split()).replace('"', "'")[:200] or "A plan"
    closing = "" if line[-1] in ".!?" else "."
    return '"""' + "".join(_escape(character, "") for character in line) + closing + '"""'


def comment(text: str) -> str:
    """Escape text for a single-line comment that Python cannot interpret.

    Colons and equals signs are escaped because a path such as `coding:utf-7` in the first two
    lines would otherwise declare the module's encoding (PEP 263).
    """
    escaped = "".join(_escape(character, ":=") for character in text)
    return escaped.replace("\\:", "\\x3a").replace("\\=", "\\x3d")


def _escape(character: str, quotes: str) -> str:
    if character in _SHORT_ESCAPES:
        return _SHORT_ESCAPES[character]
    if character.isprintable():
        return "\\" + character if character in quotes else character
    code = ord(character)
    if code <= 0xFF:
        return f"\\x{code:02x}"
    return f"\\u{code:04x}" if code <= 0xFFFF else f"\\U{code:08x}"
