"""The type of a CSV column, which all its cells decide together."""

import re
from collections.abc import Sequence
from typing import Any, NamedTuple

from planc_formats.case_files.records import BadCaseFile, Reading, with_text
from planc_vocabulary.decimals import parse_decimal

AS_TEXT = ":text"
_NUMBER = re.compile(r"-?(?:0|[1-9][0-9]{0,99})(\.[0-9]+)?")
_FORMATTED_NUMBER = re.compile(r"-?[0-9][0-9.]*+(?:,[0-9][0-9,.]*+|[0-9,]*+[eE][-+][0-9]+)")
"""A spreadsheet writes `1,234` for two different numbers, and `1.2E+11` for a truncated one."""
_THOUSANDS = re.compile(r"-?[1-9][0-9]{0,2}\.[0-9]{3}")
"""Where spreadsheets separate cells with semicolons, they write `1.200` for 1200."""
_DECIMAL_COMMA = re.compile(r"-?(?:0|[1-9][0-9]{0,99}|[1-9][0-9]{0,2}(?:\.[0-9]{3})+),[0-9]+")
"""There, they also write `12,50` and `1.200,50`."""


class Cell(NamedTuple):
    line: int
    written: str
    is_quoted: bool = False
    is_aligned: bool = False
    """Whether the spaces around it are only the layout of its file."""

    @property
    def text(self) -> str:
        return self.written.strip() if self.is_aligned and not self.is_quoted else self.written

    @property
    def scalar(self) -> str | float | bool:
        """Quotes do not affect the type, because a spreadsheet adds and drops them."""
        word = self.written if self.is_quoted else self.written.strip()
        if word.lower() in ("true", "false"):
            return word.lower() == "true"
        if number := _NUMBER.fullmatch(word):
            return parse_decimal(word) if number[1] else int(word)
        return self.text


class Column(NamedTuple):
    name: str
    title: str
    cells: Sequence[Cell]


def values_of(column: Column, separator: str, reading: Reading) -> list[Any]:
    """Return the value of each cell. An empty one is a string in any column. Raises BadCaseFile."""
    if column.title.endswith(AS_TEXT):
        return [each.written for each in column.cells]
    as_written = column
    if separator == ";":
        column = _with_decimal_points(column)
    _require_none(_FORMATTED_NUMBER, column)
    filled = [each for each in column.cells if each.text.strip()]
    if len(set(map(_kind, filled))) > 1 and column.name not in reading.calculated:
        _warn_of_mixture(column, filled, reading)
        return [each.text for each in as_written.cells]
    if separator == ";":
        _require_none(_THOUSANDS, as_written)
    return [with_text(each.scalar, each.text) for each in column.cells]


def _with_decimal_points(column: Column) -> Column:
    """Convert the decimal commas. Beside `1.5`, the comma of `1,200` may group digits instead."""
    numbers = (_NUMBER.fullmatch(each.written.strip()) for each in column.cells)
    if any(each and each[1] for each in numbers):
        return column
    return column._replace(
        cells=[
            each._replace(written=each.written.replace(".", "").replace(",", "."))
            if _DECIMAL_COMMA.fullmatch(each.written.strip())
            else each
            for each in column.cells
        ]
    )


def _kind(cell: Cell) -> str:
    return {str: "string", bool: "Boolean"}.get(type(cell.scalar), "number")


def _require_none(ambiguous: re.Pattern[str], column: Column) -> None:
    for cell in column.cells:
        if ambiguous.fullmatch(text := cell.written.strip()):
            raise BadCaseFile(
                cell.line,
                f"`{text}` in the column `{column.title}` is ambiguous",
                "write a number like `1200` or `1.2`, or name the column "
                f"`{column.title}{AS_TEXT}`",
            )


def _warn_of_mixture(column: Column, filled: Sequence[Cell], reading: Reading) -> None:
    """The type matters only outside of strings. Digits such as `01067` are plainly a code."""
    if column.name not in reading.used_as_values or all(e.text.strip().isdigit() for e in filled):
        return
    typed = next(each for each in filled if _kind(each) != "string")
    other = next(each for each in filled if _kind(each) != _kind(typed))
    reading.warn(
        BadCaseFile(
            other.line,
            f"`{other.text}` makes the column `{column.title}` one of strings, so `{typed.text}` "
            f"in line {typed.line} is no {_kind(typed)}",
            f"name the column `{column.title}{AS_TEXT}` if you mean that, or use a JSON file, in "
            "which each value has its own type",
        )
    )
