"""A power cut names what it rolls back, can be limited to some files, and respects `sync`."""

import sys
from pathlib import Path
from typing import Any

import pytest
from tests.runtime.backends.sim.conftest import Stage as SimStage
from tests.runtime.backends.sim.test_disk import HEAD
from tests.runtime.linux.host_faults.conftest import Stage, line_in
from tests.runtime.linux.host_faults.intercepted_world import in_watched_world
from tests.runtime.linux.host_faults.test_power_cut import HELPERS, Files, drawn, files

from planc_runtime.interfaces.backend import HostCommand
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_vocabulary.rolled_back import matches, pattern_for

pytestmark = pytest.mark.system

WAIT = "\nimport time; print('done', flush=True); time.sleep(1000)"
OLD = dict.fromkeys(("gone", "log", "old", "same", "short", "state"), "1")
SCRIPT = [
    *(f"put({name!r}, '1', synced=True)" for name in OLD),
    "put('log', '2', synced=False, mode='a')",
    "put('same', '1', synced=False)",
    "os.truncate('short', 0)",
    "os.unlink('gone')",
    "os.rename('old', 'moved')",
    "put('tmp', '2', synced=False); os.rename('tmp', 'state')",
    "os.mkdir('wal'); put('wal/7', '2', synced=False)",
]
NEW = {"log": "12", "same": "1", "short": "", "moved": "1", "state": "2", "wal/7": "2"}
Cut = tuple[Files, list[str], InjectionStatus]
Case = tuple[list[str], str | None]


async def cut(world: Any, node: Any, pattern: str | None) -> Cut:
    await node.kill()
    evidence = await world.lose_unsynced_in(node.placement.name, pattern)
    assert {each.node for each in evidence.rolled_back} <= {node.placement.name}
    return files(node.placement.data), [*map(str, evidence.rolled_back)], evidence.hold


def on_both(folder: Path, mark: str, cases: list[Case]) -> list[Cut]:
    """Run each script on a node of its own, and return the results on which sim and Linux agree."""

    async def on_local(world: Any) -> list[Cut]:
        found = []
        for number, (lines, pattern) in enumerate(cases):
            node = await Stage(world, mark).python(f"n{number}", HELPERS + "\n".join(lines) + WAIT)
            await line_in(node.placement.log, "done")
            found.append(await cut(world, node, pattern))
        return found

    async def on_sim() -> list[Cut]:
        found = []
        for number, (lines, pattern) in enumerate(cases):
            body = "".join(f"        {line}\n" for line in lines)
            node = await stage.start(f"n{number}", HEAD + body)
            found.append(await cut(stage.world, node, pattern))
        return found

    stage = SimStage(folder)
    simulated: list[Cut] = stage.run(on_sim)
    assert in_watched_world(folder / "local", "lose_unsynced", on_local) == simulated
    return simulated


def test_changes_are_named_and_selected(tmp_path: Path, mark: str) -> None:
    patterns = [None, "log|wal/*", "moved", "same", "misspelled"]
    whole, two, rename, clean, typo = on_both(tmp_path, mark, [(SCRIPT, p) for p in patterns])
    assert whole[:2] == (
        OLD,
        [
            "the removal of gone",
            "the writes to log",
            "the rename of old to moved",
            "the writes to short",
            "the replacement of state by a new file",
            "the creation of wal/7",
        ],
    )
    assert two[0] == {"log": "1", "same": "1", "short": "", "moved": "1", "state": "2"}
    assert two[1] == ["the writes to log", "the creation of wal/7"]
    assert rename[0] == {"old" if name == "moved" else name: text for name, text in NEW.items()}
    assert clean == (NEW, [], InjectionStatus.INSTALLED)
    assert typo == (NEW, [], InjectionStatus.INDETERMINATE)


@pytest.mark.nightly
def test_generated_scripts_lose_the_same_on_both(tmp_path: Path, mark: str) -> None:
    cases: list[Case] = [
        (["put('z', '', synced=True)", *drawn(seed)], pattern)
        for seed in range(30)
        for pattern in (None, "z|a", "*")
    ]
    results = on_both(tmp_path, mark, cases)
    assert results[::3] == results[2::3]
    assert results[::3] != results[1::3]


def test_a_pattern_selects_exactly_its_paths() -> None:
    paths = ["a[1]*", "b|c", "d/e"]
    assert all(matches(path, pattern_for(paths)) for path in paths)
    assert not any(matches(path, pattern_for(paths)) for path in ("a1", "b", "d/ef"))


TWO = "put('a', '1', synced=False); put('b', '1', synced=False)"
BOTH = {"a": "1", "b": "1"}
LATER = """
print('done', flush=True)
while not os.path.exists('../go'): pass
put('late', '1', synced=False); open('../went', 'w')
"""
MAPPED = """
import mmap
put('a', '0', synced=False); view = mmap.mmap(os.open('a', os.O_RDWR), 1); view[:] = b'1'
print('done', flush=True)
while not os.path.exists('../go'): pass
view[:] = b'2'; open('../went', 'w')
"""
THEN_WRITE = "sync -f .; touch ../go; until [ -e ../went ]; do :; done"


@pytest.mark.parametrize(
    ("source", "command", "is_down", "left"),
    [
        (TWO, "true", False, {}),
        (TWO, "sync -f .", False, BOTH),
        (TWO, "sync -f .", True, BOTH),
        (TWO, "sync a", False, {"a": "1"}),
        (TWO, "sync --data b", True, {"b": "1"}),
        (TWO, "sync .", False, {"a": "", "b": ""}),
        (TWO + LATER, THEN_WRITE, False, BOTH),
        (MAPPED, THEN_WRITE, False, {"a": "1"}),
    ],
    ids=["none", "all", "all, down", "file", "file, down", "folder", "later write", "mapped"],
)
def test_the_syncs_of_a_command_count(
    tmp_path: Path, mark: str, source: str, command: str, is_down: bool, left: Files
) -> None:
    async def main(world: Any) -> Cut:
        stage = Stage(world, mark)
        node = await stage.python("n1", HELPERS + source + WAIT)
        await line_in(node.placement.log, "done")
        if is_down:
            await node.kill()
        launch, output = stage.launch("n1", sys.executable), tmp_path / "output"
        step = HostCommand(("sh", "-c", command), output, output, launch=launch)
        assert await (await world.exec_command("n1", step)).wait() == 0
        return await cut(world, node, None)

    found, _, hold = in_watched_world(tmp_path / "scenario", "lose_unsynced", main)
    assert (found, hold) == (left, InjectionStatus.INSTALLED)
