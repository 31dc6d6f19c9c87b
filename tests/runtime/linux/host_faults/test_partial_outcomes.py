"""Partial outcomes leave only permitted states, and the same ones on sim and on Linux."""

from pathlib import Path
from typing import Any

import pytest
from tests.runtime.backends.sim.conftest import Stage as SimStage
from tests.runtime.backends.sim.test_disk import HEAD
from tests.runtime.linux.host_faults.conftest import Stage, line_in
from tests.runtime.linux.host_faults.crash_states import Script
from tests.runtime.linux.host_faults.intercepted_world import in_watched_world
from tests.runtime.linux.host_faults.test_power_cut import HELPERS
from tests.runtime.linux.host_faults.test_rolled_back import WAIT

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_vocabulary.disk_outcomes import OUTCOMES, parse_outcome, telling_outcomes
from planc_vocabulary.rolled_back import RolledBack, describe_changes

pytestmark = pytest.mark.system

NAMED = [str(each) for each in OUTCOMES["lose_unsynced"] if each != "random"]
Cut = tuple[dict[str, bytes], tuple[RolledBack, ...]]


def on_both(folder: Path, mark: str, lines: list[str], outcomes: list[str]) -> dict[str, Cut]:
    """Return the start of each file after each outcome. "" is the plain power cut."""

    async def cut(world: Any, node: Any, outcome: str) -> Cut:
        await node.kill()
        chosen, data = parse_outcome("lose_unsynced", outcome), node.placement.data
        evidence = await world.lose_unsynced_partly(node.placement.name, None, chosen)
        assert evidence.hold is InjectionStatus.INSTALLED, evidence.proof
        found = {}
        for path in filter(Path.is_file, data.rglob("*")):
            assert path.stat().st_blocks < 2000
            with path.open("rb") as file:
                found[str(path.relative_to(data))] = file.read(8192)
        return found, evidence.rolled_back

    async def on_local(world: Any) -> dict[str, Cut]:
        found, program = {}, folder / "program.py"
        program.write_text(HELPERS + "\n".join(lines) + WAIT)
        for number, outcome in enumerate(outcomes):
            node = await Stage(world, mark).python(f"n{number}", f"exec(open('{program}').read())")
            await line_in(node.placement.log, "done")
            found[outcome] = await cut(world, node, outcome)
        return found

    async def on_sim() -> dict[str, Cut]:
        source = HEAD + "".join(f"        {line}\n" for line in lines)
        return {
            outcome: await cut(stage.world, await stage.start(f"n{number}", source), outcome)
            for number, outcome in enumerate(outcomes)
        }

    stage = SimStage(folder)
    simulated: dict[str, Cut] = stage.run(on_sim)
    assert in_watched_world(folder / "local", "lose_unsynced", on_local) == simulated
    return simulated


@pytest.mark.parametrize(
    "seeds",
    [range(10, 21), pytest.param(range(200), marks=pytest.mark.nightly)],
    ids=["few", "many"],
)
def test_every_state_is_one_that_brute_force_permits(
    tmp_path: Path, mark: str, seeds: range
) -> None:
    """Script 20 has a chain of renames, which a random outcome once split."""
    scripts = [Script(seed) for seed in seeds]
    lines = [line for each in scripts for line in each.lines]
    cuts = on_both(tmp_path, mark, lines, ["", *NAMED, "random 1", "random 2", "random 3"])
    assert len({frozenset(files.items()) for files, _ in cuts.values()}) == len(cuts)
    for outcome, (files, _) in cuts.items():
        for script in scripts:
            own = {path[-1]: data for path, data in files.items() if path[:-2] == script.folder}
            assert script.permits(own), "\n".join([outcome, *script.lines])


def test_each_outcome_leaves_the_state_that_it_names(tmp_path: Path, mark: str) -> None:
    lines = [
        "put('log', 'o' * 100, synced=True); put('log', 'n' * 1900, synced=False, mode='a')",
        "put('page', 'o' * 1024, synced=True); put('page', 'n' * 1024, synced=False, mode='r+')",
        "put('state', 'o', synced=True); put('new', 'n', synced=False); os.rename('new', 'state')",
    ]
    cuts = on_both(tmp_path, mark, lines, ["", *NAMED])
    o, n, z = b"o", b"n", b"\0"
    assert {name: (e["log"], e["page"], e["state"]) for name, (e, _) in cuts.items()} == {
        "": (o * 100, o * 1024, o),
        "torn write": (o * 100 + n * 924, n * 512 + o * 512, b""),
        "no data": (o * 100, o * 1024, b""),
        "zeros": (o * 100 + z * 1900, o * 1024, z),
        "zeroed tail": (o * 100 + n * 924 + z * 976, n * 512 + o * 512, z),
        "reordered writes": (o * 100 + z * 924 + n * 976, o * 512 + n * 512, n),
        "no names": (o * 100 + n * 1900, n * 1024, o),
    }
    assert describe_changes(cuts["torn write"][1][:2]) == (
        "the writes to log (1024 of 2000 bytes remain), "
        'the writes to page (bytes 512-1023 are as last synced), with "torn write"'
    )
    assert [telling_outcomes([each]) for each in cuts[""][1]] == [
        ["torn write", "zeros", "zeroed tail", "reordered writes"],
        ["torn write", "reordered writes"],
        ["no data", "zeros"],
    ]


def test_a_file_that_left_a_removed_directory_keeps_one_name(tmp_path: Path, mark: str) -> None:
    lines = [
        "os.makedirs('d/e'); put('d/e/f', 'x', synced=True)",
        "os.rename('d/e/f', 'g'); os.rmdir('d/e'); os.rmdir('d')",
    ]
    cuts = on_both(tmp_path, mark, lines, ["no names", *(f"random {n}" for n in range(4))])
    assert {tuple(files.items()) for files, _ in cuts.values()} == {
        (("d/e/f", b"x"),),
        (("g", b"x"),),
    }


def test_a_sparse_file_costs_only_its_data(tmp_path: Path, mark: str) -> None:
    lines = [
        "import mmap; n = os.open('map', os.O_RDWR | os.O_CREAT); os.ftruncate(n, 1 << 30)",
        "view = mmap.mmap(n, 0); view[:3] = b'old'; view[-1] = 1; view.flush()",
        "view[:1024] = b'n' * 1024; view[5000] = 1; view[1 << 29] = 1",
        "put('cut', 'old', synced=False); os.truncate('cut', 1 << 30); sync('cut')",
        "os.truncate('cut', 1)",
    ]
    cuts = on_both(tmp_path, mark, lines, ["", "torn write"])
    assert cuts[""][0] == dict.fromkeys(("map", "cut"), b"old".ljust(8192, b"\0"))
    assert cuts["torn write"][0] == {"map": b"n" * 1024 + bytes(7168), "cut": b"o"}
