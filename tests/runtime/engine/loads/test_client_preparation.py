"""Tests that clients connect before their load starts, so that connecting is not measured."""

from typing import Any

import pytest

OWN = """
import asyncio

class Client:
    async def read(self, k): await asyncio.sleep(0.001)
    async def write(self, k, v): await asyncio.sleep(0.001)

async def connected(endpoint):
    await asyncio.sleep(0.8)
    return Client()
"""
CLIENT = """
own = planc.client("own", over="python", python="own:connected", port="http", route="{}",
                   operations=[planc.operation("read", ["k"])])
busy = planc.workload("busy", on=store, client=own, clients=2, rate=50.0, mix={{"read": 1}})
async with s.run(busy, seconds=3.0): pass
await s.expect(planc.latency("max") < 0.1)
await s.expect(planc.throughput() >= 49.0)
"""


@pytest.mark.parametrize("route", ["sticky", "any"])
def test_a_slow_connection_does_not_count_as_latency(play: Any, project: Any, route: str) -> None:
    (project.plans / "systems" / "own.py").write_text(OWN)
    summary = play(CLIENT.format(route))
    assert [each.result.value for each in summary.expectations] == ["passed", "passed"], (
        summary.because
    )
