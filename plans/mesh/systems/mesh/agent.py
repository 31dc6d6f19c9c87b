"""An agent that processes tasks one at a time and sends a heartbeat twice a second."""

from __future__ import annotations

import asyncio
import signal
from typing import Any

import redis.asyncio as redis

from .tasks import Task, Tasks, connect

PRESENT_MS = 1500
"""The time for which an agent counts as alive after its last heartbeat."""


class Failed(Exception):
    """A task failed. The message gives the reason."""


async def work(task: Task) -> object:
    """Run a task: `echo` returns its value after `ms`, and `fail` fails."""
    if task.get("do") != "echo":
        raise Failed(f"cannot {task.get('do')} {task.get('value')}")
    await asyncio.sleep(task.get("ms", 1) / 1000)
    return task.get("value")


class Agent:
    def __init__(self, node: Any) -> None:
        self.name: str = node.name
        self.planted: frozenset[str] = node.planted
        self.store = connect(node)
        self.tasks = Tasks(self.store, node.params["topic"], node.planted)
        self.stopping = asyncio.Event()
        self.taken = 0
        self.seen: list[object] = []

    async def do(self, entry: str, task: Task) -> None:
        self.taken += 1
        # Correct: acknowledge a task when it completes, not when it is received.
        if "ack_before_processing" in self.planted:
            async with self.store.pipeline() as step:
                self.tasks.acknowledge(step, entry)
                await step.execute()
        if "leaks_completed_tasks" in self.planted:
            self.seen.append(task)
        try:
            value = await work(task)
        except Failed as reason:
            await self.tasks.fail(entry, task, str(reason))
        else:
            await self.tasks.finish(entry, value, self.name)
            print(self.name, "has done", entry)

    async def run(self) -> None:
        """Process tasks until shutdown is requested, and finish the current one."""
        beating = asyncio.create_task(self.beat())
        while not self.stopping.is_set():
            try:
                for entry, task in await self.tasks.take(self.name):
                    await self.do(entry, task)
                    if "sleeps_after_task" in self.planted:
                        await asyncio.sleep(0.05)
            except (redis.RedisError, OSError) as error:
                print("Redis is not there:", error, flush=True)
                await asyncio.sleep(0.1)
        beating.cancel()
        await self.store.delete(f"agent:{self.name}")
        await self.store.aclose()

    async def beat(self) -> None:
        while True:
            try:
                # Correct: the registration expires when heartbeats stop.
                ends = None if "no_membership_expiry" in self.planted else PRESENT_MS
                await self.store.set(f"agent:{self.name}", self.taken, px=ends)
                print(self.name, "is here", flush=True)
            except (redis.RedisError, OSError):
                pass  # The next heartbeat will retry.
            await asyncio.sleep(0.5)


async def main(node: Any) -> None:
    """Run one agent until SIGTERM."""
    agent = Agent(node)
    # Correct: finish the current task before exiting.
    if "no_graceful_shutdown" not in node.planted:
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, agent.stopping.set)
    await agent.run()
