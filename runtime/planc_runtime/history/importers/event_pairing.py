"""Pairing of Jepsen's invocation and completion events into operations.

Jepsen records an operation as two maps with `type`, `f`, `value` and `process`. An operation that
completes as `info`, or never completes, is indeterminate. The order of the events in the file takes
precedence over their timestamps.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import count
from typing import Any

from planc_formats.migrations import upgrade_error
from planc_runtime.history.history import History
from planc_runtime.history.importers.drain_expansion import with_drains_expanded
from planc_runtime.history.importers.events import Event, name_of
from planc_runtime.history.importers.value_decoding import Encoding, infer_encoding
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.phrases import first_few

_OUTCOMES = {"ok": Outcome.OK, "fail": Outcome.FAIL, "info": Outcome.UNKNOWN}
TYPES = ("invoke", *_OUTCOMES)
_NANOSECONDS = 1e9
_STEP = 0.001
"""The interval in seconds between events that have no timestamps."""
_MAX_LISTED = 5


@dataclass(slots=True)
class Import:
    """The options of one import, and its notes on what was left out or assumed."""

    ignored: Collection[str] = ()
    """Names of operations to leave out."""
    verbatim: bool = False
    """Whether drains stay single operations, as a custom model expects."""
    notes: list[str] = field(default_factory=list)


@dataclass(slots=True)
class _Pair:
    invoked: Event | None
    began: int
    process: int
    ended: int = -1
    completed: Event | None = None


def history_of(
    events: Iterable[Event], *, keyed: bool | None = None, importing: Import | None = None
) -> History:
    """Build a history from events, omitting those of the nemesis.

    `keyed` states whether values are pairs of a key and a value, as in `jepsen.independent`. Raises
    ValueError if it is None and cannot be inferred.
    """
    importing = importing or Import()
    retained = _client_events(events, importing)
    pairs = _paired(retained, _numbers(retained, importing.notes))
    if not pairs:
        raise ValueError("it contains no operations")
    encoding = infer_encoding([(pair.invoked, pair.completed) for pair in pairs], keyed)
    if keyed is None and encoding.keyed:
        importing.notes.append(
            "values were read as pairs of a key and a value; --keyed no reads them whole"
        )
    timestamps = _timestamps(retained)
    operations = [_operation(n, pair, encoding, timestamps) for n, pair in enumerate(pairs)]
    return History(operations if importing.verbatim else with_drains_expanded(operations))


def _client_events(events: Iterable[Event], importing: Import) -> list[Event]:
    """Return the events of the clients, and note which others were left out."""
    retained, left_out = [], Counter[str]()
    ignored = set(map(name_of, importing.ignored))
    for event in events:
        if event.process == "nemesis":
            left_out["the nemesis"] += 1
        elif event.f in ignored:
            left_out[f"`{event.f}`"] += 1
        else:
            retained.append(event)
    for name, times in left_out.items():
        events_were = f"event of {name} was" if times == 1 else f"events of {name} were"
        importing.notes.append(f"{times:,} {events_were} left out")
    return retained


def _numbers(events: Sequence[Event], notes: list[str]) -> dict[Any, int]:
    """Return a number for each process, keeping its own number if it has one."""
    names = dict.fromkeys(event.process for event in events if event.process is not None)
    numbers: dict[Any, int] = {name: name for name in names if type(name) is int}
    for name in names:
        if isinstance(name, str) and name.isdecimal() and int(name) not in numbers:
            numbers[name] = int(name)
    others = [name for name in names if name not in numbers]
    numbers |= zip(others, count(max(numbers.values(), default=-1) + 1), strict=False)
    if others:
        renamed = (f"{name} is client {numbers[name]}" for name in others)
        notes.append(f"process {first_few(renamed, _MAX_LISTED)}")
    return numbers


def _paired(events: Iterable[Event], numbers: Mapping[Any, int]) -> list[_Pair]:
    """Pair each completion with its invocation. One without an invocation starts at the first
    event.
    """
    pairs: list[_Pair] = []
    open_: dict[Any, _Pair] = {}
    # An operation without a process gets a client of its own.
    spare = count(max(numbers.values(), default=-1) + 1)
    for position, event in enumerate(events):
        pair = None if event.type == "invoke" else open_.pop(event.process, None)
        if pair is None:
            pair = _Pair(None, 0, next(spare) if event.process is None else numbers[event.process])
            pairs.append(pair)
        if event.type == "invoke":
            pair.invoked, pair.began = event, position
            open_[event.process] = pair
        else:
            pair.completed, pair.ended = event, position
    return sorted(pairs, key=lambda pair: pair.began)


def _timestamps(events: list[Event]) -> list[float]:
    """Return the time of each event in seconds, made monotonic."""
    if any(event.time is None for event in events):
        return [position * _STEP for position in range(len(events))]
    timestamps, latest = [], 0.0
    for event in events:
        latest = max(latest, (event.time or 0.0) / _NANOSECONDS)
        timestamps.append(latest)
    return timestamps


def _operation(index: int, pair: _Pair, encoding: Encoding, timestamps: list[float]) -> Operation:
    invoked, completed = pair.invoked, pair.completed
    outcome = Outcome.UNKNOWN if completed is None else _OUTCOMES[completed.type]
    event = invoked or completed
    assert event is not None
    decoded = encoding.read(event, completed if outcome is Outcome.OK else None)
    text = None if completed is None or completed.error is None else str(completed.error)
    error, error_class = upgrade_error(outcome.value, text, None)
    began = timestamps[pair.began]
    return Operation(
        index=index,
        process=pair.process,
        f=decoded.f,
        args=decoded.args,
        intended=began,
        invoked=began,
        completed=None if completed is None else timestamps[pair.ended],
        outcome=outcome,
        value=decoded.value,
        error=error,
        error_class=None if error_class is None else ReplyClass(error_class),
        node=None if event.node is None else str(event.node),
        began=pair.began,
        ended=pair.ended,
    )
