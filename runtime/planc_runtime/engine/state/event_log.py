"""Writer of `events.jsonl`, the timestamped log of a scenario's events.

On `sim` the file depends only on the plan, the code and the seed: keys are sorted, and nothing
about the host is written.
"""

import json
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import IO, Any

from planc_runtime.engine.scenario_folder import writing
from planc_runtime.history.jsonl import SURROGATE_ERRORS
from planc_runtime.plan.values.value_formatting import as_text
from planc_vocabulary.format_versions import EVENTS

_UNANNOUNCED = ("status", "expectation")
"""These events are frequent, and no display of progress shows them."""


class EventLog:
    """Writer of `events.jsonl`, with one line for each event."""

    def __init__(
        self,
        path: Path,
        clock: Callable[[], float],
        listener: Callable[[dict[str, Any]], None] | None = None,
    ) -> None:
        self._clock = clock
        self._path = path
        self._version_written = False
        self._listener = listener
        with writing(path):
            # Line buffering preserves the last events if the run is killed.
            self._file: IO[str] = path.open(
                "w", encoding="utf-8", errors=SURROGATE_ERRORS, newline="\n", buffering=1
            )

    def now(self) -> float:
        return self._clock()

    def add(self, kind: str, **fields: Any) -> None:
        """Write and announce an event. Raises CannotRun if the file cannot be written."""
        event = self.add_unannounced(kind, fields)
        if self._listener is not None and kind not in _UNANNOUNCED:
            self._listener(event)

    def add_unannounced(self, kind: str, fields: Mapping[str, Any]) -> dict[str, Any]:
        """Write an event and return it. Raises CannotRun if the file cannot be written."""
        event = {"t": round(self._clock(), 6), "kind": kind, **fields}
        if not self._version_written:
            event["version"], self._version_written = EVENTS, True
        try:
            self._write(_encode(event))
        except OSError:
            # Entering the context for every event would cost as much as encoding it.
            with writing(self._path):
                raise
        return event

    def close(self) -> None:
        with writing(self._path):
            self._file.close()

    def _write(self, line: str) -> None:
        self._file.write(line + "\n")


def _json_default(value: object) -> object:
    """Encode a value that JSON cannot represent, without memory addresses or hash order."""
    if isinstance(value, set | frozenset):
        return sorted(value, key=repr)
    return as_text(value) if isinstance(value, bytes) else f"<{type(value).__name__}>"


_encode = json.JSONEncoder(ensure_ascii=False, sort_keys=True, default=_json_default).encode
