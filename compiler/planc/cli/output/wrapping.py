"""Output of text that is wrapped at the width of the console."""

from __future__ import annotations

from typing import TYPE_CHECKING

from planc_host.text_sanitizer import sanitize
from planc_host.text_wrapping import wrapped

if TYPE_CHECKING:
    from rich.console import Console


def print_wrapped(console: Console, text: str, indent: int, style: str | None = None) -> None:
    """Print text wrapped at spaces. A word that is wider than the console is not split."""
    for line in sanitize(text).splitlines() or [""]:
        console.print(wrapped(line, console.width, indent), style=style, soft_wrap=True)
