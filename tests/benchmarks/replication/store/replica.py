"""A Raft node, after Ongaro's thesis, with pre-votes and recovery from a lost disk."""

import asyncio
import json
import random
import time

from . import machine
from .leader import HEARTBEAT, Leader
from .log import Entry, Log, Snapshot
from .peer import Peer
from .settings import Bug, Settings

ELECTION_TIMEOUT = 0.8
SESSION_TIMEOUT = 10.0
SNAPSHOT_ENTRIES = 400
COMPACTION_TIME = 0.5


class Replica:
    def __init__(self, settings: Settings, tasks: asyncio.TaskGroup, log: Log) -> None:
        self.name = settings.name
        self.bug = settings.bug
        self.version = settings.version
        self.tasks = tasks
        self.log = log
        self.peers = {
            name: Peer(ip, settings.raft_port, settings.addresses[self.name])
            for name, ip in settings.addresses.items()
            if name != self.name
        }
        self.state = json.loads(log.snapshot.state)
        self.applied = log.snapshot.last_index
        self.leader: Leader | None = None
        self.led_at = time.monotonic()
        self._postpone_election()

    @property
    def is_stuck(self) -> bool:
        return self.bug is Bug.EXPIRED_SESSION and time.monotonic() > self.led_at + SESSION_TIMEOUT

    async def run(self) -> None:
        if self.bug is Bug.WIPED_NODE_VOTES and self.log.is_blank:
            self.log.save(self.log.snapshot)
        while not self.is_stuck:
            if self.log.is_blank:
                await self._recover()
            elif self.leader:
                self.led_at = time.monotonic()
                if self.leader.must_resign():
                    self._resign()
            elif time.monotonic() > self.election_at:
                self._postpone_election()
                self.tasks.create_task(self._campaign())
            # The jitter keeps nodes that started together from campaigning together.
            await asyncio.sleep(random.uniform(HEARTBEAT / 2, HEARTBEAT))
        self._resign()

    async def call(self, name: str, message: dict) -> dict | None:
        envelope = {"from": self.name, "term": self.log.term, "version": self.version}
        reply = await self.peers[name].call(envelope | message)
        if reply:
            self._observe(reply["term"])
        return reply

    def receive(self, message: dict) -> dict | None:
        log = self.log
        if message["type"] == "recover":
            position = max(log.position, log.floor)
            return {"term": log.term, "position": position, "members": log.members}
        if log.is_blank or self.is_stuck:
            return None
        is_election = message["type"] in ("prevote", "vote")
        reply = {"granted": self._grants(message)} if is_election else self._follow(message)
        log.journal.sync()
        return reply | {"term": log.term}

    def commit(self, index: int) -> None:
        if index > self.applied:
            self.log.journal.sync()
        while self.applied < index:
            self.applied += 1
            response = machine.apply(self.state, self.log.entry(self.applied).command)
            if self.leader and self.applied in self.leader.writes:
                self.leader.writes.pop(self.applied).set_result(response)
            if self.applied - self.log.snapshot.last_index >= SNAPSHOT_ENTRIES:
                self.log.install(self._snapshot(self.applied))
                if self.bug is Bug.INDEX_AHEAD_OF_DATA:
                    self.log.save(self._snapshot(index))
                else:
                    self.log.save(self.log.snapshot)

    async def compact(self) -> None:
        if self.bug is Bug.COMPACTION_REAPPLIES:
            self.log.save(self._snapshot(self.log.snapshot.last_index))
        # This stands for the time that a store of a realistic size needs to copy its data.
        await asyncio.sleep(COMPACTION_TIME)
        self.log.install(self._snapshot(self.applied))
        self.log.save(self.log.snapshot)

    def _snapshot(self, index: int) -> Snapshot:
        state = json.dumps(self.state)
        return Snapshot(index, self.log.term_at(index), self.log.members_at(index), state)

    async def _recover(self) -> None:
        """Learn from all other members what this node may have promised on an earlier disk.

        A first start looks the same as a lost disk, so a new cluster needs all its members.
        """
        request = {"type": "recover"}
        replies = {self.name: self.receive(request)}

        async def ask(name: str) -> None:
            if reply := await self.peers[name].call(request):
                replies[name] = reply

        for call in asyncio.as_completed([self.tasks.create_task(ask(n)) for n in self.peers]):
            await call
            if self._has_heard_enough(replies):
                break
        if self._has_heard_enough(replies):
            self.log.term = max(reply["term"] for reply in replies.values())
            self.log.floor = max(reply["position"] for reply in replies.values())
            self.log.voted_for = self.name
            self.log.save(self.log.snapshot)

    def _has_heard_enough(self, replies: dict) -> bool:
        members = max(replies.values(), key=lambda reply: reply["position"])["members"]
        needed = len(members) if self.name in members else len(members) // 2 + 1
        return len(replies.keys() & members) >= needed

    def _postpone_election(self) -> None:
        self.election_at = time.monotonic() + ELECTION_TIMEOUT * random.uniform(1, 2)

    def _observe(self, term: int) -> None:
        if term > self.log.term:
            self._resign()
            self.log.vote(term, None)

    def _resign(self) -> None:
        if self.leader:
            self.leader.abandon_requests()
            self.leader = None
            self._postpone_election()

    def _has_leader(self) -> bool:
        return self.leader is not None or time.monotonic() < self.led_at + ELECTION_TIMEOUT

    async def _campaign(self) -> None:
        log = self.log
        # A node whose removal is not committed may be the only one that can win.
        if self.name not in log.members + log.members_at(self.applied) or log.position < log.floor:
            return
        term = log.term + 1
        if not await self._wins("prevote", term) or log.term >= term or self._has_leader():
            return
        log.vote(term, self.name)
        self._postpone_election()
        if await self._wins("vote", term) and log.term == term:
            print(f"{self.name} leads in term {term}", flush=True)
            self.leader = Leader(self)
            self.leader.propose(["noop"])

    async def _wins(self, ballot: str, term: int) -> bool:
        members = self.log.members
        request = {"type": ballot, "term": term, "position": self.log.position}
        others = [name for name in members if name != self.name]
        calls = [self.tasks.create_task(self.call(name, request)) for name in others]
        votes = members.count(self.name)
        for call in asyncio.as_completed(calls):
            reply = await call
            if reply and reply["granted"]:
                votes += 1
            if votes > len(members) // 2:
                break
        return votes > len(members) // 2

    def _grants(self, request: dict) -> bool:
        log = self.log
        if self.bug is Bug.DEPRECATED_MESSAGE and request["version"] < self.version:
            raise RuntimeError("panic: unknown type of election message")
        is_current = request["position"] >= max(log.position, log.floor)
        if request["type"] == "prevote":
            return is_current and request["term"] > log.term and not self._has_leader()
        self._observe(request["term"])
        is_free = request["term"] == log.term and log.voted_for in (None, request["from"])
        if not (is_current and is_free):
            return False
        log.vote(log.term, request["from"])
        self._postpone_election()
        return True

    def _follow(self, message: dict) -> dict:
        self._observe(message["term"])
        if message["term"] < self.log.term:
            return {}
        self.led_at = time.monotonic()
        self._postpone_election()
        if message["type"] == "heartbeat":
            return {}
        if "snapshot" in message:
            self._restore(Snapshot(*message["snapshot"]))
        index, term = message["previous"]
        if not self.log.holds(index, term):
            return {"accepted": False, "matched": self.applied}
        for term, command in message["entries"]:
            index += 1
            if not self.log.holds(index, term):
                self.log.put(index, Entry(term, command))
        self.commit(min(message["commit"], index))
        return {"accepted": True, "matched": index}

    def _restore(self, snapshot: Snapshot) -> None:
        if snapshot.last_index > self.applied:
            self.log.install(snapshot)
            self.log.save(snapshot)
            self.state = json.loads(snapshot.state)
            self.applied = snapshot.last_index
