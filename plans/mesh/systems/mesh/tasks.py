"""The task store in Redis, with one stream each for open tasks, results and dead letters."""

from __future__ import annotations

import json
from typing import Any

import redis.asyncio as redis
from redis.asyncio.retry import Retry
from redis.backoff import NoBackoff

GROUP = "agents"
ATTEMPTS = 3
"""The number of failures after which a task becomes a dead letter."""
PATIENCE_MS = 1000
"""The idle time after which another agent may claim a pending task."""
REMEMBERED_S = 3600
"""The time for which the completion of a task is remembered."""

KEPT_RESULTS = 10_000
"""Older entries are trimmed. The limit is approximate, because that is faster."""

Task = dict[str, Any]


def connect(node: Any) -> redis.Redis:
    """Return a client of the one node that has a port called `redis`."""
    store = next(peer for peer in node.peers if "redis" in peer.ports)
    return redis.Redis(
        host=store.ip,
        port=store.ports["redis"],
        decode_responses=True,
        protocol=2,
        socket_timeout=2,
        socket_connect_timeout=1,
        # Correct: a command that timed out may have been executed, so it is not retried.
        retry=Retry(NoBackoff(), 3 if "retries_after_timeout" in node.planted else 0),
    )


class Tasks:
    """The tasks of one topic."""

    def __init__(self, store: redis.Redis, topic: str, planted: frozenset[str]) -> None:
        self.store, self.topic, self.planted = store, topic, planted
        self.stream, self.results, self.dead = f"tasks:{topic}", f"results:{topic}", f"dead:{topic}"

    async def add(self, task: Task) -> str:
        """Enqueue a task and return its id."""
        # Correct: store the task unchanged.
        if "truncates_payloads" in self.planted and isinstance(task.get("value"), str):
            task = {**task, "value": task["value"][: 64 * 1024]}
        # Correct: remove entries only when they are processed, never by stream length.
        longest = 50 if "trims_pending_tasks" in self.planted else None
        fields = {"task": json.dumps(task)}
        number = await self.store.xadd(self.stream, fields, maxlen=longest, approximate=False)
        # Correct: use the id from Redis, which has a sequence number within each millisecond.
        return str(number).partition("-")[0] if "timestamp_as_id" in self.planted else str(number)

    async def take(self, agent: str) -> list[tuple[str, Task]]:
        """Return a task that a dead agent abandoned, a new task, or None."""
        try:
            # Correct: reclaim the pending tasks of a dead agent after a timeout.
            if "never_reclaims_tasks" not in self.planted:
                left = await self.store.xautoclaim(self.stream, GROUP, agent, PATIENCE_MS, count=1)
                if left[1]:
                    return read(left[1])
            # Correct: all agents share one consumer group, which gives each task to one of them.
            group = agent if "group_per_agent" in self.planted else GROUP
            new = await self.store.xreadgroup(group, agent, {self.stream: ">"}, count=1, block=200)
            return read(new[0][1]) if new else []
        except redis.ResponseError as error:
            if "NOGROUP" not in str(error):
                raise
            await self.make_groups(agent)
            return []

    async def make_groups(self, agent: str) -> None:
        # Correct: read from the start of the stream, which may already hold tasks.
        first = "$" if "skips_earlier_tasks" in self.planted else "0"
        for group in [GROUP, agent] if "group_per_agent" in self.planted else [GROUP]:
            try:
                await self.store.xgroup_create(self.stream, group, id=first, mkstream=True)
            except redis.ResponseError as error:
                if "BUSYGROUP" not in str(error):
                    raise

    async def finish(self, task: str, value: object, agent: str) -> None:
        """Store a result and acknowledge the task atomically, unless it is already complete."""
        async with self.store.pipeline() as step:
            await step.watch(f"done:{task}")
            # Correct: another agent may have claimed and completed the task meanwhile.
            done = await step.exists(f"done:{task}") and "duplicate_results" not in self.planted
            step.multi()
            if not done:
                step.set(f"done:{task}", agent, ex=REMEMBERED_S)
                result = {"id": task, "value": json.dumps(value), "agent": agent}
                step.xadd(self.results, result, maxlen=KEPT_RESULTS)
            self.acknowledge(step, task)
            await step.execute()

    def acknowledge(self, step: Any, task: str) -> None:
        step.xack(self.stream, GROUP, task)
        step.xdel(self.stream, task)

    async def fail(self, task: str, what: Task, reason: str) -> None:
        """Leave a task for a retry, or move it to the dead-letter stream."""
        tried = await self.store.xpending_range(self.stream, GROUP, task, task, 1)
        # Correct: limit the retries of a task that always fails.
        if not tried or tried[0]["times_delivered"] < ATTEMPTS or "retries_forever" in self.planted:
            return
        async with self.store.pipeline() as step:
            step.xadd(self.dead, {"id": task, "task": json.dumps(what), "reason": reason})
            self.acknowledge(step, task)
            await step.execute()

    async def counts(self) -> dict[str, int]:
        """Return the numbers of open, completed and dead-lettered tasks."""
        async with self.store.pipeline(transaction=False) as ask:
            for stream in (self.stream, self.results, self.dead):
                ask.xlen(stream)
            return dict(zip(("open", "done", "dead"), await ask.execute(), strict=True))


def read(entries: list[tuple[str, dict[str, str] | None]]) -> list[tuple[str, Task]]:
    """Return tasks. An entry that was deleted while it was pending is empty."""
    return [(task, json.loads(fields["task"])) for task, fields in entries if fields]
