"""The result, the error and the names of columns, which the readers of all formats share."""

import re
from collections.abc import Callable, Collection
from dataclasses import dataclass
from typing import Any

MAX_ROWS = 10_000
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
    """JSON values, some of them `Written`, by variable or mark."""


@dataclass(frozen=True)
class Written:
    """A number or a Boolean that planc would write in another way: `3.10` or `TRUE`."""

    value: float
    text: str


@dataclass(frozen=True)
class Reading:
    """What a scenario does with the columns of its file, and where the warnings go."""

    calculated: Collection[str] = ()
    used_as_values: Collection[str] = ()
    """The names that it uses in any other way than by inserting them into a string."""
    warn: Callable[[BadCaseFile], None] = lambda warning: None


def with_text(value: str | float, text: str) -> Any:
    """Return a value, together with its text if a string would otherwise get another one."""
    if isinstance(value, str):
        return value
    is_whole = isinstance(value, float) and value.is_integer()
    return value if not is_whole and str(value).lower() == text else Written(value, text)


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
