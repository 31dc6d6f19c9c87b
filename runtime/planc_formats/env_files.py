"""Reader of the dotenv files that a service names with `env from`, and of private ones.

Compose has a dialect of its own, which `compose.env_file` reads: it also has `NAME: value`, `$$`,
and operators such as `${NAME:?message}`, which python-dotenv rejects or reads differently.
"""

import io
import re
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import NamedTuple

from dotenv.parser import Original, parse_stream
from dotenv.variables import parse_variables

from planc_host.text_files import SAVE_AS_UTF8, NotText, decode_text

MAX_BYTES = 2**20
"""Each scenario reads the file again, and references can multiply its size."""
_BARE_REFERENCE = re.compile(r"(?<![$\\])\$([A-Za-z_]\w*)", re.ASCII)
_FOREIGN_QUOTE = re.compile(r"[^=]*=[ \t]*(?:(`)|\$('))")
"""The start of a value in the quotes of Node's dotenv or of a shell."""
_NOT_AN_ASSIGNMENT = "is not of the form NAME=value"
_CREATE = "create the file, or correct the path after `env from`"
_SYNTAX = "write one `NAME=value` per line, close each quote, and start a comment with `#`"


class BadEnvFile(Exception):
    """A file that cannot be used. The message never quotes it, because values may be secret."""

    def __init__(self, line: int, message: str, help: str) -> None:
        super().__init__(message)
        self.line = line
        self.help = help

    def about(self, path: str) -> str:
        return f"line {self.line} of `{path}` {self}" if self.line else f"`{path}` {self}"


class Assignment(NamedTuple):
    name: str
    value: str
    line: int
    is_literal: bool = False
    """True in single quotes, where `$` has no meaning."""


def _read_bytes(path: Path) -> bytes:
    """Raises BadEnvFile."""
    try:
        with path.open("rb") as file:
            data = file.read(MAX_BYTES + 1)
    except OSError as error:
        is_missing = isinstance(error, FileNotFoundError)
        help = _CREATE if is_missing else "make the file readable"
        raise BadEnvFile(0, f"cannot be read: {error.strerror}", help) from None
    if len(data) > MAX_BYTES:
        raise BadEnvFile(0, "is larger than 1 MiB", "pass large values as files")
    return data


def read_text(path: Path, errors: str = "strict") -> str:
    """Raises BadEnvFile."""
    try:
        return decode_text(_read_bytes(path), errors)
    except NotText as error:
        raise BadEnvFile(error.line, str(error), SAVE_AS_UTF8) from None


def assignments(text: str, *, skips_errors: bool = False) -> list[Assignment]:
    """Return the variables of a file in order, not yet expanded. Raises BadEnvFile."""
    found = []
    for name, value, original, is_error in parse_stream(io.StringIO(text)):
        source, line = original.string, _line_of(original)
        if is_error and not skips_errors:
            raise BadEnvFile(line, _NOT_AN_ASSIGNMENT, _SYNTAX)
        if name and value is not None:
            written = source.partition("=")[2]
            is_literal = written.lstrip().startswith("'")
            found.append(Assignment(name, value, line, is_literal))
    return found


def has_hidden_value(text: str) -> bool:
    """Return whether python-dotenv skips or cuts a line that another loader may assign.

    `NAME: value` is such a line, as is one that leaves a backtick open, and `set -a` is not.
    """
    for name, value, original, is_error in parse_stream(io.StringIO(text)):
        skipped = original.string if is_error else name if value is None else ""
        quoted = _FOREIGN_QUOTE.match(original.string)
        is_cut = quoted and value and value.count(quoted[1] or quoted[2]) < 2
        if is_cut or (skipped and ("=" in skipped or ":" in skipped)):
            return True
    return False


def _line_of(original: Original) -> int:
    """An entry begins with the blank lines above it."""
    source, first_line = original
    return first_line + source[: len(source) - len(source.lstrip())].count("\n")


def without_layout(text: str) -> list[tuple[str | None, str | None]]:
    """Return the entries of a file for a comparison. Where dialects may differ, the text stays."""
    return [
        (name, source.strip() if is_error or {"$", "\\"} & set(source) else value)
        for name, value, (source, _), is_error in parse_stream(io.StringIO(text))
        if name or is_error
    ]


def valid_assignments(path: Path) -> list[Assignment]:
    """Return what can be read of a file that may be missing or malformed."""
    try:
        return assignments(read_text(path), skips_errors=True)
    except BadEnvFile:
        return []


def expanded(
    lines: Iterable[Assignment], overrides: Mapping[str, str], inherited: Mapping[str, str]
) -> dict[str, str]:
    """Return the values that some lines assign. Raises BadEnvFile.

    A reference sees `overrides`, then earlier lines, then `inherited`.
    """
    found: dict[str, str] = {}
    visible, size = {**inherited, **overrides}, 0
    for name, value, line, is_literal in lines:
        pieces = []
        for piece in (value,) if is_literal else _pieces(value, visible):
            if (size := size + len(piece)) > MAX_BYTES:
                raise BadEnvFile(line, "expands to more than 1 MiB", "shorten its variables")
            pieces.append(piece)
        found[name] = "".join(pieces)
        visible[name] = overrides.get(name, found[name])
    return found


def _pieces(value: str, visible: Mapping[str, str]) -> Iterable[str]:
    # Most loaders also expand `$NAME`. An unknown name stays, because it may be part of a password.
    braced = _BARE_REFERENCE.sub(lambda m: f"${{{m[1]}}}" if m[1] in visible else m[0], value)
    return (atom.resolve(visible) for atom in parse_variables(braced))
