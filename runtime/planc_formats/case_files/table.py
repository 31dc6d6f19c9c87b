"""The table in a file of cases: its variables, and the values and marks of each row."""

import re
from dataclasses import dataclass
from itertools import islice
from typing import Any

from planc_formats.case_files.csv_records import csv_records
from planc_formats.case_files.json_records import json_records
from planc_formats.case_files.records import (
    MAX_ROWS,
    TAGS,
    XFAIL,
    BadCaseFile,
    Reading,
    Record,
    Written,
)
from planc_host.text_files import NotText, decode_text

MAX_BYTES = 2 * 1024 * 1024
_JSON_SUFFIXES = (".json", ".jsonl", ".ndjson")
_TAG = re.compile(r"[A-Za-z]\w*(-\w+)*")
_SPLIT = "split it, and give each file a scenario"
_SAVE_AS = 'save it as UTF-8, which a spreadsheet calls "CSV UTF-8"'


@dataclass(frozen=True)
class Row:
    line: int
    values: dict[str, Any]
    """JSON values, some of them `Written`, by variable. All rows have the same variables."""
    tags: tuple[str, ...]
    xfail: str


def read_table(name: str, data: bytes, reading: Reading) -> list[Row]:
    """Return the rows of the file `name`, of which there is at least one. Raises BadCaseFile."""
    if len(data) > MAX_BYTES:
        raise BadCaseFile(1, f"the file is larger than {MAX_BYTES // 1024**2} MiB", _SPLIT)
    text, is_json = _decoded(data), name.lower().endswith(_JSON_SUFFIXES)
    records = json_records(text) if is_json else csv_records(text, reading)
    rows = [_row(each) for each in islice(records, MAX_ROWS + 1)]
    if len(rows) > MAX_ROWS:
        raise BadCaseFile(rows[-1].line, f"the file has more than {MAX_ROWS:,} rows", _SPLIT)
    variables = {variable for row in rows for variable in row.values}
    if not variables:
        message = "the file has no rows with values, so the scenario has no tests"
        raise BadCaseFile(1, message, "add a row; the first line of a CSV file names the columns")
    for row in rows:
        if missing := variables - row.values.keys():
            message = f"the row lacks `{min(missing)}`, which another row has"
            raise BadCaseFile(row.line, message, "give each row the same keys; a value may be null")
    return rows


def _decoded(data: bytes) -> str:
    """Return the text with LF, so that a checkout on Windows generates the same module."""
    try:
        return decode_text(data)
    except NotText as error:
        raise BadCaseFile(error.line, f"the file {error}", _SAVE_AS) from None


def _row(record: Record) -> Row:
    values = dict(record.fields)
    tags = _tags(values.pop(TAGS, None), record.line)
    xfail = _reason(values.pop(XFAIL, None), record.line)
    return Row(record.line, values, tags, xfail)


def _tags(value: Any, line: int) -> tuple[str, ...]:
    if value is None:
        return ()
    tags = re.findall(r"[^\s,;]+", value) if isinstance(value, str) else value
    for tag in tags if isinstance(tags, list) else [tags]:
        if not (isinstance(tag, str) and _TAG.fullmatch(tag)):
            help = (
                f"write words such as `slow nightly`, or rename the column `{TAGS}` if it is data"
            )
            shown = tag.text if isinstance(tag, Written) else tag
            raise BadCaseFile(line, f"`{shown}` is not a tag", help)
    return tuple(tags)


def _reason(value: Any, line: int) -> str:
    if not isinstance(value, str | None):
        help = "name the bug, as in `PROJ-123`, or leave it empty for a row that must pass"
        raise BadCaseFile(line, f"`{XFAIL}` needs a reason", help)
    return " ".join((value or "").split())
