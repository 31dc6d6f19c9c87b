"""Deliveries to subscribers count against the budget, and verdicts name the project's own line."""

import asyncio
from typing import Any

import pytest

from planc_runtime.errors import OverBudget
from planc_vocabulary.run_budget import RunBudget

BUDGET = RunBudget(events=20_000)
"""It allows 1,000 deliveries beyond 200 for each subscriber and second."""


def test_repeated_messages_exceed_the_budget_however_late_they_begin(stage: Any) -> None:
    stage.budget = BUDGET

    async def scenario() -> None:
        await asyncio.sleep(500)
        for _ in range(5_000):
            stage.world.count_delivery(1, "n1", "again")
        await asyncio.sleep(1)

    with pytest.raises(OverBudget, match=r"message storm: subscribers received 1,0\d\d ") as caught:
        stage.run(scenario)
    assert "  the last: n1 -> subscriber 1  'again'" in caught.value.evidence


@pytest.mark.parametrize("traffic", ["fan-out", "replays", "ticks", "old data"])
def test_healthy_deliveries_stay_within_the_budget(stage: Any, traffic: str) -> None:
    stage.budget = BUDGET

    async def requests() -> None:
        reader, writer = await asyncio.open_connection("n1", 7000)
        for _ in range(200):
            writer.write(b"x\n")
            await reader.readline()

    async def scenario() -> int:
        await stage.start("n1")
        await asyncio.create_task(requests(), context=stage.world.host("c1"))
        for turn in range(20 if traffic == "old data" else 100):
            subscriber = turn if traffic == "fan-out" else 0
            if traffic in ("fan-out", "replays"):
                stage.world.count_connection(subscriber)
            for index in range(200):
                message = "tick" if traffic == "ticks" else (turn, index)
                stage.world.count_delivery(subscriber, "n1", message)
            await asyncio.sleep(1 if traffic == "ticks" else 0)
        await asyncio.sleep(1)
        return int(stage.world.loop.budget.deliveries.total)

    assert stage.run(scenario) >= 4_000


@pytest.mark.parametrize(
    ("body", "inside"), [("await asyncio.sleep(0)", False), ("await framework.pause()", True)]
)
def test_a_generator_that_a_package_drives_is_the_busiest_line(
    stage: Any, monkeypatch: pytest.MonkeyPatch, body: str, inside: bool
) -> None:
    stage.budget = RunBudget(events=2_000)
    (installed := stage.folder / "site-packages").mkdir()
    (installed / "framework.py").write_text(
        "import asyncio\n"
        "async def pause(): await asyncio.sleep(0)\n"
        "async def stream(body):\n"
        "    async for _ in body: pass\n"
    )
    monkeypatch.syspath_prepend(installed)
    source = f"""
        import asyncio, framework
        async def feed():
            while True: yield {body}
        async def main(node):
            await asyncio.create_task(framework.stream(feed()))
    """

    async def scenario() -> None:
        await stage.start("n1", entry=stage.program("program", source))
        await asyncio.sleep(10)

    with pytest.raises(OverBudget, match=r"busiest at \S*program.py:4  while True") as caught:
        stage.run(scenario)
    assert caught.value.message.endswith("framework.py:2)") == inside
