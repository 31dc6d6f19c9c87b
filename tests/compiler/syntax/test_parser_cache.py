"""The per-user cache of the serialized parser, and the commands that must not load the parser."""

import os
import pickle
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Barrier

import lark
import pytest

from planc.syntax import parser_cache

GRAMMAR = 'start: "a" "b"'


class CacheFixture:
    """A cache in a temporary directory, with a tiny grammar and a count of parser builds."""

    def __init__(self) -> None:
        self.builds = 0
        self.on_build: Callable[[], object] = lambda: None

    def build(self) -> lark.Lark:
        self.builds += 1
        self.on_build()
        return lark.Lark(GRAMMAR, parser="lalr", lexer="basic")

    def load(self) -> None:
        """Load the parser as a new process would, and check that it works."""
        assert parser_cache.load_parser.__wrapped__().parse("ab").data == "start"

    @property
    def path(self) -> Path:
        path = parser_cache.cache_path()
        assert path is not None
        return path


@pytest.fixture
def saved(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> CacheFixture:
    fixture = CacheFixture()
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setattr(parser_cache, "build_parser", fixture.build)
    return fixture


def test_the_parser_is_built_once(saved: CacheFixture) -> None:
    saved.load()
    saved.load()

    assert saved.builds == 1


def test_another_lark_version_never_loads_the_saved_parser(
    saved: CacheFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    saved.load()
    old = saved.path
    monkeypatch.setattr(lark, "__version__", "0.0.1")
    saved.load()
    assert saved.builds == 2

    old.replace(saved.path)
    saved.load()
    assert saved.builds == 3


def test_a_changed_grammar_is_built_again(
    saved: CacheFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    saved.load()
    monkeypatch.setattr("planc_grammar.build.grammar", lambda: "changed")
    saved.load()

    assert saved.builds == 2


@pytest.mark.parametrize(
    "corrupt",
    [
        lambda data: b"",
        lambda data: data[: len(data) // 2],
        lambda data: data.replace(b'"value":"a"', b'"value":"x"'),
        lambda data: pickle.dumps(data),
    ],
    ids=["empty", "truncated", "valid JSON", "pickle"],
)
def test_a_corrupt_file_is_replaced(saved: CacheFixture, corrupt: Callable[[bytes], bytes]) -> None:
    saved.load()
    saved.path.write_bytes(corrupt(saved.path.read_bytes()))
    saved.load()
    saved.load()

    assert saved.builds == 2


@pytest.mark.only_on("Linux", "macOS")
def test_a_file_that_others_can_write_is_replaced(saved: CacheFixture) -> None:
    saved.load()
    saved.path.chmod(0o666)
    saved.load()
    saved.load()

    assert saved.builds == 2


def test_a_symbolic_link_in_the_cache_is_not_written_through(
    saved: CacheFixture, tmp_path: Path
) -> None:
    target = tmp_path / "notes.txt"
    target.write_text("notes")
    saved.path.parent.mkdir(parents=True)
    saved.path.symlink_to(target)
    saved.load()

    assert target.read_text() == "notes"


def test_the_parser_works_without_a_writable_cache(saved: CacheFixture, tmp_path: Path) -> None:
    (tmp_path / "cache").write_text("A file blocks the directory, even for root.")
    saved.load()
    saved.load()

    assert saved.builds == 2


def test_concurrent_first_runs_leave_one_valid_file(saved: CacheFixture) -> None:
    saved.on_build = Barrier(4, timeout=60).wait
    with ThreadPoolExecutor(4) as pool:
        for future in [pool.submit(saved.load) for _ in range(4)]:
            future.result()
    saved.on_build = lambda: pytest.fail("the saved parser was not used")
    saved.load()

    assert list(saved.path.parent.iterdir()) == [saved.path]


def test_the_oldest_parsers_are_removed(saved: CacheFixture) -> None:
    saved.path.parent.mkdir(parents=True)
    for number in range(30):
        old = saved.path.with_name(f"{number}.json")
        old.touch()
        os.utime(old, (number, number))
    saved.load()

    names = {file.stem for file in saved.path.parent.iterdir()}
    assert names == {saved.path.stem, *map(str, range(15, 30))}


@pytest.mark.process
@pytest.mark.parametrize("verb", ["check", "compile", "list"])
def test_only_a_changed_plan_loads_lark(verb: str, tmp_path: Path) -> None:
    (tmp_path / "planc.yaml").write_text("backend: sim\n")
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans" / "a.plan").write_text('plan "a"\nscenario "b" {\n  wait 1s\n}\n')
    script = (
        "import sys; from planc.cli.main import main\n"
        f"assert main([{verb!r}]) == 0\n"
        "print(sorted({'lark', 'planc.syntax.parser_cache'} & set(sys.modules)))"
    )

    def loaded() -> str:
        output = subprocess.check_output([sys.executable, "-c", script], cwd=tmp_path, text=True)
        return output.splitlines()[-1]

    assert loaded() == "['lark', 'planc.syntax.parser_cache']"
    assert loaded() == "[]"
