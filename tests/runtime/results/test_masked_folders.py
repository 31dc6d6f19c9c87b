"""A sealed folder has no secret in a byte or a name, and planc's own fields are as they were."""

import dataclasses
import enum
import json
import os
import typing
from random import Random

import pytest
from pydantic import BaseModel

from planc_runtime.engine.record.entries import Entry
from planc_runtime.engine.record.facts import Fact
from planc_runtime.results.own_records import RecordRedactor
from planc_runtime.results.redaction import Redactor
from planc_runtime.results.sealing import CHANGES, seal
from planc_runtime.results.summary import ScenarioSummary

only_posix = pytest.mark.skipif(os.name != "posix", reason="it needs links and holes")


def own_words(kind, field="", seen=None):
    """Yield each value that the types of the records prescribe, with the name of its field."""
    seen = set() if seen is None else seen
    if isinstance(kind, typing.TypeAliasType):
        yield from own_words(kind.__value__, field, seen)
    elif typing.get_origin(kind) is typing.Literal:
        yield from ((field, each) for each in typing.get_args(kind))
    elif typing.get_origin(kind):
        for each in typing.get_args(kind):
            yield from own_words(each, field, seen)
    elif isinstance(kind, type) and issubclass(kind, enum.Enum):
        yield from ((field, each.value) for each in kind if isinstance(each.value, str))
    elif isinstance(kind, type) and kind not in seen:
        seen.add(kind)
        if dataclasses.is_dataclass(kind) or issubclass(kind, BaseModel | tuple):
            for name, each in typing.get_type_hints(kind).items():
                yield from own_words(each, name, seen)


def test_no_word_of_a_type_and_no_key_changes_if_it_is_a_password():
    kinds = (Entry, ScenarioSummary, *Fact.__subclasses__())
    words = {each for kind in kinds for each in own_words(kind)}
    assert len(words) > 100

    for field, word in words:
        # The words of `added` are keys.
        record = {field: {word: 1} if field == "added" else word}
        assert RecordRedactor(Redactor([field, word, *word.split()])).record(record) == record


def test_the_users_data_is_masked_even_under_the_names_of_planc():
    row = {"f": "read", "args": ["read"], "value": {"kind": "read", "read": 4821}}

    masked = RecordRedactor(Redactor(["read", "4821"])).record(row)

    assert masked == {"f": "read", "args": ["****"], "value": {"kind": "****", "****": "****"}}


def test_a_history_keeps_only_the_numbers_that_a_checker_computes_with(tmp_path):
    operations = [("login", 4821), ("login", "4821"), ("increment", "7"), ("read", 4821)]
    common = {"args": [], "outcome": "ok", "error": None, "workload": ""}
    rows = [json.dumps({"f": f, "value": value, **common}) for f, value in operations]
    (history := tmp_path / "history.jsonl").write_text("\n".join(rows))

    seal(tmp_path, Redactor(["4821"]))

    values = [json.loads(each)["value"] for each in history.read_text().splitlines()]
    assert values == ["*1**", "*1**", "7", 4821]


@only_posix
@pytest.mark.parametrize("seed", range(10))
def test_no_name_and_no_link_has_a_secret_and_no_file_is_lost(tmp_path, seed):
    draw = Random(seed)
    first, second = ("".join(draw.choices("QXZ479", k=draw.randint(4, 30))) for _ in range(2))
    nested = f"{draw.getrandbits(64):X}/{draw.getrandbits(64):X}"
    data = tmp_path / "data/n1"
    names = [f"sess_{first}", f"sess_{second}", f"{first}/a:{second}.db", nested, "sess_masked"]
    for number, name in enumerate(names):
        (data / name).parent.mkdir(parents=True, exist_ok=True)
        (data / name).write_text(str(number))
    (data / "current").symlink_to(names[1])
    (data / "outside").symlink_to(f"/nowhere/{first}")

    seal(tmp_path, Redactor([first, second, nested, "data", "n1"]))

    paths = list(tmp_path.rglob("*"))
    stored = [*map(str, paths), (tmp_path / CHANGES).read_text(), os.readlink(data / "current")]
    assert [each for each in (first, second, *nested.split("/")) if each in str(stored)] == []
    files = (each for each in data.rglob("*") if each.is_file() and not each.is_symlink())
    assert sorted(each.read_text() for each in files) == list("01234")
    assert (data / "current").read_text() == "1"
    changes = map(json.loads, (tmp_path / CHANGES).read_text().splitlines())
    assert all(
        (tmp_path / each["path"]).exists() for each in changes if each["change"] != "removed"
    )


@only_posix
def test_a_sparse_file_stays_sparse(tmp_path):
    with (tmp_path / "table").open("wb") as file:
        file.seek(300 << 20)
        file.write(b"q7Lw2xVn")
        file.truncate(600 << 20)
    blocks = (tmp_path / "table").stat().st_blocks

    seal(tmp_path, Redactor(["q7Lw2xVn"]))

    with (tmp_path / "table").open("rb") as file:
        assert os.pread(file.fileno(), 10, (300 << 20) - 1) == b"\0********\0"
        status = os.fstat(file.fileno())
    assert (status.st_size, status.st_blocks) == (600 << 20, blocks)
