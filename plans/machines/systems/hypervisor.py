"""A host agent that starts, supervises and migrates virtual machines."""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import os
import shutil
import time
from pathlib import Path
from typing import Any

import guest
import httpx
from machines import Machine
from qmp import QmpError

MIB = 1 << 20
CHANGES = {
    ("created", "start"): "running",
    ("running", "pause"): "paused",
    ("paused", "resume"): "running",
    ("running", "stop"): "stopped",
    ("paused", "stop"): "stopped",
    ("stopped", "start"): "running",
}


class Refused(Exception):
    """The request was refused and had no effect."""


class Host:
    def __init__(self, node: Any) -> None:
        self.name, self.address = node.name, node.ip
        self.planted: frozenset[str] = node.planted
        self.hosts = {peer.name: peer for peer in node.peers}
        self.memory = int(node.params["memory"]) // MIB
        self.machines: dict[str, Machine] = {}
        self.watchers: dict[str, asyncio.Task[None]] = {}
        self.http = httpx.AsyncClient(timeout=10)
        self.folder = Path(node.data, "machines")
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir()

    def find(self, name: str) -> Machine:
        if name not in self.machines:
            raise Refused(f"there is no machine {name}")
        return self.machines[name]

    def create(self, name: str, memory: int) -> None:
        self.add(name, memory, guest.disk())

    def add(self, name: str, memory: int, disk: bytes) -> Machine:
        if name in self.machines:
            raise Refused(f"there is a machine {name} already")
        used = sum(machine.memory for machine in self.machines.values())
        # Correct: memory that is reserved for one machine is not available to another.
        if used + memory > self.memory and "overcommits_memory" not in self.planted:
            raise Refused(f"no memory left: {used} of {self.memory} MiB are taken")
        # Correct: notify waiters as soon as the guest is up.
        glance = 10.0 if "slow_boot_polling" in self.planted else 0.02
        machine = Machine(name, memory, self.folder / name, glance)
        self.machines[name] = machine
        try:
            machine.folder.mkdir()
            machine.disk.write_bytes(disk)
        except OSError as error:
            # Correct: clean up after a machine that could not be created.
            if "keeps_diskless_vm" not in self.planted:
                del self.machines[name]
                shutil.rmtree(machine.folder, ignore_errors=True)
            raise Refused(f"no disk left: {error.strerror}") from error
        return machine

    async def remove(self, name: str) -> None:
        machine = self.find(name)
        async with machine.turn:
            # Correct: stop QEMU, or it would be orphaned.
            if "leaks_qemu_process" not in self.planted:
                await self.end(machine)
            shutil.rmtree(machine.folder)
            del self.machines[name]

    # --- states -------------------------------------------------------------------------------

    async def change(self, name: str, event: str) -> str:
        machine = self.find(name)
        seen_before = machine.state
        async with machine.turn:
            # Correct: the state may have changed while this request waited for the lock.
            state = seen_before if "checks_stale_state" in self.planted else machine.state
            after = CHANGES.get((state, event))
            # Correct: a stopped machine cannot be resumed.
            if "resumes_when_stopped" in self.planted and machine.state == "stopped":
                after, event = "running", "start"
            if after is None:
                raise Refused(f"cannot {event} {name}: it is {machine.state}")
            if event == "start":
                await machine.boot()
                self.watch(machine)
            elif event == "stop":
                await self.end(machine)
            elif machine.monitor:
                await machine.monitor.ask("stop" if event == "pause" else "cont")
            machine.state = after
            return after

    async def end(self, machine: Machine) -> None:
        if watcher := self.watchers.pop(machine.name, None):
            watcher.cancel()
        await machine.end()

    def watch(self, machine: Machine) -> None:
        # Correct: restart a machine that exits unexpectedly.
        if "no_exit_detection" not in self.planted:
            self.watchers[machine.name] = asyncio.create_task(self.restart_when_dead(machine))

    async def restart_when_dead(self, machine: Machine) -> None:
        while process := machine.process:
            await process.wait()
            async with machine.turn:
                machine.crashes += 1
                await machine.end()
                await machine.boot()
                machine.state = "running"

    async def look(self, name: str) -> dict[str, Any]:
        """Return the status of a machine, as seen by the host and by the guest."""
        machine = self.find(name)
        seen = {
            "state": machine.state,
            "crashes": machine.crashes,
            "disk": hashlib.sha256(machine.disk.read_bytes()).hexdigest(),
        }
        if machine.monitor and machine.process:
            counted = await machine.monitor.word(guest.HUNDREDTHS) / 100
            seen |= {"pid": machine.process.pid, "counted": counted, "at": time.time()}
            seen["starts"] = await machine.monitor.word(guest.STARTS)
            seen["qemu"] = (await machine.monitor.ask("query-status"))["status"]
        return seen

    async def clone(self, name: str, copy: str) -> None:
        machine = self.find(name)
        async with machine.turn:
            if machine.state not in ("created", "stopped"):
                raise Refused(f"cannot clone {name}: it is {machine.state}")
            twin = self.add(copy, machine.memory, machine.disk.read_bytes())
            # Correct: a clone gets its own disk.
            if "clone_shares_disk" in self.planted:
                twin.disk.unlink()
                os.link(machine.disk, twin.disk)

    # --- migration ----------------------------------------------------------------------------

    async def migrate(self, name: str, to: str, how: str) -> None:
        """Migrate a machine: `cold` stops it, `warm` pauses it, and `live` keeps it running."""
        machine = self.find(name)
        async with machine.turn:
            state, peer = machine.state, self.hosts[to]
            arrival = f"http://{peer.ip}:{peer.ports['http']}/arrivals/{name}"
            if (how == "cold") == (machine.monitor is not None):
                raise Refused(f"cannot move {name} like this: it is {state}")
            if machine.monitor and (how == "warm" or "pauses_to_migrate" in self.planted):
                await machine.monitor.ask("stop")
            arrived = False
            with contextlib.suppress(httpx.HTTPError, QmpError):
                # Correct: migrate the current contents of the disk.
                written = (
                    guest.disk()
                    if "migrates_stale_disk" in self.planted
                    else machine.disk.read_bytes()
                )
                disk = written if how == "cold" else b""
                answer = await self.http.post(
                    arrival, params={"memory": machine.memory}, content=disk
                )
                port = answer.raise_for_status().json()["port"]
                # Correct: stop the source only when the destination is running.
                if "stops_source_early" in self.planted:
                    await self.end(machine)
                arrived = port is None or await machine.send(peer.ip, port)
            if not (arrived and await self.hand_over(arrival, state)):
                if machine.monitor and state == "running":
                    await machine.monitor.ask("cont")
                raise Refused(f"{name} did not get to {to}, and is still here")
            await self.end(machine)
            shutil.rmtree(machine.folder)
            del self.machines[name]

    async def hand_over(self, arrival: str, state: str) -> bool:
        """Hand a machine over to the destination, after which it must not run here.

        Without a response, the machine may already be running there, so only an explicit refusal
        counts as a failure.
        """
        while True:
            try:
                return (await self.http.put(arrival, params={"state": state})).is_success
            except httpx.ConnectError:
                return False
            except httpx.HTTPError:
                await asyncio.sleep(0.1)

    async def expect(self, name: str, memory: int, disk: bytes) -> int | None:
        """Prepare for an incoming machine, and return the port that receives its memory."""
        machine = self.add(name, memory, disk or bytes(guest.SIZE))
        machine.state = "arriving"
        if disk:
            return None
        monitor = await machine.launch("-S", "-incoming", f"tcp:{self.address}:0")
        address = (await monitor.ask("query-migrate"))["socket-address"][0]
        return int(address["port"])

    async def take_over(self, name: str, state: str) -> None:
        machine = self.find(name)
        async with machine.turn:
            if machine.state == "arriving":
                if machine.monitor:
                    await machine.arrived()
                    # Correct: resume from the migrated state.
                    if "reboots_on_migration" in self.planted:
                        await machine.end()
                        await machine.boot()
                    elif state == "running":
                        await machine.monitor.ask("cont")
                    self.watch(machine)
                machine.state = state
