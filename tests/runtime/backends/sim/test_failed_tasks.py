"""A node's failed background task is reported unless its exception is retrieved."""

import asyncio
from typing import Any

import pytest

HEAD = """
    import asyncio

    async def gossip():
        await asyncio.sleep(1)
        raise KeyError("who?")

    async def main(node):
        task = asyncio.create_task(gossip())
"""


@pytest.mark.parametrize(
    ("line", "reported"),
    [
        ("await asyncio.sleep(9)", True),
        ("task = None; await asyncio.sleep(9)", True),
        ("await asyncio.gather(task, return_exceptions=True)", False),
        ("await asyncio.sleep(5); print(repr(task.exception()))", False),
        ("task.cancel(); await asyncio.sleep(9)", False),
    ],
)
def test_a_task_with_an_unretrieved_exception_is_reported(
    stage: Any, line: str, reported: bool
) -> None:
    async def scenario() -> list[str]:
        await stage.start("n1", HEAD + f"        {line}\n")
        await asyncio.sleep(6)
        return list(stage.world.remarks)

    remarks = stage.run(scenario)
    assert len(remarks) == reported
    assert ("planc: the background task gossip of n1 died" in stage.log("n1")) is reported
    if reported:
        assert remarks[0].endswith("s: KeyError: 'who?'")
        assert 'raise KeyError("who?")' in stage.log("n1")


def test_a_failed_task_is_reported_when_its_node_is_killed(stage: Any) -> None:
    async def scenario() -> list[str]:
        node = await stage.start("n1", HEAD + "        await asyncio.sleep(9)\n")
        await asyncio.sleep(1.5)
        await node.kill()
        assert "KeyError" in stage.log("n1")
        return list(stage.world.remarks)

    assert len(stage.run(scenario)) == 1
