"""The agent of a host with virtual machines: it starts them, watches them, and moves them away."""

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
    """It cannot be done, and nothing was done."""


class Host:
    def __init__(self, node: Any) -> None:
        self.name, self.address = node.name, node.address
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
        # Right: what was promised to one machine is not promised to another.
        if used + memory > self.memory and "overbooks" not in self.planted:
            raise Refused(f"no memory left: {used} of {self.memory} MiB are taken")
        # Right: whoever waits for a guest is notified as soon as it is up.
        glance = 10.0 if "dozes" in self.planted else 0.02
        machine = Machine(name, memory, self.folder / name, glance)
        self.machines[name] = machine
        try:
            machine.folder.mkdir()
            machine.disk.write_bytes(disk)
        except OSError as error:
            # Right: nothing is left of a machine that could not be made.
            if "half_made" not in self.planted:
                del self.machines[name]
                shutil.rmtree(machine.folder, ignore_errors=True)
            raise Refused(f"no disk left: {error.strerror}") from error
        return machine

    async def remove(self, name: str) -> None:
        machine = self.find(name)
        async with machine.turn:
            # Right: nobody would know of a QEMU that went on.
            if "lets_run" not in self.planted:
                await self.end(machine)
            shutil.rmtree(machine.folder)
            del self.machines[name]

    # --- states -------------------------------------------------------------------------------

    async def change(self, name: str, event: str) -> str:
        machine = self.find(name)
        seen_before = machine.state
        async with machine.turn:
            # Right: what was seen before its turn came may be over.
            state = seen_before if "hurries" in self.planted else machine.state
            after = CHANGES.get((state, event))
            # Right: a machine that was stopped has nothing to resume.
            if "resumes_the_stopped" in self.planted and machine.state == "stopped":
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
        # Right: a machine that ends by itself is started again.
        if "looks_away" not in self.planted:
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
        """Return what is known of a machine, from outside and from inside."""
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
            # Right: a disk of its own.
            if "shares_disks" in self.planted:
                twin.disk.unlink()
                os.link(machine.disk, twin.disk)

    # --- to another host ----------------------------------------------------------------------

    async def migrate(self, name: str, to: str, how: str) -> None:
        """Move a machine: `cold` stops it, `warm` pauses it, `live` lets it run meanwhile."""
        machine = self.find(name)
        async with machine.turn:
            state, peer = machine.state, self.hosts[to]
            arrival = f"http://{peer.address}:{peer.ports['http']}/arrivals/{name}"
            if (how == "cold") == (machine.monitor is not None):
                raise Refused(f"cannot move {name} like this: it is {state}")
            if machine.monitor and (how == "warm" or "stops_to_move" in self.planted):
                await machine.monitor.ask("stop")
            arrived = False
            with contextlib.suppress(httpx.HTTPError, QmpError):
                # Right: what it has written goes along.
                written = guest.disk() if "old_disk" in self.planted else machine.disk.read_bytes()
                disk = written if how == "cold" else b""
                answer = await self.http.post(
                    arrival, params={"memory": machine.memory}, content=disk
                )
                port = answer.raise_for_status().json()["port"]
                # Right: it ends here when it runs there.
                if "burns_bridges" in self.planted:
                    await self.end(machine)
                arrived = port is None or await machine.send(peer.address, port)
            if not (arrived and await self.hand_over(arrival, state)):
                if machine.monitor and state == "running":
                    await machine.monitor.ask("cont")
                raise Refused(f"{name} did not get to {to}, and is still here")
            await self.end(machine)
            shutil.rmtree(machine.folder)
            del self.machines[name]

    async def hand_over(self, arrival: str, state: str) -> bool:
        """Let the other host go on with a machine: from now on it must not run here.

        Where no answer comes, it may run there already, so that only a certain no is one.
        """
        while True:
            try:
                return (await self.http.put(arrival, params={"state": state})).is_success
            except httpx.ConnectError:
                return False
            except httpx.HTTPError:
                await asyncio.sleep(0.1)

    async def expect(self, name: str, memory: int, disk: bytes) -> int | None:
        """Make room for a machine that comes; return the port at which its memory is awaited."""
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
                    # Right: it goes on where it was.
                    if "reboots_on_arrival" in self.planted:
                        await machine.end()
                        await machine.boot()
                    elif state == "running":
                        await machine.monitor.ask("cont")
                    self.watch(machine)
                machine.state = state
