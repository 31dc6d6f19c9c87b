"""Wrapping of a line at the width of a terminal."""

import re
import textwrap

from planc_host.text_sanitizer import sanitize

_UNBROKEN = re.compile(
    r"`[^`]*\b(?:pip install|uv tool install|pipx inject) [^`]*`|\d (?:s|ms|µs|min)\b|\(to \S+\)"
)
"""An install command must stay on one line to be copied, and a number stays with its unit."""


def wrapped(line: str, width: int, indent: int) -> str:
    """Wrap a line at spaces. A word that is wider than `width` is not split."""
    protected = _UNBROKEN.sub(lambda found: found[0].replace(" ", "\N{NO-BREAK SPACE}"), line)
    shown = textwrap.fill(
        protected, width, subsequent_indent=" " * indent, break_long_words=False,
        break_on_hyphens=False, replace_whitespace=False,
    )  # fmt: skip
    # Quote again, because wrapping may have moved a CI command to the start of a line.
    return sanitize(shown.replace("\N{NO-BREAK SPACE}", " "))
