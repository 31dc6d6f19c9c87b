"""Writer that merges the logs of all nodes into one file in time order.

Lines are ordered by time, and lines with equal times in the order of writing. This is also a causal
order.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

NAME = "log.txt"
LINE_TIMES = "lines.jsonl"
"""The temporary file with the time of each line, which is deleted after merging."""


def write_merged_log(folder: Path) -> None:
    """Merge the logs in a scenario's folder, using the recorded times at which they grew."""
    found = sorted(_pieces(folder), key=lambda each: each[0])
    (folder / LINE_TIMES).unlink(missing_ok=True)
    if not found:
        return
    widest = max(len(node) for _, node, _ in found)
    with (folder / NAME).open("w", encoding="utf-8", newline="\n") as file:
        for second, node, text in found:
            for line in text.splitlines():
                file.write(f"{second:12.6f}  {node:<{widest}}  {line}\n")


def _pieces(folder: Path) -> Iterator[tuple[float, str, str]]:
    """Yield each piece of output as (time, node, text)."""
    contents: dict[str, bytes] = {}
    begins: dict[str, int] = {}
    try:
        rows = (folder / LINE_TIMES).read_text("utf-8").splitlines()
        for row in map(json.loads, rows):
            name, size = row["log"], row["size"]
            if name not in contents:
                contents[name] = (folder / "logs" / name).read_bytes()
            begin = begins.get(name, 0)
            # A recorded size may be in the middle of a line.
            end = begins[name] = max(begin, contents[name].rfind(b"\n", begin, size) + 1)
            if end > begin:
                text = contents[name][begin:end].decode("utf-8", "replace")
                yield row["t"], name.removesuffix(".log"), text
    except OSError:
        return
