"""Output of text that is wrapped at the width of the console."""

from __future__ import annotations

import re
import textwrap
from typing import TYPE_CHECKING

from planc_host.text_sanitizer import sanitize

if TYPE_CHECKING:
    from rich.console import Console

_INSTALL_COMMAND = re.compile(r"`[^`]*\b(?:pip install|uv tool install|pipx inject) [^`]*`")
"""It must stay on one line to be copied."""
_WITH_UNIT = re.compile(r"(\d) (?=(?:s|ms|µs|min)\b)")


def _without_breaks(found: re.Match[str]) -> str:
    return found[0].replace(" ", "\N{NO-BREAK SPACE}")


def print_wrapped(console: Console, text: str, indent: int, style: str | None = None) -> None:
    """Print text wrapped at spaces. A word that is wider than the console is not split."""
    for line in sanitize(text).splitlines() or [""]:
        protected = _WITH_UNIT.sub("\\1\N{NO-BREAK SPACE}", line)
        protected = _INSTALL_COMMAND.sub(_without_breaks, protected)
        shown = textwrap.fill(
            protected, console.width, subsequent_indent=" " * indent, break_long_words=False,
            break_on_hyphens=False, drop_whitespace=True, replace_whitespace=False,
        )  # fmt: skip
        # Quote again, because wrapping may have moved a CI command to the start of a line.
        shown = sanitize(shown.replace("\N{NO-BREAK SPACE}", " "))
        console.print(shown, style=style, soft_wrap=True)
