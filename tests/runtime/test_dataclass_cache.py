"""A class from the cache of dataclasses is the class that Python would have compiled."""

import dataclasses
import random
import sys

import pytest

from planc_host import dataclass_cache
from planc_host.dataclass_cache import DataclassCache


@pytest.fixture
def path(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "dont_write_bytecode", False)
    return tmp_path / "cache"


def behaviour(seed, module="planc_host"):
    """Create a random dataclass, and describe its instances. Many share their source text."""
    draw = random.Random(seed)
    names = draw.sample("abc", draw.randint(1, 3))
    fields = [(name, int, dataclasses.field(default=draw.randrange(9))) for name in names]
    options = {name: draw.random() < 0.5 for name in ("frozen", "order", "slots", "kw_only")}
    annotations = {"__annotations__": dict.fromkeys(names, int), "__module__": module}
    body = annotations | {name: field for name, _, field in fields}
    kind = dataclasses.dataclass(**options)(type("Drawn", (), body))
    first, second = kind(), kind(**{names[0]: 4})
    is_less = first < second if options["order"] else None
    return repr(first), first == second, is_less, hash(first) if options["frozen"] else None


def process(path, monkeypatch, seeds, **keywords):
    """Return the behaviours that one process sees, and the number of classes that it compiles."""
    cache, compiled = DataclassCache(str(path)), []

    def counting(*arguments):
        compiled.append(arguments)
        return compile(*arguments)

    with monkeypatch.context() as patch:
        patch.setattr(dataclass_cache, "compile", counting, raising=False)
        patch.setattr(dataclasses, "exec", cache.execute, raising=False)
        seen = [behaviour(seed, **keywords) for seed in seeds]
    cache.save()
    return seen, len(compiled)


def test_a_later_process_compiles_nothing_and_gets_the_same_classes(path, monkeypatch):
    expected = [*map(behaviour, range(60))]

    assert process(path, monkeypatch, range(30)) == (expected[:30], 30)
    assert process(path, monkeypatch, range(30, 60))[0] == expected[30:]
    assert process(path, monkeypatch, range(60)) == (expected, 0)


@pytest.mark.parametrize("damage", [lambda data: data[:-9], lambda _: b"", lambda _: b"N"])
def test_a_damaged_file_is_replaced(path, monkeypatch, damage):
    seen, _ = process(path, monkeypatch, [1])
    path.write_bytes(damage(path.read_bytes()))

    assert process(path, monkeypatch, [1]) == (seen, 1)
    assert process(path, monkeypatch, [1]) == (seen, 0)


def test_a_folder_that_cannot_be_written_is_no_error(path, monkeypatch):
    path.touch()

    assert process(path / "below a file", monkeypatch, [1]) == ([behaviour(1)], 1)


def test_nothing_is_stored_for_other_packages_or_without_bytecode(path, monkeypatch):
    process(path, monkeypatch, [1], module="random")
    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    process(path, monkeypatch, [1])

    assert not path.exists()
