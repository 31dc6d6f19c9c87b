"""Tests of the run budget: runaway nodes exceed it, and long or busy healthy runs do not."""

import asyncio
import math
import sys
import textwrap
from typing import Any

import pytest

from planc_runtime.backends.sim.budgets import watchdog
from planc_runtime.backends.sim.budgets.budget_meter import BudgetMeter
from planc_runtime.backends.sim.halt_errors import Stalled
from planc_runtime.errors import NotSupported, OverBudget
from planc_vocabulary.run_budget import RunBudget

FORWARDER = """
    import asyncio

    class Forwarder(asyncio.DatagramProtocol):
        def connection_made(self, transport):
            self.transport = transport

        def datagram_received(self, data, address):
            self.transport.sendto(data, address)
            self.transport.sendto(data, address)

    async def main(node):
        loop = asyncio.get_running_loop()
        transport, _ = await loop.create_datagram_endpoint(Forwarder, (node.address, 7000))
        await asyncio.sleep(100)
        transport.sendto(b"forward 17", ("n1" if node.name == "n2" else "n2", 7000))
        await asyncio.Event().wait()
"""


def program(lines: str) -> str:
    return "import asyncio, time\nasync def main(node):\n" + textwrap.indent(lines, "    ")


def exceed(stage: Any, source: str, *names: str) -> OverBudget:
    async def scenario() -> None:
        for name in names or ["n1"]:
            await stage.start(name, entry=stage.program("program", source))
        await asyncio.sleep(1000)

    with pytest.raises(OverBudget) as caught:
        stage.run(scenario)
    return caught.value


def test_a_late_message_storm_ends_at_the_same_event_with_its_line_and_message(stage: Any) -> None:
    stage.budget = RunBudget(events=10_000)
    first, second = (exceed(stage, FORWARDER, "n1", "n2") for _ in range(2))
    assert (first.message, first.evidence) == (second.message, second.evidence)
    assert first.data["kind"] == "message storm"
    assert 100 < first.data["at"] < 100.1  # type: ignore[operator]
    assert "program.py:8  def datagram_received" in first.message
    assert any("n1 -> n2  forward 17" in line for line in first.evidence)


@pytest.mark.parametrize(
    "loop",
    [
        "while True: await asyncio.sleep(0)",
        "while True: await asyncio.sleep(1e-6)",
        "def spin():\n    while True: time.sleep(1e-6)\nawait asyncio.to_thread(spin)",
    ],
)
def test_a_livelock_is_reported_with_its_line(stage: Any, loop: str) -> None:
    stage.budget = RunBudget(events=2_000)
    error = exceed(stage, program(loop))
    assert error.message.startswith("livelock: the nodes ran 2,000 events more")
    assert "while True: " in error.message


@pytest.mark.parametrize(
    "start",
    ["spin()", "await asyncio.to_thread(spin)", "while True: spin(200); await asyncio.sleep(1e-5)"],
)
def test_endless_computation_is_reported_with_its_line(
    stage: Any, monkeypatch: pytest.MonkeyPatch, start: str
) -> None:
    monkeypatch.setattr(watchdog, "CHECK_INTERVAL", 0.005)
    stage.budget = RunBudget(events=math.inf, cpu_seconds=0.2)
    spin = "def spin(n=10**15):\n    for _ in range(n): sum(range(100))\n"
    error = exceed(stage, program(spin + start))
    assert (error.data["kind"], error.data["limit"]) == ("livelock", "cpu")
    assert "program.py:4  for _ in range(n)" in error.message


def test_a_suspected_livelock_reports_the_cpu_time_that_it_used(stage: Any) -> None:
    async def scenario() -> str:
        meter = BudgetMeter(asyncio.get_running_loop(), RunBudget())
        assert meter.charge(3.0, 0.0, ("n1", "node.py:7")) is None
        return meter.suspicion().message

    assert "the nodes used 3 s of CPU time more than their allowance" in stage.run(scenario)


@pytest.mark.parametrize("pause", ["pass", "await asyncio.sleep(1e-3)"])
def test_endless_allocation_is_reported_with_its_line(
    stage: Any, monkeypatch: pytest.MonkeyPatch, pause: str
) -> None:
    monkeypatch.setattr(watchdog, "CHECK_INTERVAL", 0.005)
    stage.budget = RunBudget(memory_mib=50)
    lines = f"kept = []\nwhile len(kept) < 2000: kept.append(b'x' * 2**20); {pause}"
    error = exceed(stage, program(lines))
    assert error.data["limit"] == "memory"
    assert "kept.append" in error.message


def test_a_callback_that_blocks_without_cpu_time_is_inconclusive(
    stage: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(watchdog, "CALLBACK_TIMEOUT", 1.0)

    async def scenario() -> None:
        await stage.start("n1", program("import signal\nwhile True: signal.pause()"))

    with pytest.raises(Stalled, match=r"'n1' has blocked for .*signal.pause"):
        stage.run(scenario)


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux reports a thread's state")
def test_the_watchdog_fails_no_system_call_that_is_at_work(
    stage: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(watchdog, "CHECK_INTERVAL", 0.001)
    monkeypatch.setattr(watchdog, "_IDLE_CHECKS", 1)
    # The kernel fills the buffer only in part if a signal arrives.
    lines = """import ctypes
buffer = ctypes.create_string_buffer(1 << 24)
fill = ctypes.CDLL(None).getrandom
print([fill(buffer, len(buffer), 0) for _ in range(3)])
await asyncio.Event().wait()
"""

    async def scenario() -> None:
        await stage.start("n1", program(lines))
        await asyncio.sleep(1)

    stage.run(scenario)
    assert stage.log("n1").strip() == str([1 << 24] * 3)


def test_a_long_run_may_use_many_times_the_budget(stage: Any) -> None:
    stage.budget = RunBudget(events=1_000)

    async def scenario() -> int:
        await stage.start("n1", program("while True: await asyncio.sleep(0.1)"))
        await asyncio.sleep(1_000)
        return int(stage.world.loop.budget.samples * 17)

    assert stage.run(scenario) > 15_000


def test_requests_earn_the_events_that_they_cause(stage: Any) -> None:
    stage.budget = RunBudget(events=5_000)

    async def client() -> None:
        reader, writer = await asyncio.open_connection("n1", 7000)
        for _ in range(4_000):
            writer.write(b"x\n")
            await reader.readline()

    async def scenario() -> None:
        await stage.start("n1")
        await asyncio.create_task(client(), context=stage.world.host("c1"))

    stage.run(scenario)


def test_retrying_an_unsupported_call_skips_the_scenario(stage: Any) -> None:
    stage.budget = RunBudget(events=1_000)
    lines = """import subprocess
while True:
    try: subprocess.run(["true"])
    except Exception: await asyncio.sleep(0)"""

    async def scenario() -> None:
        await stage.start("n1", program(lines))

    with pytest.raises(NotSupported):
        stage.run(scenario)


@pytest.mark.parametrize("text", ["events", "events=0", "events=nan", "cpu=3", "memory-mib=-1"])
def test_a_malformed_budget_is_rejected(text: str) -> None:
    with pytest.raises(ValueError, match=r"."):
        RunBudget.decode(text)
