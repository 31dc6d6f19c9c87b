"""Writer of `messages.jsonl`, the log of the network messages between nodes."""

import json
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from planc_runtime.engine.scenario_folder import writing

NAME = "messages.jsonl"


def write_messages(
    folder: Path, messages: Iterable[Mapping[str, Any]], names: Mapping[str, str]
) -> None:
    """Write the messages to a scenario's folder. No file is created if there are none.

    `names` has the display name of the node on each host.
    """
    encode = json.JSONEncoder(ensure_ascii=False).encode
    rows = [
        encode({**row, **{end: names.get(row[end], row[end]) for end in ("from", "to")}}) + "\n"
        for row in messages
    ]
    if rows:
        path = folder / NAME
        with writing(path), path.open("w", encoding="utf-8", newline="\n") as file:
            file.writelines(rows)
