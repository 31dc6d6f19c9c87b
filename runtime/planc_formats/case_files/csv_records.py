"""Reader of CSV (RFC 4180), as spreadsheets save it and as people type it."""

import csv
import io
import re
from collections.abc import Iterator
from itertools import islice, zip_longest

from planc_formats.case_files.csv_columns import AS_TEXT, Cell, Column, values_of
from planc_formats.case_files.records import (
    MARKS,
    MAX_ROWS,
    BadCaseFile,
    Reading,
    Record,
    require_unique,
    variable_of,
)

_DECLARED_SEPARATOR = re.compile(r"sep=([,;\t|])(?=\n)")
_FIRST_SEPARATOR = re.compile(r'\s*+(?:"[^"]*"|[^\n",;\t|])*+([,;\t|])')


def csv_records(text: str, reading: Reading) -> Iterator[Record]:
    """Yield the rows below the header. Lines must end with LF. Raises BadCaseFile."""
    declared = _DECLARED_SEPARATOR.match(text)
    found = declared or _FIRST_SEPARATOR.match(text)
    separator = found[1] if found else ","
    all_rows = _rows(text[declared.end() :] if declared else text, separator)
    header = next((row for row in all_rows if not _is_empty(row)), [Cell(1, "")])
    titles = [each.text.strip() for each in header]
    names = [e and variable_of(e.removesuffix(AS_TEXT), header[0].line) for e in titles]
    require_unique([name for name in names if name], header[0].line)
    is_aligned = len(header) > 1 and any(
        e.written != e.written.strip() for e in header if not e.is_quoted
    )
    rows = []
    for row in islice(_cases(all_rows, len(header), reading), MAX_ROWS + 1):
        if [each.text.strip() for each in row] == titles and len(titles) > 1:
            raise BadCaseFile(row[0].line, "the row repeats the header", "remove it")
        _require_fit(row, names, header[0].line)
        row += [Cell(row[0].line, "")] * (len(names) - len(row))
        rows.append([each._replace(is_aligned=is_aligned) for each in row])
    columns = {}
    for name, title, cells in zip(names, titles, zip(*rows, strict=False), strict=False):
        if name in MARKS:
            columns[name] = [each.scalar for each in cells]
        elif name:
            columns[name] = values_of(Column(name, title, cells), separator, reading)
    for at, row in enumerate(rows):
        yield Record(row[0].line, {name: values[at] for name, values in columns.items()})


def _is_empty(row: list[Cell]) -> bool:
    return not any(each.written.strip() or each.is_quoted for each in row)


def _cases(rows: Iterator[list[Cell]], width: int, reading: Reading) -> Iterator[list[Cell]]:
    """A row of empty cells is a case, except at the end, where spreadsheets add such rows."""
    empty: list[list[Cell]] = []
    for row in rows:
        if not _is_empty(row):
            yield from (*empty, row)
            empty = []
        elif len(row) > 1 or width == 1:  # A blank line is a row only in a single column.
            empty.append(row)
    if left_out := next((row for row in empty if len(row) > 1 or row[0].written), None):
        message = "the empty cells at the end of the file get no test"
        help = 'remove their rows, or write `""` in a cell of a row that is a case'
        reading.warn(BadCaseFile(left_out[0].line, message, help))


def _rows(text: str, separator: str) -> Iterator[list[Cell]]:
    lines = io.StringIO(_without_spaces_around_quotes(text, separator)).readlines()
    csv.field_size_limit(max(csv.field_size_limit(), len(text)))
    reader, start = csv.reader(lines, delimiter=separator, strict=True), 0
    try:
        for row in reader:
            # `csv` does not tell which cells were quoted.
            source = "".join(lines[start : reader.line_num])
            yield [Cell(start + 1, each, _in_quotes(each) in source) for each in row or [""]]
            start = reader.line_num
    except csv.Error:
        raise BadCaseFile(
            start + 1,
            "a cell begins with a quote, but does not end with one",
            'enclose the whole cell in quotes, and write `""` for a quote inside it',
        ) from None


def _without_spaces_around_quotes(text: str, separator: str) -> str:
    """People align quoted cells too, but `csv` needs the quotes next to the separators."""
    space, inside = rf"[^\S\n{separator}]*+", rf"[^\n{separator}]"
    return re.sub(rf'(?<!{inside}){space}("(?:[^"]|"")*+"){space}(?!{inside})', r"\1", text)


def _in_quotes(cell: str) -> str:
    return '"' + cell.replace('"', '""') + '"'


def _require_fit(cells: list[Cell], names: list[str], header_line: int) -> None:
    """A row may omit its last cells only if they are marks, and may add only empty ones."""
    line = cells[0].line
    for number, (name, cell) in enumerate(zip_longest(names, cells), 1):
        if cell is None and name and name not in MARKS:
            raise BadCaseFile(
                line,
                f"the row has no cell for the column `{name}`",
                "write a separator even for an empty cell, and remove lines that are not rows",
            )
        if cell is not None and cell.text.strip() and not name:
            raise BadCaseFile(
                line,
                f"cell {number} has no name in the header, which is line {header_line}",
                "begin the file with the names of all columns, without a title above them, and "
                "put quotes around a cell that contains the separator",
            )
