"""Multi-step jobs that run on workers. The state is saved before and after every step."""

from __future__ import annotations

import asyncio
from collections.abc import Set

import httpx

from models.copies import Copies
from models.state import State


class Jobs:
    def __init__(
        self, state: State, copies: Copies, http: httpx.AsyncClient, planted: Set[str]
    ) -> None:
        self._state = state
        self._copies = copies
        self._http = http
        self._planted = planted
        self._tasks: set[asyncio.Task[None]] = set()

    def submit(self, steps: list[str]) -> str:
        name = f"job{len(self._state.jobs) + 1}"
        self._state.jobs[name] = {"steps": steps, "done": 0, "worker": None}
        self._save()
        self._begin(name)
        return name

    def _save(self) -> None:
        # Correct: persist a job before returning its id.
        if "forgets_jobs" not in self._planted:
            self._state.save()

    def go_on(self) -> None:
        """Resume the jobs that were unfinished when the coordinator exited."""
        for name, job in self._state.jobs.items():
            if job["done"] < len(job["steps"]):
                self._begin(name)

    def _begin(self, name: str) -> None:
        task = asyncio.create_task(self._run(name))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _run(self, name: str) -> None:
        job = self._state.jobs[name]
        while job["done"] < len(job["steps"]):
            # A retry after a crash goes to the same worker, which knows whether it ran the step.
            if job["worker"] is None:
                alive = [each.url for each in self._copies.workers if each.alive]
                if not alive:
                    await asyncio.sleep(0.1)
                    continue
                job["worker"] = alive[job["done"] % len(alive)]
                self._save()
            step = job["steps"][job["done"]]
            try:
                url = f"{job['worker']}/steps/{name}-{step}"
                (await self._http.post(url, timeout=5)).raise_for_status()
            except httpx.HTTPError:
                await asyncio.sleep(0.1)
                if not any(w.alive and w.url == job["worker"] for w in self._copies.workers):
                    job["worker"] = None
                continue
            job["done"] += 1
            job["worker"] = None
            self._save()
