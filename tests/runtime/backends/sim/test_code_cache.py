"""The code cache serves incarnations and forks, and gives each its own copy."""

import dataclasses
import os
from types import CodeType

import pytest

from planc_runtime.backends.sim.processes import code_cache
from planc_runtime.backends.sim.processes.code_cache import CodeCache, dataclasses_compiled_once


def answer() -> CodeType:
    return compile("6 * 7", "<test>", "eval")


def never() -> CodeType:
    raise AssertionError("it was compiled before")


def test_code_is_compiled_once_and_copied() -> None:
    codes = CodeCache()
    first, second = codes.code("answer", answer), codes.code("answer", never)
    assert first is not second
    assert first is not None
    assert second is not None
    assert eval(first) == eval(second) == 42


@pytest.mark.process
def test_what_a_fork_has_compiled_need_not_be_compiled_again() -> None:
    codes = CodeCache()
    codes.share()
    process = os.fork()
    if not process:
        codes.code(("answer", 1), answer)
        os._exit(0)
    assert os.waitpid(process, 0)[1] == 0
    found = codes.code(("answer", 1), never)
    assert found is not None
    assert eval(found) == 42


def test_dataclass_methods_are_compiled_once(monkeypatch) -> None:
    codes = CodeCache()
    monkeypatch.setattr(code_cache, "CODE_CACHE", codes)

    def incarnation() -> type:
        @dataclasses.dataclass(frozen=True, order=True)
        class Vote:
            term: int
            voter: str = "n1"

        return Vote

    with dataclasses_compiled_once():
        first = incarnation()
        monkeypatch.setattr(codes, "_append", lambda key, data: never())
        second = incarnation()
    assert first is not second
    assert first(1) != second(1)
    assert str(second(2)).endswith("Vote(term=2, voter='n1')")
    assert second(1) < second(2)
    assert "exec" not in vars(dataclasses)


@pytest.mark.process
def test_the_parent_learns_which_modules_its_children_import() -> None:
    codes = CodeCache()
    codes.share()
    process = os.fork()
    if not process:
        codes.want("httpx")
        codes.want("httpx._api")
        codes.want("httpx")
        os._exit(0)
    assert os.waitpid(process, 0)[1] == 0
    assert codes.wanted() == ["httpx", "httpx._api"]
    assert codes.code("httpx", answer) is not None
