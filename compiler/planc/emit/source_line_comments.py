"""Formatter of the comments that map generated Python lines back to their lines in the plan."""

from __future__ import annotations

import posixpath

from planc import model as m
from planc.emit.literals import comment


class SourceMarks:
    """Formats source marks: `:3`, or `systems/raft.plan:3` for a line of another file."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.folder = posixpath.dirname(path)

    def comment(self, item: m.Item) -> str:
        return self.at(item.span.path, item.span.line)

    def at(self, path: str, line: int) -> str:
        if path == self.path:
            return f":{line}"
        return f"{comment(posixpath.relpath(path, self.folder or '.'))}:{line}"
