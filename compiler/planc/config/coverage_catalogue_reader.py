"""Reader of a project's coverage catalogue, the file that lists the requirement IDs that plans
should cover.

A catalogue is a list of IDs, or has any number of sections that map IDs to descriptions under
`rows:`. IDs are strings, so `4.10` is not a number.
"""

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

lazy import yaml

from planc_host.text_files import decode_text

_ID_FIELDS = ("id", "name", "key")


def rows_in(text: str) -> dict[str, str]:
    """Return the IDs in file order, each with its description or "".

    Raise yaml.YAMLError if the text is not YAML.
    """
    found: dict[str, str] = {}
    for row, description in _rows(yaml.load(text, Loader=yaml.BaseLoader), inside=True):
        found[row] = found.get(row) or description
    return found


@dataclass(frozen=True)
class Catalogue:
    """A catalogue file and the line number of each row."""

    file: str
    lines: Mapping[str, int]


def read_catalogue(root: str | os.PathLike[str], file: str | None) -> Catalogue | None:
    """Read the catalogue that planc.yaml names. Return None if it is unset or unreadable."""
    if file is None:
        return None
    try:
        text = decode_text(Path(root, file).read_bytes())
        rows = rows_in(text)
    except OSError, ValueError, yaml.YAMLError:
        return None
    lines = text.splitlines()
    return Catalogue(file, {row: _line(row, lines) for row in rows})


def _line(row: str, lines: Sequence[str]) -> int:
    word = re.compile(rf"(?<![\w.-]){re.escape(row)}(?![\w-]|\.\w)")
    return next((number for number, text in enumerate(lines, 1) if word.search(text)), 1)


def _rows(data: Any, *, inside: bool) -> Iterator[tuple[str, str]]:
    """Yield the rows under a YAML node. `inside` is true if a list at this level contains rows."""
    if isinstance(data, list):
        if inside:
            for each in data:
                yield from _row(each)
    elif isinstance(data, dict):
        rows = data.get("rows")
        if isinstance(rows, dict):
            yield from ((str(row), _description(values)) for row, values in rows.items())
        elif rows is not None:
            yield from _rows(rows, inside=True)
        else:
            for value in data.values():
                yield from _rows(value, inside=False)


def _row(item: Any) -> Iterator[tuple[str, str]]:
    """Yield the row of a list item. Its ID is the item itself, its `id` field or its first key."""
    if isinstance(item, dict):
        id_fields = [word for word in _ID_FIELDS if isinstance(item.get(word), str)]
        if id_fields:
            others = (value for word, value in item.items() if word != id_fields[0])
            yield item[id_fields[0]], next(filter(None, map(_description, others)), "")
        else:
            yield from ((str(row), _description(values)) for row, values in list(item.items())[:1])
    elif isinstance(item, str) and item.strip():
        yield item.strip(), ""


def _description(values: Any) -> str:
    return " ".join(values.split()) if isinstance(values, str) else ""
