"""The result, the error and the names of columns, which the readers of all formats share."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any

TAGS, XFAIL = MARKS = ("tags", "xfail")
"""The columns that mark a row, and are no variables."""
_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")


class BadCaseFile(Exception):
    def __init__(self, line: int, message: str, help: str) -> None:
        super().__init__(message)
        self.line = line
        self.help = help


@dataclass(frozen=True)
class Record:
    line: int
    fields: dict[str, Any]
    """JSON values, by variable or mark."""


def require_unique(names: list[str], line: int) -> None:
    seen = set()
    for name in names:
        if name in seen:
            raise BadCaseFile(line, f"the name `{name}` occurs twice", "rename or remove one")
        seen.add(name)


def variable_of(column: str, line: int) -> str:
    name = re.sub(r"[\s-]+", "_", column.strip())
    if not _NAME.fullmatch(name) or name in ("true", "false", "none"):
        raise BadCaseFile(
            line,
            f"the name of the column `{column}` cannot be that of a variable",
            "use ASCII letters, digits and `_`; the first line of a CSV file names the columns",
        )
    return name.lower() if name.lower() in MARKS else name
