"""Generated file calls give the same results on sim and on Linux, and survive a power cut alike."""

import asyncio
import json
import os
import sys
from pathlib import Path
from typing import Any

import pytest
from tests.runtime.backends.sim import file_calls
from tests.runtime.backends.sim.conftest import Stage as SimStage
from tests.runtime.linux.host_faults.conftest import Stage
from tests.runtime.linux.host_faults.intercepted_world import in_watched_world

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import DiskRule

pytestmark = pytest.mark.system

SEEDS = [*range(int(os.environ.get("PLANC_SEQUENCES", "30"))), 50, 59, 144, 157, 293, 375]
"""Each of the last examples once revealed a difference."""
STAGES = (14, 8, 8)

PLAYER = """
import asyncio, json, os, resource

async def main(node):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    sequences = [Sequence(seed, faults={faults}) for seed in {seeds}]
    for stage, steps in enumerate({stages}):
        for sequence in sequences:
            sequence.play(steps)
        print(json.dumps([sequence.results for sequence in sequences]), flush=True)
        while not os.path.exists(f"../go{{stage}}"):
            await asyncio.sleep(0.01)
"""


def program(faults: bool) -> str:
    player = PLAYER.format(faults=faults, seeds=SEEDS, stages=STAGES)
    return Path(file_calls.__file__).read_text() + player


async def play(world: Any, node: Any, faults: bool) -> dict[str, Any]:
    """Run a node through the stages, with failing syncs in the second, and then cut its power."""
    data, log = node.placement.data, node.placement.log
    lease = None
    for stage in range(len(STAGES)):
        while log.read_text().count("]\n") <= stage:
            assert node.exit_status is None, log.read_text()
            await asyncio.sleep(0.05)
        if lease is not None:
            await lease.heal()
        if faults and stage == 0:
            lease = await world.set_disk("n1", DiskRule(fail_sync=True))
        (data.parent / f"go{stage}").touch()
    await node.kill()
    cached = [file_calls.snapshot(data / f"s{seed}") for seed in SEEDS]
    evidence = await world.lose_unsynced("n1")
    assert evidence.hold is InjectionStatus.INSTALLED, evidence.proof
    return {
        "results": json.loads(log.read_text().splitlines()[-1]),
        "cached": cached,
        "durable": [file_calls.snapshot(data / f"s{seed}") for seed in SEEDS],
    }


@pytest.mark.parametrize("faults", [False, True], ids=["healthy disk", "failing syncs"])
def test_sim_and_linux_agree(tmp_path: Path, mark: str, faults: bool) -> None:
    async def on_local(world: Any) -> dict[str, Any]:
        source = program(faults) + "asyncio.run(main(None))"
        node = await Stage(world, mark).program("n1", sys.executable, "-c", source)
        return await play(world, node, faults)

    async def on_sim() -> dict[str, Any]:
        node = await stage.start("n1", program(faults))
        return await play(stage.world, node, faults)

    stage = SimStage(tmp_path)
    simulated = stage.run(on_sim)
    real = in_watched_world(tmp_path / "local", "lose_unsynced", on_local)

    differences = [
        f"seed {seed}, {part}:\n{real['results'][at]}\nsim   {found}\nlocal {real[part][at]}"
        for part in ("results", "cached", "durable")
        for at, seed in enumerate(SEEDS)
        if (found := simulated[part][at]) != real[part][at]
    ]
    assert not differences, f"{len(differences)} differ\n" + "\n".join(differences[:3])
    assert real["durable"] != real["cached"]
