"""Source file loader, which validates size, encoding and characters before parsing.

User errors never raise. A missing, oversized, binary or wrongly encoded file becomes a `SourceFile`
with a problem, so that one command can report on many files.
"""

import re
import unicodedata
from pathlib import Path

from planc.source.file import Problem, SourceFile
from planc_host import bundled_libraries
from planc_host.text_files import SAVE_AS_UTF8, decode_text

MAX_BYTES = 2 * 1024 * 1024
"""Plans are written and reviewed by people. A larger file is probably generated data."""

_BIDI = "\u061c\u200e\u200f\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069"
_INVISIBLE = (
    "\u00ad\u034f\u115f\u1160\u17b4\u17b5\u180e\u200b\u200c\u200d\u2060\u2061\u2062\u2063\u2064"
    "\u3164\ufeff\uffa0"
)
_JOINERS = "\u200c\u200d"
_MODIFIERS = "\ufe0f\U0001f3fb\U0001f3fc\U0001f3fd\U0001f3fe\U0001f3ff"
"""Variation selectors and skin tones, which modify the preceding emoji."""
_VIRAMA = 9
"""The combining class of the characters that join letters in Indic scripts."""
HIDDEN = re.compile(
    f"[{_BIDI}{_INVISIBLE}\u2028\u2029\x01-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f"
    "\ufff9-\ufffb\U000e0000-\U000e007f]"
)
"""The characters that a plan may hold only as escape sequences."""


def load(path: Path, root: Path) -> SourceFile:
    """Read a file. Its display path is relative to `root` if the file is under it."""
    shown = shown_path(path, root)
    if bundled_libraries.is_bundled(shown):
        path = Path(bundled_libraries.locate(root, shown))
    try:
        if path.is_dir():
            return _with_problem(shown, "PLC0001", f"`{shown}` is a directory, not a plan file")
        if path.exists() and not path.is_file():
            return _with_problem(shown, "PLC0001", f"`{shown}` is not a regular file")
        with path.open("rb") as file:
            data = file.read(MAX_BYTES + 1)
            size = path.stat().st_size
    except (OSError, ValueError) as error:
        reason = getattr(error, "strerror", None) or str(error)
        return _with_problem(shown, "PLC0001", f"cannot read `{shown}`: {reason}")
    if len(data) > MAX_BYTES:
        return _too_large(shown, max(size, len(data)))
    return decode(data, shown)


def shown_path(path: Path, root: Path) -> str:
    """Return `path` relative to `root` if it is under it, and unchanged otherwise."""
    try:
        return path.absolute().relative_to(root.absolute()).as_posix()
    except ValueError:
        return path.as_posix()


def from_text(text: str, path: str = "<text>") -> SourceFile:
    """Create a source file from a string, with the same checks as `load`."""
    size = len(text.encode("utf-8", "surrogatepass"))
    if size > MAX_BYTES:
        return _too_large(path, size)
    return _validate_text(path, text)


def decode(data: bytes, path: str) -> SourceFile:
    """Create a source file from UTF-8 bytes, dropping a byte order mark.

    Unlike other files, a plan cannot be UTF-16: git would show no diff of it to a reviewer.
    """
    try:
        return _validate_text(path, data.decode("utf-8-sig"))
    except UnicodeDecodeError as error:
        return _not_utf8(path, error)


def _validate_text(path: str, text: str) -> SourceFile:
    text = text.removeprefix("\ufeff").replace("\r\n", "\n").replace("\r", "\n")
    if "\0" in text:
        return _binary(path, f"character {text.index(chr(0))} is NUL")
    if not text.strip():
        return SourceFile(
            path,
            text,
            (
                Problem(
                    "PLC0002",
                    f"`{path}` is empty",
                    0,
                    0,
                    help='start the file with a header: plan "title"',
                ),
            ),
        )
    problems = () if text.isascii() and text.isprintable() else tuple(_find_hidden_characters(text))
    return SourceFile(path, text, problems)


def _find_hidden_characters(text: str) -> list[Problem]:
    found = []
    for match in HIDDEN.finditer(text):
        character = match.group()
        if character in _JOINERS and _is_legitimate_joiner(text, match.start()):
            continue
        name = f"U+{ord(character):04X}"
        bidi = character in _BIDI
        found.append(
            Problem(
                "PLC0006" if bidi else "PLC0007",
                f"the character {name} "
                + ("changes the direction of the text" if bidi else "is invisible"),
                match.start(),
                match.end(),
                label=f"{name} is here",
                help="remove it: a reviewer must see exactly what the compiler sees",
                fatal=False,
            )
        )
    return found


def _is_legitimate_joiner(text: str, offset: int) -> bool:
    """Return whether a zero-width joiner or non-joiner legitimately shapes an emoji or letters.

    Between Arabic letters and after a virama it is part of the spelling (RFC 5892, A.1).
    """
    before, after = (
        text[max(0, offset - 4) : offset].rstrip(_MODIFIERS)[-1:],
        text[offset + 1 : offset + 2],
    )
    if not before or not after:
        return False
    if unicodedata.category(before) == unicodedata.category(after) == "So":
        return text[offset] == "\u200d"
    arabic = unicodedata.bidirectional(before) == unicodedata.bidirectional(after) == "AL"
    return arabic or unicodedata.combining(before) == _VIRAMA


def _not_utf8(path: str, error: UnicodeDecodeError) -> SourceFile:
    data = error.object
    text, before = decode_text(data, "replace"), decode_text(data[: error.start], "replace")
    if "\0" in text:
        return _validate_text(path, text)
    line = before.count("\n") + 1
    problem = Problem(
        "PLC0004",
        f"`{path}` is not UTF-8: byte {error.start} (0x{data[error.start]:02x}) in line {line}",
        len(before),
        len(before) + 1,
        label="this is not UTF-8",
        help=SAVE_AS_UTF8,
    )
    return SourceFile(path, text, (problem,))


def _binary(path: str, detail: str) -> SourceFile:
    return _with_problem(
        path,
        "PLC0003",
        f"`{path}` is a binary file: {detail}",
        help=f"{SAVE_AS_UTF8} if it is a plan",
    )


def _too_large(path: str, size: int) -> SourceFile:
    return _with_problem(
        path,
        "PLC0005",
        f"`{path}` is {size / 1024 / 1024:.1f} MiB; the limit is {MAX_BYTES // 1024**2} MiB",
        help="split it into plans and libraries (`use`), or move its data into separate files",
    )


def _with_problem(path: str, code: str, message: str, help: str = "") -> SourceFile:
    return SourceFile(path, "", (Problem(code, message, 0, 0, help=help),))
