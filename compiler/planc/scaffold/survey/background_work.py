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
_WAITING = re.compile(r"(?i)pending|(en)?queued|processing|waiting|running|started|in.progress")
_FIRST_SAMPLE = 3
_POLL_SECONDS, _SAMPLE_SECONDS, _MAX_SAMPLE = 0.1, 4.0, 30
_STABLE_SECONDS = 2.0

Create = Callable[[], tuple[Any, Callable[[], Any]]]
"""Creates a record. Returns the JSON of the response, and a function that reads the record."""


def find_completion(
    create: Create, sent: Any, patience: float, backlog: float = 0.0
) -> Completion | None:
    """Return the state that finished records reach and keep. `sent` is the request's body.

    A record that says that it waits gets `backlog` more seconds, for the jobs ahead of it.
    """
    began = time.monotonic()
    response, read = create()
    # A field that the write itself sets says nothing about a worker.
    own = {place[-1] for place, _ in leaves(sent) if place}
    own |= {place[-1] for place, _ in _finished({}, _progress(response))}

    def progress(record: Any) -> dict[Place, Any]:
        return {place: each for place, each in _progress(record).items() if place[-1] not in own}

    if not (first := (earliest := progress(read())) | progress(response)):
        return None
    at_once = list(_finished({}, first))
    is_queued = any(_WAITING.fullmatch(str(each)) for each in first.values())
    is_open = is_queued or any(each is False for each in first.values())
    patience = patience + backlog * is_queued if is_open or not at_once else 0
    # The stack may lose the first job.
    reads = [read, *(create()[1] for _ in range(_FIRST_SAMPLE - 1))]
    while True:
        states = [(e, each) for each in reads for e in _finished(first, progress(each()))]
        moved = [each for each in states if each[0] not in at_once]
        if moved or time.monotonic() > began + patience:
            break
        time.sleep(_POLL_SECONDS)
    if not states or (is_open and not moved):
        return None
    ((place, value), read), latency = (moved or states)[0], time.monotonic() - began

    def is_finished(record: Any) -> bool:
        found = _progress(record).get(place)
        return found is not None and value in (None, found)

    # Several records show how fast the worker is, and whether they all end in the same state.
    count = min(max(2, int(_SAMPLE_SECONDS / latency)), _MAX_SAMPLE)
    last = began = time.monotonic()
    left = [create()[1] for _ in range(count)]
    was_pending = bool(moved) or not is_finished(left[-1]())
    while left and time.monotonic() < began + _SAMPLE_SECONDS + patience:
        before, left = len(left), [each for each in left if not is_finished(each())]
        last = time.monotonic() if len(left) < before else last
        time.sleep(_POLL_SECONDS * bool(left))
    # A record that still waits is a lost job, for which the check must stay.
    waiting = (None, False, first.get(place), earliest.get(place))
    ends = [progress(each()).get(place) for each in left]
    if any(e not in (*waiting, value) and not _WAITING.fullmatch(str(e)) for e in ends):
        return None
    seconds = (last - began) / (count - len(left)) if len(left) < count else latency
    time.sleep(_STABLE_SECONDS)
    return Completion(place, value, seconds, was_pending) if is_finished(read()) else None


def is_pending(record: Any, sent: Any) -> bool:
    """Return whether a field that the request did not set says that a record awaits work."""
    own = {place[-1] for place, _ in leaves(sent) if place}
    fields = (value for place, value in _progress(record).items() if place[-1] not in own)
    return any(each is False or _WAITING.fullmatch(str(each)) for each in fields)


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
