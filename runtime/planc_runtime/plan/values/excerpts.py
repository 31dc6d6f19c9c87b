"""Excerpts of requests, responses and log lines, without credentials."""

import re

from planc_host.secret_variables import CREDENTIAL_IN_TEXT, is_credential
from planc_runtime.interfaces.text_conversion import printable
from planc_runtime.results.known_secrets import SECRETS
from planc_vocabulary.phrases import shorten

WIDTH = 240
EXAMINED = 8192
"""The number of characters at the start of a text from which an excerpt is taken."""
_HEAD, _TAIL = 4000, 12_000
_COLOR = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")
_PROSE_OR_NUMBER = re.compile(r"[A-Za-z][a-z]{0,14}[.:]?|\d+")
"""What follows such a name in "invalid token: expired", or as a fencing token."""
_OPERATION = re.compile(r"[a-z]\w{0,30}\.[a-z_]{1,30}")
"""What follows such a name in "no token: session.enter failed". Other lines must keep it."""
_WORD_WITH_DIGIT = re.compile(r"(?<![\w-])[A-Za-z_-]*+\d[\w-]*+")


def excerpt(text: str, *, is_request: bool = False) -> str:
    """Return the start of a text. Secrets are masked first, since a cut would disguise them."""
    start = SECRETS.redactor().data(shorten(text, EXAMINED))
    start = re.sub(r"\*{9,}", "********", start)
    return printable(shorten(_without_credentials(" ".join(start.split()), is_request), WIDTH))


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
    return _without_credentials(SECRETS.redactor().data(text), is_request=False)


def _without_credentials(text: str, is_request: bool) -> str:
    def masked(match: re.Match[str]) -> str:
        name, value = match["name"], match["value"]
        is_count = value.isdecimal() and "token" in name.lower()
        is_prose = not is_request and "//" not in name and _PROSE_OR_NUMBER.fullmatch(value)
        if is_count or is_prose:
            return match[0]
        is_operation = name.endswith(": ") and _OPERATION.fullmatch(value)
        if value.strip("*") and is_credential(name, value) and not is_operation:
            SECRETS.add([value])
        return f"{name}***"

    return CREDENTIAL_IN_TEXT.sub(masked, text)


def shape_of(text: str) -> str:
    """Return what stays the same when a message is repeated with other ids, keys and times."""
    return _WORD_WITH_DIGIT.sub("0", text[: 2 * WIDTH])[: WIDTH * 2 // 3]
