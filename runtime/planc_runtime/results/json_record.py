"""Base class of the JSON result files, with functions that read and write them with a format
version.
"""

import json
from collections.abc import Container, Iterator
from enum import StrEnum
from pathlib import Path
from typing import Any, ClassVar

from pydantic import BaseModel, ConfigDict, field_validator

from planc_formats.migrations import Migrations, upgrade
from planc_host.atomic_files import write_atomically
from planc_runtime.interfaces.text_conversion import printable
from planc_vocabulary.format_versions import require_known


class Record(BaseModel):
    """A stored record. Keys that a newer writer has added are ignored."""

    model_config = ConfigDict(
        extra="ignore",
        ser_json_inf_nan="strings",
        allow_inf_nan=True,
        populate_by_name=True,
        # A process uses few of the record types, so each is compiled on first use.
        defer_build=True,
    )
    migrations: ClassVar[Migrations] = {}
    """The conversions of a file that has this record and comes from an earlier release."""

    @field_validator("*", mode="before")
    @classmethod
    def _printable(cls, value: Any) -> Any:
        return _printable(value)


def read_record[R: Record](path: Path, kind: type[R], version: int) -> R:
    """Read a record of any format version up to `version`, and convert it into today's shape.

    Raises OSError, UnsupportedVersion for a later version, and ValueError for a malformed file.
    """
    document = json.loads(path.read_text(encoding="utf-8"))
    require_known(path.name, document, version)
    upgrade(document, kind.migrations)
    return kind.model_validate(document)


def find_record[R: Record](path: Path, kind: type[R], version: int) -> R | None:
    """Read a record, or return None if the file is missing, malformed or of a later version."""
    try:
        return read_record(path, kind, version)
    except OSError, ValueError:
        return None


def write_record(path: Path, record: Record, exclude: set[str] | None = None) -> None:
    """Write a record atomically. Raises OSError."""
    write_atomically(path, record.model_dump_json(indent=2, by_alias=True, exclude=exclude) + "\n")


def build_validators(names: Container[str] | None = None) -> None:
    """Compile some imported record types, or all, so that forked processes do not repeat it."""
    for kind in _record_types():
        if names is None or kind.__name__ in names:
            kind.model_rebuild()


def built_validators() -> set[str]:
    """Return the names of the record types that this process has compiled."""
    return {kind.__name__ for kind in _record_types() if kind.__pydantic_complete__}


def _record_types(base: type[Record] = Record) -> Iterator[type[Record]]:
    for kind in base.__subclasses__():
        yield kind
        yield from _record_types(kind)


def _printable(value: Any) -> Any:
    """Make every string in a value printable. Any of them may hold a response of the system."""
    match value:
        case str() if not isinstance(value, StrEnum):
            return printable(value)
        case dict():
            return {_printable(key): _printable(each) for key, each in value.items()}
        case list():
            return [_printable(each) for each in value]
        case tuple():
            return tuple(map(_printable, value))
        case _:
            return value
