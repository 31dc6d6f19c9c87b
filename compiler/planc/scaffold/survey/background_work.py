"""Detection of the field by which a record shows that a worker has processed it.

A worker that has lost its queue still runs, and the API still accepts and shows new records. Only
this field tells that the stack has not recovered.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterator
from typing import Any

from planc.scaffold.request_templates import Place, leaves
from planc.scaffold.stack_facts import Completion

_STATUS = re.compile(r"(?i)\w*(status|state)|phase|stage")
_DONE = "done|processed|completed?|finished|succeeded|shipped|sent|delivered|fulfilled|ready"
_FLAG = re.compile(f"(?i)(is_?)?({_DONE})")
_RESULT = re.compile(f"(?i)(task_|job_)?(result|output)|({_DONE})_?(at|by|on)")
_FINISHED = re.compile(f"(?i:{_DONE}|confirmed|paid)|SUCCESS")
"""In lower case, `success` is usually part of an envelope."""
_UNFINISHED = re.compile(
    r"(?i)\w*(ing|queued?|progress)|new|created|received|accepted|submitted|started|scheduled|active"
    r"|placed|open|retry|delayed|fail\w*|error"
)
_POLL_SECONDS, _SAMPLE_SECONDS, _MAX_SAMPLE = 0.1, 4.0, 30
_STABLE_SECONDS = 2.0

Create = Callable[[], tuple[Any, Callable[[], Any]]]
"""Creates a record. Returns the JSON of the response, and a function that reads the record."""


def find_completion(create: Create, sent: Any, patience: float) -> Completion | None:
    """Return the state that every new record reaches and keeps. `sent` is the request's body."""
    began = time.monotonic()
    response, read = create()
    own = {place[-1] for place, _ in leaves(sent) if place}
    first = (current := _progress(read())) | _progress(response)
    if all(place[-1] in own for place in first):
        return None
    while not (states := [e for e in _finished(first, current) if e[0][-1] not in own]):
        if time.monotonic() > began + patience:
            return None
        time.sleep(_POLL_SECONDS)
        current = _progress(read())
    (place, value), latency = states[0], time.monotonic() - began

    def is_finished(record: Any) -> bool:
        found = _progress(record).get(place)
        return found is not None and value in (None, found)

    # Several records show how fast the worker is, and whether they all end in the same state.
    count, began = min(max(2, int(_SAMPLE_SECONDS / latency)), _MAX_SAMPLE), time.monotonic()
    for each in [create()[1] for _ in range(count)]:
        while not is_finished(each()):
            if time.monotonic() > began + _SAMPLE_SECONDS + patience:
                return None
            time.sleep(_POLL_SECONDS)
    seconds = (time.monotonic() - began) / count
    time.sleep(_STABLE_SECONDS)
    return Completion(place, value, seconds) if is_finished(read()) else None


def _progress(record: Any) -> dict[Place, Any]:
    """Return the fields of a record that may show its progress."""
    return {
        place: value
        for place, value in leaves(record)
        if 0 < len(place) < 3
        and any(each.fullmatch(str(place[-1])) for each in (_STATUS, _FLAG, _RESULT))
    }


def _finished(first: dict[Place, Any], current: dict[Place, Any]) -> Iterator[tuple[Place, Any]]:
    """Yield the fields that show finished work, each with its value, or None if any will do."""
    for place, value in current.items():
        name = str(place[-1])
        if _STATUS.fullmatch(name) and isinstance(value, str):
            has_moved_on = first.get(place, value) != value and not _UNFINISHED.fullmatch(value)
            if has_moved_on or _FINISHED.fullmatch(value):
                yield place, value
        elif _FLAG.fullmatch(name) and value in (True, 1):
            yield place, value
    for place, value in current.items():
        if _RESULT.fullmatch(str(place[-1])) and value and first.get(place) is None:
            yield place, None
