"""The rows of a project's catalogue: what its plans should cover.

A list of ids, or ids with a sentence each below `rows:`, in any number of sections. Ids are as
they are written: `4.10` is no number. One that no plan can name is a row all the same, which nobody
covers; to leave it out would make the rest look complete.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

_COVERABLE = re.compile(r"[A-Za-z_]\w*(-\w+)*")
_IDS = ("id", "name", "key")


def rows_in(text: str) -> dict[str, str]:
    """Return the ids of a catalogue, in its order, with what is said of them, which may be nothing.

    Raises yaml.YAMLError for what is no YAML.
    """
    import yaml

    found: dict[str, str] = {}
    for row, sentence in _rows(yaml.load(text, Loader=yaml.BaseLoader), inside=True):
        found[row] = found.get(row) or sentence
    return found


@dataclass(frozen=True)
class Catalogue:
    """The rows that there are, with the lines of the file that they stand on."""

    file: str
    lines: Mapping[str, int]


def read_catalogue(root: str | os.PathLike[str], file: str | None) -> Catalogue | None:
    """Return the catalogue that planc.yaml names; None without one, or where it is no such file."""
    if file is None:
        return None
    import yaml

    try:
        text = Path(root, file).read_text(encoding="utf-8")
        rows = rows_in(text)
    except (OSError, ValueError, yaml.YAMLError):
        return None
    lines = text.splitlines()
    return Catalogue(file, {row: _line(row, lines) for row in rows})


def _line(row: str, lines: Sequence[str]) -> int:
    word = re.compile(rf"(?<![\w-]){re.escape(row)}(?![\w-])")
    return next((number for number, text in enumerate(lines, 1) if word.search(text)), 1)


def coverable(row: str) -> bool:
    """Say whether a scenario can name a row after `covers`."""
    return _COVERABLE.fullmatch(row) is not None


def _rows(data: Any, *, inside: bool) -> Iterator[tuple[str, str]]:
    """Yield the rows below a node; `inside` says that a list or a text here holds rows."""
    if isinstance(data, list):
        for each in data if inside else ():
            yield from _row(each)
    elif isinstance(data, dict):
        rows = data.get("rows")
        if isinstance(rows, dict):
            yield from ((str(row), _sentence(values)) for row, values in rows.items())
        elif rows is not None:
            yield from _rows(rows, inside=True)
        else:
            for value in data.values():
                yield from _rows(value, inside=False)


def _row(item: Any) -> Iterator[tuple[str, str]]:
    """Yield an item of a list: the id is itself, its field `id`, or the one key that it has."""
    if isinstance(item, dict):
        named = [word for word in _IDS if isinstance(item.get(word), str)]
        if named:
            others = (value for word, value in item.items() if word != named[0])
            yield item[named[0]], next(filter(None, map(_sentence, others)), "")
        else:
            yield from ((str(row), _sentence(values)) for row, values in list(item.items())[:1])
    elif isinstance(item, str) and item.strip():
        yield item.strip(), ""


def _sentence(values: Any) -> str:
    return " ".join(values.split()) if isinstance(values, str) else ""
