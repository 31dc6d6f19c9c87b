"""Tolerant reader for JSON Lines files, which a killed run may leave truncated or missing."""

import math
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from planc_runtime.interfaces.exact_json import parse_json


def read_records(path: Path, time: str) -> Iterator[dict[str, Any]]:
    """Yield the valid objects in a file that have a finite number under the key `time`."""
    try:
        file = path.open(encoding="utf-8", errors="replace")
    except OSError:
        return
    with file:
        for line in file:
            try:
                record = parse_json(line)
                if isinstance(record, dict) and math.isfinite(float(record[time])):
                    yield record
            except KeyError, TypeError, ValueError:
                continue
