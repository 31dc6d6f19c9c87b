"""Reader of CSV (RFC 4180), as spreadsheets save it and as people type it.

The module `csv` does not tell which cells were quoted, and so cannot drop only the spaces that
align a column. It also rejects a space after a closing quote.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import zip_longest
from typing import NamedTuple

from planc_formats.case_files.records import MARKS, BadCaseFile, Record, require_unique, variable_of

_AS_TEXT = ":text"
_QUOTED = r'"((?:[^"]|"")*+)"'
_DECLARED_SEPARATOR = re.compile(r"sep=([,;\t|])(?=\n)")
_FIRST_SEPARATOR = re.compile(r'\s*+(?:"[^"]*"|[^\n",;\t|])*+([,;\t|])')
_NUMBER = re.compile(r"-?(?:0|[1-9][0-9]{0,99})(\.[0-9]+)?")
_FORMATTED_NUMBER = re.compile(r"-?[0-9][0-9.]*+(?:,[0-9][0-9,.]*+|[0-9,]*+[eE][-+][0-9]+)")
"""A spreadsheet writes `1,234` for two different numbers, and `1.2E+11` for a truncated one."""


class _Cell(NamedTuple):
    written: str
    is_quoted: bool = False

    @property
    def text(self) -> str:
        return self.written if self.is_quoted else self.written.strip()


def csv_records(text: str) -> Iterator[Record]:
    """Yield the rows below the header. Lines must end with LF. Raises BadCaseFile."""
    rows = (row for row in _rows(text) if any(e.text or e.is_quoted for e in row[1]))
    header_line, header = next(rows, (1, []))
    titles = [each.text.strip() for each in header]
    names = [e and variable_of(e.removesuffix(_AS_TEXT), header_line) for e in titles]
    require_unique([name for name in names if name], header_line)
    for line, cells in rows:
        if [each.text.strip() for each in cells] == titles and len(titles) > 1:
            raise BadCaseFile(line, "the row repeats the header", "remove it")
        _require_fit(cells, names, line, header_line)
        columns = zip(names, titles, cells, strict=False)
        yield Record(line, {name: _value(e, title, line) for name, title, e in columns if name})


def _rows(text: str) -> Iterator[tuple[int, list[_Cell]]]:
    declared = _DECLARED_SEPARATOR.match(text)
    found = declared or _FIRST_SEPARATOR.match(text)
    separator = re.escape(found[1] if found else ",")
    space = rf"[^\S\n{separator}]*+"
    cell = re.compile(
        rf'(?:{space}{_QUOTED}{space}|(?!{space}")([^\n{separator}]*+))(?:({separator})|\n|\Z)'
    )
    position, line = declared.end() if declared else 0, 1
    while position < len(text):
        first_line, cells, has_more = line, [], True
        while has_more:
            if (match := cell.match(text, position)) is None:
                raise BadCaseFile(
                    line,
                    "a cell begins with a quote, but does not end with one",
                    'enclose the whole cell in quotes, and write `""` for a quote inside it',
                )
            quoted, plain, has_more = match[1], match[2], bool(match[3])
            cells.append(_Cell(plain) if quoted is None else _Cell(quoted.replace('""', '"'), True))
            position, line = match.end(), line + match[0].count("\n")
        yield first_line, cells


def _require_fit(cells: list[_Cell], names: list[str], line: int, header_line: int) -> None:
    """A row may omit its last cells only if they are marks, and may add only empty ones."""
    for number, (name, cell) in enumerate(zip_longest(names, cells), 1):
        if cell is None and name and name not in MARKS:
            raise BadCaseFile(
                line,
                f"the row has no cell for the column `{name}`",
                "write a separator even for an empty cell, and remove lines that are not rows",
            )
        if cell is not None and cell.text and not name:
            raise BadCaseFile(
                line,
                f"cell {number} has no name in the header, which is line {header_line}",
                "begin the file with the names of all columns, without a title above them, and "
                "put quotes around a cell that contains the separator",
            )


def _value(cell: _Cell, title: str, line: int) -> str | float | bool:
    """Quotes do not affect the type, because a spreadsheet adds and drops them when it saves."""
    text = cell.text
    if title.endswith(_AS_TEXT):
        return cell.written
    if text.lower() in ("true", "false"):
        return text.lower() == "true"
    if number := _NUMBER.fullmatch(text):
        return float(text) if number[1] else int(text)
    if _FORMATTED_NUMBER.fullmatch(text):
        raise BadCaseFile(
            line,
            f"`{text}` in the column `{title}` is ambiguous",
            f"write a number like `1234.5`, or name the column `{title}{_AS_TEXT}`",
        )
    return text
