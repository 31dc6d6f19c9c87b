"""The JSON form of a record's values.

Each key is a word of planc's, and each text of the user's is a string, as is any number that is
long enough to be a secret. Masking all strings therefore hides the secrets and keeps the structure:

    {"value": {"Place": [{"Aspect.CELL": null}, "jars", "id = 7", "grams"]}}
    {"entry": {"Timed": {"places": {"set": [{"@": 0}]}}}}

A long value has a line of its own, to which later lines refer by its number. So a run that is read
a hundred times, or a statement that each trial sends, is stored once.
"""

import json
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from collections.abc import Set as AbstractSet
from dataclasses import MISSING, fields
from decimal import Decimal
from enum import Enum
from functools import cache
from itertools import batched, chain
from math import isfinite
from operator import is_
from typing import Any

from planc_runtime.engine.record.claims import Heading
from planc_runtime.history import Outcome
from planc_runtime.history.verdict import Concern
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.location import MarkedLocation, SourceLocation
from planc_runtime.plan.statements.overlaps import CallRule, DeclaredJob, KnownHarm
from planc_runtime.races.record import (
    attempts,
    calls,
    changes,
    entries,
    facts,
    flow_requests,
    jobs,
    needs,
    points,
    runs,
    trials,
)
from planc_runtime.races.record.answers import Acknowledgement
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.cells import RandomId, Unordered, WithPresentTime
from planc_runtime.races.record.jobs import UNSTORED
from planc_runtime.races.record.needs import Need
from planc_runtime.races.record.sql_traces import without_literals
from planc_runtime.races.record.stored_values import RequestText, note_secrets_in, stored_reply
from planc_vocabulary.overlaps import Harm, Incident
from planc_vocabulary.sql_errors import Dialect

_SHARED_LENGTH = 40
_LONGEST_PUBLIC_NUMBER = 999
_MAX_DEPTH = 60
_string = json.JSONEncoder(ensure_ascii=False).encode


def _stored_types() -> dict[str, type]:
    own = (attempts, calls, changes, entries, facts, flow_requests, jobs, points, runs, trials)
    defined = (each for module in own for each in vars(module).values() if isinstance(each, type))
    found = [each for each in defined if each.__module__.startswith(f"{__package__}.")]
    found += (Acknowledgement, CallRule, DeclaredJob, Heading, KnownHarm, RequestText)
    found += (Concern, Dialect, Harm, Incident, Outcome, Reply, ReplyClass)
    found += (MarkedLocation, SourceLocation, SqlStatement)
    return {each.__name__: each for each in found if not issubclass(each, Exception)}


_TYPES = _stored_types()
"""A file can name no other type."""
_CONSTANTS: dict[str, object] = {
    **{
        f"{name}.{e.name}": e
        for name, each in _TYPES.items()
        if issubclass(each, Enum)
        for e in each
    },
    **{name: e for name, e in vars(needs).items() if isinstance(e, type) and issubclass(e, Need)},
}


@cache
def _stored_fields(kind: type) -> list[tuple[str, object]]:
    """Return their names and defaults."""
    own = (each for each in fields(kind) if each.metadata != UNSTORED)
    return [
        (e.name, e.default if e.default_factory is MISSING else e.default_factory()) for e in own
    ]


@cache
def _stored_base(kind: type) -> type | None:
    return next((each for each in kind.__mro__ if _TYPES.get(each.__name__) is each), None)


