"""Incremental parser of server-sent events (WHATWG HTML, 9.2.6).

httpx-sse cannot tell an event with empty data from a block without data, which is no event, and it
holds back a line that ends with CR.
"""

import re
from collections.abc import Iterator
from typing import NamedTuple

_LINE_END = re.compile(r"\r\n|\r|\n")


class Block(NamedTuple):
    """The lines up to an empty one."""

    data: str | None
    """None if it has no `data` line, so that it is no event."""
    event: str
    id: str | None
    """The latest id on this connection, or None before the first."""


class EventParser:
    def __init__(self) -> None:
        self._line: list[str] = []
        self._after_cr = False
        self._data: list[str] = []
        self._event = ""
        self._id: str | None = None

    def feed(self, text: str) -> Iterator[Block]:
        """Yield the blocks that a piece of the stream completes."""
        if not text:
            return
        *ends, rest = _LINE_END.split(text.removeprefix("\n") if self._after_cr else text)
        self._after_cr = text.endswith("\r")
        for end in ends:
            line, self._line = "".join([*self._line, end]), []
            if line:
                self._add_field(line)
            else:
                data = "\n".join(self._data) if self._data else None
                block = Block(data, self._event or "message", self._id)
                self._data, self._event = [], ""
                yield block
        self._line.append(rest)

    def _add_field(self, line: str) -> None:
        name, _, value = line.partition(":")
        value = value.removeprefix(" ")
        if name == "data":
            self._data.append(value)
        elif name == "event":
            self._event = value
        elif name == "id" and "\0" not in value:
            self._id = value
