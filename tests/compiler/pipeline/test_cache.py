"""The compilation cache, which must be used exactly while its inputs are unchanged."""

import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from tests.compiler.pipeline.conftest import LIBRARY, PLAN, Files

from planc import cache
from planc.pipeline import build, check, compile
from planc_host.cache_files import PROJECT_CACHE
lazy import planc
lazy import planc_grammar
lazy import planc_host


class Counting:
    """Counts the plans that are actually built."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.built: list[str] = []
        original = build.Build.plan

        def plan(this: Any, path: str, *, modules: bool) -> cache.CacheEntry:
            self.built.append(path)
            return original(this, path, modules=modules)

        monkeypatch.setattr(build.Build, "plan", plan)

    def taken(self) -> list[str]:
        built, self.built = self.built, []
        return built


@pytest.fixture
def counting(monkeypatch: pytest.MonkeyPatch) -> Counting:
    return Counting(monkeypatch)


def test_an_unchanged_plan_is_not_built_again(project: Files, counting: Counting) -> None:
    first = compile(root=project.root)
    assert counting.taken() == ["plans/store/first.plan", "plans/store/systems/store.plan"]

    second = compile(root=project.root)

    assert counting.taken() == []
    assert [each.text for each in second.plans] == [each.text for each in first.plans]
    assert [each.index for each in second.plans] == [each.index for each in first.plans]


def test_a_changed_library_changes_its_plans(project: Files, counting: Counting) -> None:
    compile(root=project.root)
    counting.taken()

    project.write("plans/store/systems/store.plan", LIBRARY.replace("8000", "9000"))

    assert "9000" in (compile(root=project.root).plans[1].text or "")
    assert len(counting.taken()) == 2


def test_a_change_with_the_same_size_and_time_invalidates(project: Files) -> None:
    path = project.root / "plans/store/first.plan"
    compile(root=project.root)
    before = path.stat()

    path.write_text(PLAN.replace("10/s", "20/s"))
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))

    assert "20/s" in (compile(root=project.root).plans[0].text or "")


def test_a_new_shadowing_library_invalidates(project: Files) -> None:
    """`use` searches the plan's directory first, so a new file there takes precedence."""
    project.write("shared.plan", 'library "far"\nlet size = 3\n')
    project.write("plans/a/x.plan", 'plan "x"\nuse "shared.plan"\nscenario "s" {\n  wait 1s\n}\n')
    assert not check(root=project.root).has_errors

    project.write("plans/a/shared.plan", 'plan "not a library"\n')

    assert "PLC0238" in [each.code for each in check(root=project.root).diagnostics]


def test_a_retargeted_link_invalidates(project: Files) -> None:
    project.write("one.plan", 'library "l"\nlet size = 3\n')
    project.write("two.plan", 'library "l"\nlet size = 4\n')
    link = project.root / "link.plan"
    link.symlink_to("one.plan")
    text = 'plan "x"\nuse "link.plan"\nscenario "s" {\n  expect size == 3\n}\n'
    path = project.write("plans/x.plan", text)
    before = compile([path], root=project.root).plans[0].text

    link.unlink()
    link.symlink_to("two.plan")

    assert compile([path], root=project.root).plans[0].text != before


def test_errors_are_not_cached(project: Files, counting: Counting) -> None:
    project.write("plans/store/first.plan", PLAN.replace("raft_kv", "raft_kw"))
    check(root=project.root)
    counting.taken()

    again = check(root=project.root)

    assert counting.taken() == ["plans/store/first.plan"]
    assert again.has_errors


def test_warnings_are_cached(project: Files, counting: Counting) -> None:
    project.write("plans/empty.plan", 'plan "nothing yet"\n')
    first = check(root=project.root).diagnostics
    counting.taken()

    assert check(root=project.root).diagnostics == first
    assert counting.taken() == []
    assert [each.code for each in first] == ["PLC0238"]


def test_a_changed_compiler_invalidates(
    project: Files, counting: Counting, monkeypatch: pytest.MonkeyPatch
) -> None:
    compile(root=project.root)
    counting.taken()

    monkeypatch.setattr(cache, "this_compiler", lambda: "another")
    compile(root=project.root)

    assert len(counting.taken()) == 2


@pytest.mark.parametrize("damage", [b"", b"\xff\xfe", b"\n\n", b"{}" * 1000])
def test_a_corrupt_entry_is_ignored(project: Files, damage: bytes) -> None:
    expected = compile(root=project.root).plans[0].text
    for entry in (project.root / PROJECT_CACHE).iterdir():
        entry.write_bytes(entry.read_bytes()[:100] + damage if damage else b"")

    assert compile(root=project.root).plans[0].text == expected


def test_check_then_compile_gives_modules(project: Files) -> None:
    check(root=project.root)

    assert compile(root=project.root).plans[0].text is not None


def test_concurrent_compilations_agree(project: Files) -> None:
    alone = compile(root=project.root, cache=False).plans[0].text

    with ThreadPoolExecutor(4) as pool:
        futures = [pool.submit(lambda: compile(root=project.root)) for _ in range(8)]
        texts = {future.result().plans[0].text for future in futures}

    assert texts == {alone}
    assert not [each for each in (project.root / PROJECT_CACHE).iterdir() if "." in each.name]


def test_an_unwritable_cache_is_ignored(project: Files) -> None:
    project.write(".planc", "a file where a folder should be")

    assert not compile(root=project.root).has_errors


@pytest.mark.process
def test_nothing_heavy_is_imported_while_nothing_changes(project: Files) -> None:
    """The usual `planc check` must cost little more than starting Python."""
    check(root=project.root)
    script = (
        "import sys; from planc.pipeline import check\n"
        f"assert check(root={str(project.root)!r}).clean\n"
        "print(*sorted(set(sys.modules)))"
    )
    done = subprocess.run(
        [sys.executable, "-S", "-c", script],
        env={"PYTHONPATH": os.pathsep.join(_source_roots())},
        capture_output=True,
        text=True,
        check=True,
    )

    heavy = {"pydantic", "jinja2", "lark", "dataclasses", "inspect", "re", "json", "typing"}
    assert heavy.isdisjoint(done.stdout.split())


def _source_roots() -> list[str]:
    return [str(Path(package.__path__[0]).parent) for package in (planc, planc_grammar, planc_host)]


@pytest.mark.parametrize("package", ["planc", "planc_grammar", "planc_vocabulary"])
def test_every_package_of_the_compiler_is_in_its_hash(
    package: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(f"{package}.__path__", [str(tmp_path)])
    before = cache.compiler_hash()
    (tmp_path / "table.py").touch()
    assert cache.compiler_hash() != before


def test_the_errors_of_one_plan_do_not_hide_those_of_the_next(project: Files) -> None:
    project.write("plans/a.plan", 'plan "a"\n' + "let a = 1\n" * 1100)
    project.write("plans/b.plan", 'plan "b"\nscenario "b" { expect nothing > 0 }\n')

    found = compile(root=project.root).diagnostics

    assert "PLC0201" in {each.code for each in found if each.span.path == "plans/b.plan"}
