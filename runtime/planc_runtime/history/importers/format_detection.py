"""Detection of an imported history's file format, and parsing of its events."""

import re
from collections.abc import Iterator
from typing import Any

from planc_runtime.history.importers.edn import forms
from planc_runtime.history.importers.event_pairing import TYPES
from planc_runtime.history.importers.events import Event, name_of
from planc_runtime.interfaces.exact_json import DECODER

_LOG_LINE = re.compile(
    r"^(?:.*?\s)??:?(?P<process>\d+|nemesis)\s+:(?P<type>invoke|ok|fail|info)\s+:(?P<f>\S+)"
    r"(?:\s+(?P<rest>.*\S))?\s*$"
)
"""A line of Jepsen's log or history.txt: process, type, operation, value and an optional error."""
_EVENT = re.compile(r"\t:(invoke|ok|fail|info)\t")
_WHITESPACE = re.compile(r"\s*")
_MAX_SNIFFED_LINES = 100
"""A log is recognized if one of this many initial lines is an operation."""


def is_importable(head: str) -> bool:
    """Return whether a file that starts with `head` holds the events of another tool."""
    stripped = head.lstrip()
    return _is_json(stripped) or _is_edn(stripped) or _is_log(stripped)


def events_in(text: str) -> Iterator[Event]:
    """Return the events of an imported file. Iteration raises ValueError for malformed input."""
    stripped = text.lstrip()
    if _is_json(stripped):
        return _row_events(_json(stripped))
    return _row_events(forms(text)) if _is_edn(stripped) else _log_events(text)


def _is_json(stripped: str) -> bool:
    """Return whether the text is JSON with events, which have a `type`, and not a planc history."""
    if not re.match(r'(\[\s*)?\{\s*"', stripped):
        return False
    try:
        row, _ = DECODER.raw_decode(stripped, stripped.index("{"))
    except ValueError:
        return False
    return "type" in row and "outcome" not in row


def _is_edn(stripped: str) -> bool:
    return stripped[:1] in {*"[({#;"} and ":type" in stripped


def _is_log(stripped: str) -> bool:
    return any(map(_LOG_LINE.match, stripped.splitlines()[:_MAX_SNIFFED_LINES]))


def _json(text: str) -> Iterator[Any]:
    decoder, position = DECODER, 0
    while (position := _WHITESPACE.match(text, position).end()) < len(text):  # type: ignore[union-attr]
        element, position = decoder.raw_decode(text, position)
        yield element


def _row_events(elements: Iterator[Any]) -> Iterator[Event]:
    """Yield events from a sequence of maps, or from a single list of maps."""
    number = 0
    for element in elements:
        for row in element if isinstance(element, list) else (element,):
            number += 1
            if not isinstance(row, dict) or row.get("type") not in TYPES:
                raise ValueError(
                    f"entry {number} is not an operation: its `type` is not one of {TYPES}"
                )
            yield Event.of_row(row)


def _log_events(text: str) -> Iterator[Event]:
    """Yield the events in a Jepsen log, skipping all other lines."""
    for number, line in enumerate(text.split("\n"), start=1):
        if (found := _LOG_LINE.match(line)) is None:
            if _EVENT.search(line):
                raise ValueError(
                    f"line {number} is an operation without a process number or an `f`"
                )
            continue
        process = found["process"]
        value, *error = [*_parse_values(found["rest"] or "nil"), None][:2]
        yield Event(
            type=found["type"],
            f=name_of(found["f"]),
            value=value,
            process=int(process) if process.isdecimal() else process,
            error=error[0] if error else None,
        )


def _parse_values(rest: str) -> list[Any]:
    try:
        return list(forms(rest))
    except ValueError:
        return [rest]
