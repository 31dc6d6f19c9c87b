"""Filter for the output streams, so that no printed text is a command to a CI server.

GitHub's runner obeys a line that starts with `::` after any blanks, where a carriage return also
ends a line, and `##[` anywhere. Azure Pipelines and TeamCity obey `##vso[` and `##teamcity[`, and
GitLab `section_start:TIME:`. Wrapping can put any word at the start of a line, so the filter is
the last step before the stream. It inserts a space into each marker.
"""

import os
import re
import sys
lazy from collections.abc import Iterable
lazy from typing import Any, TextIO

# .NET's comparison of strings skips control and formatting characters, and some logs drop colours.
_UNSEEN = (
    r"(?:\x1b\[[0-?]*[ -/]*[@-~]"
    r"|[\x00-\x08\x0e-\x1f\x7f-\x9f\xad\u200b-\u200f\u202a-\u202e\u2060-\u206f\ufeff])"
)
_LINE_START = rf"(?:\A|(?<=[\r\n]))(?:{_UNSEEN}|[^\S\r\n])*+"
_AT_START = rf"{_LINE_START}:(?=({_UNSEEN}*+:))"
_ANYWHERE = (
    rf"#(?=({_UNSEEN}*+#(?:{_UNSEEN}|\w)*+\[))"
    rf"|section_(?:start|end):(?=({_UNSEEN}*+\d))"
)
_ALL = f"{_AT_START}|{_ANYWHERE}"
"""A match ends where the space belongs, and its only matched group is the rest of the marker."""
_LONGEST_REMEMBERED = 4096


def disarm(text: str) -> str:
    """Return text in which no line is a command."""
    return _disarm(text, _ALL)


def disarm_json(document: str) -> str:
    """Return JSON with the same value, in which no line is a command."""
    return re.sub(_ANYWHERE, lambda each: f"{each[0][:-1]}\\u{ord(each[0][-1]):04x}", document)


def _disarm(text: str, markers: str, written: str = "") -> str:
    """`written` is the start of the line, which can no longer be changed."""
    whole, done = written + text, len(written)
    if ":" not in whole and "#" not in whole:
        return text
    found = (e for e in re.finditer(markers, whole) if e.end(e.lastindex or 0) > done)
    gaps = [max(each.end(), done) for each in found]
    return " ".join(whole[a:b] for a, b in zip([done, *gaps], [*gaps, len(whole)], strict=True))


class DisarmedStream:
    """A text stream that disarms commands, also those that several writes make up."""

    def __init__(self, stream: TextIO) -> None:
        self.stream = stream
        self._line = ""

    def write(self, text: str) -> int:
        self._write(text, _ALL)
        return len(text)

    def writelines(self, lines: Iterable[str]) -> None:
        self.write("".join(lines))

    def write_annotations(self, lines: str) -> None:
        """Write lines that are meant as commands to GitHub, and to no other server."""
        self._write(lines, _ANYWHERE)

    def _write(self, text: str, markers: str) -> None:
        shown = _disarm(text, markers, self._line)
        self._line = (self._line + shown).rpartition("\n")[2][-_LONGEST_REMEMBERED:]
        self.stream.write(shown)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)


def _open_missing_streams() -> None:
    """Connect the standard streams that the caller has closed, as with `>&-`, to the null device.

    Otherwise a lock or a pipe would get such a descriptor, and child processes would write to it.
    """
    for name, mode in (("stdin", "r"), ("stdout", "w"), ("stderr", "w")):
        if getattr(sys, name) is None:
            # A new descriptor is the lowest free one, which is that of the stream.
            stream = open(os.devnull, mode, encoding="utf-8")  # noqa: SIM115
            os.set_inheritable(stream.fileno(), True)
            setattr(sys, name, stream)


class DisarmedOutput:
    """A context in which standard output and standard error are disarmed."""

    def __enter__(self) -> None:
        _open_missing_streams()
        self._streams = {name: getattr(sys, name) for name in ("stdout", "stderr")}
        for name, stream in self._streams.items():
            setattr(sys, name, DisarmedStream(stream))

    def __exit__(self, *_: object) -> None:
        for name, stream in self._streams.items():
            setattr(sys, name, stream)
