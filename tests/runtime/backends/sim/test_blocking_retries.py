"""Retry loops that block a node's event loop end when their fault does."""

import asyncio
from typing import Any

import pytest

from planc_runtime.interfaces.fault_rules import DiskRule

RETRYING = """
    import asyncio, os, threading, time

    def save():
        with open("f", "wb") as file:
            while True:
                try:
                    return os.fsync(file)
                except OSError:
                    {pause}

    def joined():
        thread = threading.Thread(target=save)
        thread.start()
        thread.join()

    async def main(node):
        await asyncio.sleep(1)
        asyncio.get_running_loop().call_later(0.1, print, "timer")
        began = time.monotonic()
        {call}()
        print(round(time.monotonic() - began, 1))
        await asyncio.Future()
"""
SLEEP = "time.sleep(0.3)"


def run(stage: Any, heals: dict[str, float], pause: str = SLEEP, call: str = "save") -> list[str]:
    """Fail the syncs of nodes until these instants; return the nodes' logs."""

    async def scenario() -> None:
        handles = {}
        for name in heals:
            await stage.start(name, RETRYING.format(pause=pause, call=call))
            handles[name] = await stage.world.set_disk(name, DiskRule(fail_sync=True))
        for name, at in heals.items():
            await asyncio.sleep(at - stage.world.now())
            await handles[name].heal()
        await asyncio.sleep(1)

    stage.run(scenario)
    return [stage.log(name) for name in heals]


@pytest.mark.parametrize(
    ("pause", "call", "lasted"),
    [(SLEEP, "save", 1.2), (SLEEP, "joined", 1.2), ("pass", "save", 1.0)],
)
def test_the_fault_ends_while_the_node_is_blocked(
    stage: Any, pause: str, call: str, lasted: float
) -> None:
    assert run(stage, {"n1": 2}, pause, call) == [f"{lasted}\ntimer\n"]


def test_several_nodes_wait_for_the_same_heal(stage: Any) -> None:
    assert run(stage, {"n1": 2, "n2": 2, "n3": 2}) == ["1.2\ntimer\n"] * 3
    assert stage.world.refused == []


def test_a_node_that_misses_its_heal_for_another_skips_the_scenario(stage: Any) -> None:
    run(stage, {"n1": 2, "n2": 5})

    assert "time.sleep()" in stage.world.refused[0].message


def test_a_blocked_node_can_be_paused_and_killed(stage: Any) -> None:
    async def scenario() -> list[str]:
        source = RETRYING.format(pause=SLEEP, call="save")
        node = await stage.start("n1", source)
        fault = await stage.world.set_disk("n1", DiskRule(fail_sync=True))
        await asyncio.sleep(2)
        await node.kill()
        await stage.start("n1", source)
        await asyncio.sleep(2)
        pause = await stage.world.pause("n1")
        await fault.heal()
        await asyncio.sleep(3)
        logs = [stage.log("n1")]
        await pause.heal()
        await asyncio.sleep(0.1)
        return [*logs, stage.log("n1")]

    assert stage.run(scenario) == ["", "4.0\ntimer\n"]


def test_threads_go_on_while_the_event_loop_sleeps(stage: Any) -> None:
    source = """
        import threading, time

        async def main(node):
            done = []
            threading.Timer(1, done.append, [1]).start()
            while not done:
                time.sleep(0.3)
            print("done")
    """

    async def scenario() -> int:
        return int(await (await stage.start("n1", source)).wait_exit())

    assert (stage.run(scenario), stage.log("n1")) == (0, "done\n")
