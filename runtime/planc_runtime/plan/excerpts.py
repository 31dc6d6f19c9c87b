"""Excerpts of requests, responses and log lines, without credentials."""

from __future__ import annotations

import os
import re

from planc_runtime.interfaces.text_conversion import printable
from planc_runtime.plan.environment_variables import secret_values
from planc_runtime.results.redaction import Redactor

WIDTH = 240
EXAMINED = 8192
"""The number of characters at the start of a text from which an excerpt is taken."""
_HEAD, _TAIL = 4000, 12_000
_COLOR = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")
_CREDENTIAL = re.compile(
    r"""(?ix)
    (?P<name> (?:pass(?:word|wd|phrase)|secret|token|jwt|(?:api|access|private)[_-]?key
                |authorization|cookie|session[_-]?id)
              \\?["']? \s*+[:=]\s*+ \[?\\?["']? (?:(?:bearer|basic|token)\s++)?
            | \bbearer\s++ | --password\s++ | ://[^/:@\s]{0,64}:(?=[^@/\s]{1,256}@) )
    (?P<value> (?<=")[^"\s]++(?=") | [^\s"'&,;@}\]]+ )"""
)
_SECRET_VARIABLE = re.compile(r"(?i)(pass(word|wd|phrase)|secret|token|(api|access|private)_?key)$")
_SHORTEST_INHERITED = 12
"""A shorter value may be a word such as `postgres`, which also occurs in other text."""
_PROSE_OR_NUMBER = re.compile(r"[A-Za-z][a-z]{0,14}[.:]?|\d+")
"""What follows such a name in "invalid token: expired", or as a fencing token."""
_WORD_WITH_DIGIT = re.compile(r"(?<![\w-])[A-Za-z_-]*+\d[\w-]*+")


def excerpt(text: str, *, is_request: bool = False) -> str:
    """Return the start of a text. Secrets are masked first, since a cut would disguise them."""
    start = Redactor(secret_values()).data(_cut(text, EXAMINED))
    start = re.sub(r"\*{9,}", "********", start)
    return printable(_cut(_without_credentials(" ".join(start.split()), is_request), WIDTH))


def long_excerpt(text: str) -> str:
    """Return the start and the end of a text, with its line breaks."""
    text = redacted(text)
    if (omitted := len(text) - _HEAD - _TAIL) > 0:
        text = f"{text[:_HEAD]}\n… {omitted:,} more characters …\n{text[-_TAIL:]}"
    return printable(text)


def redacted(text: str) -> str:
    """Mask secrets and credentials in what a program wrote. Call this before cutting the text."""
    # A colour may come between a name and its value.
    text = _COLOR.sub("", text)
    return _without_credentials(
        Redactor({*secret_values(), *_inherited_secrets()}).data(text), is_request=False
    )


def _inherited_secrets() -> list[str]:
    """A program inherits variables that no plan names, such as the token of a CI job."""
    named = (os.environ[name] for name in os.environ if _SECRET_VARIABLE.search(name))
    return [each for each in named if len(each) >= _SHORTEST_INHERITED]


def _without_credentials(text: str, is_request: bool) -> str:
    def masked(match: re.Match[str]) -> str:
        name, value = match["name"], match["value"]
        is_count = value.isdecimal() and "token" in name.lower()
        is_prose = not is_request and "//" not in name and _PROSE_OR_NUMBER.fullmatch(value)
        return match[0] if is_count or is_prose else f"{name}***"

    return _CREDENTIAL.sub(masked, text)


def shape_of(text: str) -> str:
    """Return what stays the same when a message is repeated with other ids, keys and times."""
    return _WORD_WITH_DIGIT.sub("0", text[: 2 * WIDTH])[: WIDTH * 2 // 3]


def _cut(text: str, width: int) -> str:
    return text if len(text) <= width else f"{text[:width]}…"
