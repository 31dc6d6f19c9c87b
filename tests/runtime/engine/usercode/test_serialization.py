"""Tests of serialization for Python processes: data by value, and other objects by reference."""

import collections
import datetime
import decimal
import enum
import pathlib
import uuid
from typing import Any

import pytest

from planc_runtime.engine.nodes.picklable_snapshots import RemoteObject
from planc_runtime.engine.usercode import serialization
from planc_runtime.engine.usercode.object_store import ObjectStore
from planc_runtime.engine.usercode.python_process_client import PythonProcessClient
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.interfaces.frames import Frames, frame
from planc_runtime.interfaces.node import NodeState
from planc_vocabulary.operation_semantics import infer_from_names

Row = collections.namedtuple("Row", "name size")


class Word(str):
    """A type that a library might return."""


class Colour(enum.Enum):
    RED = 1


def there_and_back(thing: Any, store: ObjectStore) -> Any:
    return serialization.unpack(serialization.pack(thing, store.reduce), {})


def test_members_of_enumerations_are_data() -> None:
    assert there_and_back(NodeState.RUNNING, ObjectStore()) is NodeState.RUNNING


@pytest.mark.parametrize(
    "thing",
    [
        [1, {"a": (2.5, None, True)}, {3}, b"b", 1 << 80],
        datetime.datetime(2026, 1, 2, tzinfo=datetime.UTC),
        [decimal.Decimal("1.5"), pathlib.Path("/a"), uuid.UUID(int=7)],
        [Word("w"), Row("a", 1), collections.defaultdict(int, a=1)],
    ],
)
def test_data_comes_back_equal_and_of_plain_types(thing: Any) -> None:
    assert there_and_back(thing, ObjectStore()) == thing


def test_other_objects_stay_in_the_worker_and_can_be_passed_back() -> None:
    store = ObjectStore()
    red, other = there_and_back([Colour.RED, object], store)
    assert (red.text, type(other)) == ("<Colour.RED: 1>", RemoteObject)
    assert store.names["object_ref"](red.number) is Colour.RED


def test_frames_are_reassembled_from_any_chunks() -> None:
    frames, data = (
        Frames(),
        b"".join(frame(serialization.pack(n, ObjectStore().reduce)) for n in range(3)),
    )
    found = [each for at in range(len(data)) for each in frames.feed(data[at : at + 1])]
    assert [serialization.unpack(each, {}) for each in found] == [0, 1, 2]


def test_the_history_is_sent_once_and_then_incrementally() -> None:
    history, store = History(), ObjectStore()
    python = PythonProcessClient("tester", pathlib.Path("log"), history, lambda name: name)

    def seen(thing: Any) -> Any:
        data = serialization.pack(thing, python._reduce)
        news = serialization.pack(python._sync.changes(), python._reduce)
        store.learn(serialization.unpack(news, store.names))
        return serialization.unpack(data, store.names), len(news)

    meaning = infer_from_names("write", ("k", "v"))
    for index in range(50):
        made = Operation(-1, index, "put", ("k", index), 0.0, 0.0, means=meaning)
        history.end(history.begin(made))
    late = history.begin(Operation(-1, 50, "put", ("k", 50), 1.0, 1.0))
    copy, first = seen(history)
    assert copy.operations == history.operations
    late.outcome, late.completed = Outcome.OK, 2.0
    history.end(late)
    again, second = seen(history)
    assert again is copy
    assert copy[50].outcome is Outcome.OK
    assert second < first / 10
    assert (
        serialization.unpack(serialization.pack(copy[3], store.reduce), python._names) is history[3]
    )