class Encoder:
    def __init__(self) -> None:
        self.lines: list[str] = []
        self._shared: dict[str, str] = {}
        self._shapes: dict[tuple[object, ...], str] = {}
        self._calls: dict[StudiedCall, tuple[int, list[object]]] = {}
        """The number of each call, and its fields as they were last stored."""

    def add(self, entry: object) -> None:
        for call, (_, state) in list(self._calls.items()):
            if not all(map(is_, state, _state_of(call), strict=True)):
                self._store_call(call)
        self.lines.append(f'{{"entry":{self._whole(entry, 0)}}}')

    def _store_call(self, call: StudiedCall) -> None:
        number, _ = self._calls.get(call, (len(self._calls), None))
        self._calls[call] = number, _state_of(call)
        self.lines.append(f'{{"call":[{number},{self._fields(StudiedCall, call, 0)}]}}')

    def _text(self, value: object, depth: int) -> str:
        return self._reference(self._whole(value, depth + 1))

    def _reference(self, text: str) -> str:
        if len(text) < _SHARED_LENGTH:
            return text
        if (reference := self._shared.get(text)) is None:
            reference = self._shared[text] = f'{{"@":{len(self._shared)}}}'
            self.lines.append(f'{{"value":{text}}}')
        return reference

    def _whole(self, value: object, depth: int) -> str:
        if type(value) is str:
            return _string(value)
        if value is None or isinstance(value, bool):
            return _string(value)
        own_type: type = type(value)
        kind = _stored_base(own_type)
        if kind and isinstance(value, Enum):
            return f'{{"{type(value).__name__}.{value.name}":null}}'
        if isinstance(value, int | float | Decimal):
            return _number(value)
        if isinstance(value, str):
            return self._cell(value, depth)
        if isinstance(value, type):
            return f'{{"{value.__name__}":null}}'
        if kind:
            return self._instance(kind, value, depth)
        return self._container(value, depth) if depth < _MAX_DEPTH else _string(str(value))

    def _cell(self, text: str, depth: int) -> str:
        if isinstance(text, WithPresentTime):
            return f'{{"present":{self._list((str(text), text.exact), depth)}}}'
        if isinstance(text, Unordered):
            return f'{{"unordered":{self._list((str(text), text.stored), depth)}}}'
        return f'{{"id":{_string(text)}}}' if isinstance(text, RandomId) else _string(text)

    def _container(self, value: object, depth: int) -> str:
        """Anything else, such as the date in a row of a query, is compared by its text."""
        if isinstance(value, list):
            return self._list(value, depth)
        if isinstance(value, tuple):
            return f'{{"tuple":{self._list(value, depth)}}}'
        if isinstance(value, Mapping):
            tag = "counter" if isinstance(value, Counter) else "map"
            return f'{{"{tag}":{self._list(chain.from_iterable(value.items()), depth)}}}'
        if isinstance(value, AbstractSet):
            return f'{{"set":[{",".join(sorted(self._text(each, depth) for each in value))}]}}'
        return _string(str(value))

    def _list(self, values: Iterable[object], depth: int) -> str:
        return f"[{','.join([self._text(each, depth) for each in values])}]"

    def _instance(self, kind: type, value: object, depth: int) -> str:
        if isinstance(value, SqlStatement):
            return self._statement(value)
        if isinstance(value, StudiedCall):
            if value not in self._calls:
                self._store_call(value)
            return f'{{"call":{self._calls[value][0]}}}'
        if isinstance(value, Reply):
            value = stored_reply(value)
            kind = type(value)
        known = len(self._shared)
        body = self._list(value, 0) if isinstance(value, tuple) else self._fields(kind, value, 0)
        if len(self._shared) > known:
            note_secrets_in(value)
        return f'{{"{kind.__name__}":{body}}}'

    def _fields(self, kind: type, value: object, depth: int) -> str:
        own = ((name, getattr(value, name), default) for name, default in _stored_fields(kind))
        given = (
            f'"{name}":{self._text(e, depth)}' for name, e, default in own if not _is(e, default)
        )
        return f"{{{','.join(given)}}}"

    def _statement(self, statement: SqlStatement) -> str:
        """All but its connection and its time is the same in each run."""
        sql = without_literals(statement) if statement.sql else ""
        shape = (statement.sender, statement.label, sql, statement.changes, statement.commits)
        details = (statement.is_embedded, statement.undoes, statement.dialect, statement.has_failed)
        key = (*shape, *details)
        if (text := self._shapes.get(key)) is None:
            text = self._shapes[key] = self._reference(self._list(key, 0))
        return f'{{"sql":[{text},{self._text(statement.connection, 0)},{statement.time!r}]}}'


def _state_of(call: StudiedCall) -> list[object]:
    return [getattr(call, name) for name, _ in _stored_fields(StudiedCall)]


def _is(value: object, default: object) -> bool:
    """0 is not False, and the fields that `==` leaves out of a dataclass must be stored too."""
    return value is default or (type(value) is type(default) and not value and value == default)


def _number(value: float | Decimal) -> str:
    if isinstance(value, Decimal):
        return f'{{"decimal":"{value}"}}'
    if isinstance(value, int):
        return str(value) if abs(value) <= _LONGEST_PUBLIC_NUMBER else f'{{"int":"{value}"}}'
    return repr(value) if type(value) is float and isfinite(value) else f'{{"float":"{value}"}}'


class Decoder:
    def __init__(self) -> None:
        self._shared: list[object] = []
        self._calls: dict[int, StudiedCall] = {}

    def entries(self, lines: Iterable[str]) -> Iterator[Any]:
        """The calls change as the entries are taken. A malformed line raises any error."""
        for line in lines:
            match json.loads(line):
                case {"value": value}:
                    self._shared.append(self._value(value))
                case {"call": [number, given]}:
                    call = self._calls.setdefault(number, object.__new__(StudiedCall))
                    for name, default in _stored_fields(StudiedCall):
                        setattr(call, name, self._value(given[name]) if name in given else default)
                case row:
                    yield self._value(row["entry"])

    def _value(self, value: Any) -> Any:
        if isinstance(value, list):
            return [self._value(each) for each in value]
        if not isinstance(value, dict):
            return value
        [(tag, body)] = value.items()
        if tag == "@":
            return self._shared[body]
        if tag == "call":
            return self._calls[body]
        if body is None:
            return _CONSTANTS[tag]
        if isinstance(body, dict):
            return _TYPES[tag](**{name: self._value(each) for name, each in body.items()})
        if tag in _TYPES:
            return _TYPES[tag](*self._value(body))
        return _BUILDERS[tag](self._value(body))


def _unless_masked(parse: Callable[[str], object]) -> Callable[[str], object]:
    return lambda text: text if "*" in text else parse(text)


def _with_attribute(kind: type, name: str) -> Callable[[list[str]], object]:
    def build(texts: list[str]) -> object:
        cell = kind(texts[0])
        setattr(cell, name, texts[1])
        return cell

    return build


def _statement_of(parts: list[Any]) -> SqlStatement:
    (sender, label, sql, *effects), connection, time = parts
    return SqlStatement(sender, connection, label, sql, time, *effects)


_BUILDERS: Mapping[str, Callable[[Any], object]] = {
    "tuple": tuple,
    "set": frozenset,
    "map": lambda items: dict(batched(items, 2, strict=True)),
    "counter": lambda items: Counter(dict(batched(items, 2, strict=True))),
    "decimal": _unless_masked(Decimal),
    "int": _unless_masked(int),
    "float": _unless_masked(float),
    "id": RandomId,
    "present": _with_attribute(WithPresentTime, "exact"),
    "unordered": _with_attribute(Unordered, "stored"),
    "sql": _statement_of,
}
