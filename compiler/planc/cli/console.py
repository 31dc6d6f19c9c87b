"""Helpers for printing to the terminal: colour and width detection, and output of status and error
lines.

Every command imports this module, so it imports almost nothing itself.
"""

import os
import sys
lazy import json
lazy from typing import TextIO

lazy from rich.console import Console

from planc_host.ci_commands import DisarmedStream, disarm_json
lazy from planc.cli.arguments import DOCUMENT_FORMATS
lazy from planc.errors import UsageError
lazy from planc_host.text_sanitizer import sanitize
lazy from planc_host.text_wrapping import wrapped

RED, BOLD, CYAN, RESET = "\x1b[1;31m", "\x1b[1m", "\x1b[1;36m", "\x1b[0m"
TABLE_WIDTH = 160
"""The width of tables that go to a file or a pipe."""
TEXT_WIDTH = 100
"""The width of text that goes to a file or a pipe, unless COLUMNS is set."""
MIN_WIDTH = 40


def colored(stream: TextIO) -> bool:
    """Return whether to use colours. This honours NO_COLOR (no-color.org) and FORCE_COLOR."""
    if os.environ.get("NO_COLOR"):
        return False
    if os.environ.get("FORCE_COLOR"):
        return True
    return stream.isatty() and os.environ.get("TERM") != "dumb"


def prepare() -> None:
    """Make the standard streams accept any character, whatever the locale's encoding is."""
    for stream in (sys.stdout, sys.stderr):
        reconfigure = getattr(stream, "reconfigure", None)
        if reconfigure is not None:
            reconfigure(errors="backslashreplace")


def print_line(text: str) -> None:
    """Print and flush a message in one write, so that messages of several threads do not mix."""
    print(f"{text}\n", end="", flush=True)


def print_formatted(text: str, output_format: str, stream: TextIO | None = None) -> None:
    """Print text that a program may read. Plain `print` would disarm annotations and alter JSON."""
    target: object = stream or sys.stdout
    if output_format == "github" and isinstance(target, DisarmedStream):
        target.write_annotations(text)
    else:
        print(disarm_json(text) if output_format in DOCUMENT_FORMATS else text, end="", file=stream)


def print_json(value: object) -> None:
    print_formatted(json.dumps(value, indent=2) + "\n", "json")


def print_error(error: UsageError) -> None:
    # Where both streams go to one log, buffered output would otherwise follow the error.
    try:  # noqa: SIM105 (contextlib is slow to import)
        sys.stdout.flush()
    except OSError:
        pass
    use_color = colored(sys.stderr)
    head = f"{RED}error{RESET}{BOLD}: " if use_color else "error: "
    print(f"{head}{error.message}{RESET if use_color else ''}", file=sys.stderr)
    if error.help:
        label = f"{CYAN}help{RESET}" if use_color else "help"
        print(f"{label}: {error.help}", file=sys.stderr)


def text_width() -> int:
    """Return the width for text that is not wrapped by a terminal."""
    columns = os.environ.get("COLUMNS", "")
    return max(MIN_WIDTH, int(columns)) if columns.isdecimal() else TEXT_WIDTH


def rich_console(stream: TextIO | None = None, width: int = TABLE_WIDTH) -> Console:
    """Return a console for text, tables and live displays. A terminal keeps its own width."""
    stream = stream or sys.stdout
    terminal = stream.isatty()
    return Console(
        file=stream,
        no_color=not colored(stream),
        force_terminal=terminal,
        width=None if terminal else width,
        highlight=False,
        markup=False,
        emoji=False,
    )


def print_wrapped(console: Console, text: str, indent: int, style: str | None = None) -> None:
    """Print text wrapped at spaces. A word that is wider than the console is not split."""
    for line in sanitize(text).splitlines() or [""]:
        console.print(wrapped(line, console.width, indent), style=style, soft_wrap=True)
