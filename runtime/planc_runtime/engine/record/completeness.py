"""The check that the folder of a run has all that its verdict rests on.

The first line of a record states the lengths of the files, so that any cut shows.
"""

import json
from pathlib import Path

from planc_runtime.engine.record.entries import Comparable
from planc_runtime.engine.record.facts import Progress
from planc_runtime.engine.record.stored_record import COUNTED, HISTORY, count_lines, read_entries
from planc_runtime.results.redaction import RECORD
from planc_runtime.results.summary import FILE_NAME as SUMMARY
from planc_vocabulary.format_versions import RUN_RECORD, require_known
from planc_vocabulary.phrases import plural

_SINCE_RECORDS = "whole_lists"
"""A key that summaries have had since the first release that stored records."""


class Incomplete(ValueError):
    """A file of a run is cut or missing."""


def should_have_record(folder: Path) -> bool:
    """Return whether a folder is that of a scenario, from a release that stores records."""
    if (folder / RECORD).exists():
        return True
    try:
        return _SINCE_RECORDS in json.loads((folder / SUMMARY).read_bytes())
    except OSError, ValueError, TypeError:
        # A folder of the user's may have only a history.
        return (folder / "events.jsonl").exists()


def require_whole(folder: Path) -> None:
    """Raises Incomplete, OSError, or ValueError for a malformed record."""
    if not (folder / RECORD).exists():
        raise Incomplete(f"{folder / RECORD} is missing")
    with (folder / RECORD).open("rb") as file:
        if not (first := file.readline()).endswith(b"\n"):
            raise Incomplete(f"{folder / RECORD} is cut")
    header = json.loads(first)
    require_known(RECORD, header, RUN_RECORD)
    for key, name in COUNTED.items():
        if key in header and (found := count_lines(folder / name)) != header[key]:
            raise _mismatch(folder / name, found, header[key])
    # This also covers a history that did not fit the disk, and release 0.12, which states nothing.
    needed, has_ended = _operations_at_end(folder)
    if "lines" not in header and not has_ended and (folder / "events.jsonl").exists():
        raise Incomplete(f"{folder / RECORD} is cut")
    if (found := count_lines(folder / HISTORY)) < needed:
        raise _mismatch(folder / HISTORY, found, needed)


def _operations_at_end(folder: Path) -> tuple[int, bool]:
    """Return the length of the history when it was stored, and whether the record goes so far."""
    operations = 0
    for entry in read_entries(folder):
        if isinstance(entry, Progress):
            operations = entry.operations
        elif isinstance(entry, Comparable):
            return operations, True
    return operations, False


def _mismatch(path: Path, found: int, stated: int) -> Incomplete:
    if not path.exists():
        return Incomplete(f"{path} is missing")
    return Incomplete(f"{path} has {plural(found, 'line')}, but the run had {stated:,}")
