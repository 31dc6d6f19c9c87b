"""The watches of SQL statements in one world; see `interfaces.sql_statements`.

These messages are added to those of `Interceptors`:

    from it: statement, call N  unless N is 0, the call waits for a decision after its last one
    to it:   keep N             it will wait for a while
    to it:   proceed N          execute it; perhaps end its connection, or delay its next read
    from it: unseen WHAT        a blind spot
"""

import asyncio
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from planc_runtime.backend_support.io_steps.interceptors import Interceptor, Interceptors
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_vocabulary.sql_errors import Dialect


@dataclass
class _Answer:
    """A call that waits until its last hold is released."""

    interceptor: Interceptor
    number: int
    holds: int = 1
    """The first one lasts until all of its statements have been offered."""
    is_lost: bool = False
    delay: float = 0.0

    def leave(self, *, lose: bool, delay: float = 0.0) -> None:
        self.delay = max(self.delay, delay)
        self.holds -= 1
        self.is_lost |= lose
        if not self.holds:
            self.interceptor.send(proceed=self.number, lose=self.is_lost, delay=self.delay)


@dataclass(eq=False)
class _Hold:
    """An `AnswerHold`."""

    watch: _Watch
    is_wanted: Callable[[SqlStatement], bool]
    statement: asyncio.Future[SqlStatement] = field(default_factory=asyncio.Future)
    answer: _Answer | None = None

    def offer(self, statement: SqlStatement, answer: _Answer) -> None:
        try:
            if not self.statement.done() and self.is_wanted(statement):
                self.answer = answer
                answer.holds += 1
                self.statement.set_result(statement)
        except Exception as error:
            # The event loop would only log it, and the database would wait for good.
            self.statement.set_exception(error)

    async def reached(self) -> SqlStatement:
        return await asyncio.shield(self.statement)

    async def release(self, *, lose: bool = False, delay: float = 0.0) -> None:
        if self in self.watch.holds:
            self.watch.holds.remove(self)
            if self.answer is not None:
                self.answer.leave(lose=lose, delay=delay)
            await self.watch.owner.interceptors.refresh()


@dataclass(eq=False)
class _Watch:
    """A `StatementWatch`."""

    owner: StatementWatches
    servers: Collection[str]
    undoing_timeouts: Collection[str]
    statements: list[SqlStatement] = field(default_factory=list)
    blind_spots: list[str] = field(default_factory=list)
    holds: list[_Hold] = field(default_factory=list)

    def clear(self) -> None:
        self.owner.interceptors.read_all()
        self.statements = []
        self.owner.epoch += 1
        self.owner.interceptors.instruct()

    async def hold(self, is_wanted: Callable[[SqlStatement], bool]) -> _Hold:
        self.holds.append(hold := _Hold(self, is_wanted))
        try:
            await self.owner.interceptors.refresh()
        except BaseException:
            # The caller gets no handle, so nothing else could release the answer.
            await hold.release()
            raise
        return hold

    async def close(self) -> None:
        self.owner.watches.discard(self)
        for hold in list(self.holds):
            await hold.release()
        await self.owner.interceptors.refresh()


class StatementWatches:
    def __init__(self, now: Callable[[], float], directory: Path) -> None:
        self.interceptors = Interceptors(directory / "sql.sock", self)
        self.watches: set[_Watch] = set()
        self.epoch = 0
        """How often a record has begun."""
        self._now = now
        self._web_nodes: set[str] = set()
        self._nodes: dict[str, str] = {}
        self._other_addresses: set[str] = set()
        self._undecided: dict[Interceptor, _Answer] = {}

    def add_host(self, name: str, *addresses: str | None, is_node: bool) -> None:
        known = set(filter(None, addresses))
        if is_node:
            self._nodes |= dict.fromkeys(known, name)
        elif not known <= self._other_addresses:
            self._other_addresses |= known
            self.interceptors.instruct()

    def settings(self, node: str, ports: Collection[str]) -> dict[str, object]:
        """Return the value of "statements" for `HostFaultInjector.watch`.

        Servers are recognized only once they run, so only a web service is spared the cost of one.
        """
        if ports and set(ports) <= {"http", "https"}:
            self._web_nodes.add(node)
        return {**self.interceptors.settings(node), "sockets": node not in self._web_nodes}

    async def watch(self, servers: Collection[str], undoing_timeouts: Collection[str]) -> _Watch:
        self.watches.add(watch := _Watch(self, servers, undoing_timeouts))
        self.epoch += 1
        for node in sorted(self._web_nodes.intersection(servers)):
            watch.blind_spots.append(f"{node} does not declare the port of its database")
        await self.interceptors.refresh()
        return watch

    def instructions(self, node: str) -> dict[str, object]:
        holds = [*watch.holds for watch in self.watches]
        return {
            "reports": bool(self.watches),
            "epoch": self.epoch,
            "stops": any(not hold.statement.done() for hold in holds),
            "ignored": list(self._other_addresses - self._nodes.keys()),
            "timeout_undoes_all": any(node in each.undoing_timeouts for each in self.watches),
        }

    def handle(self, interceptor: Interceptor, message: dict[str, Any]) -> None:
        match message:
            case {"call": 0}:
                self._record(interceptor.node, message, None)
            case {"call": number, "is_last": is_last}:
                answer = self._undecided.setdefault(interceptor, _Answer(interceptor, number))
                self._record(interceptor.node, message, answer)
                if is_last:
                    self._decide(self._undecided.pop(interceptor))
            case {"unseen": obstacle, "address": address}:
                self._cannot_see(interceptor.node, obstacle, address)

    def _decide(self, answer: _Answer) -> None:
        answer.leave(lose=False)
        if answer.holds:
            answer.interceptor.send(keep=answer.number)
            self.interceptors.instruct(answer.interceptor.node)

    def _record(self, node: str, message: dict[str, Any], answer: _Answer | None) -> None:
        address, is_embedded = message["address"], not message["address"]
        if (sender := node if is_embedded else self._nodes.get(address)) is None:
            self._cannot_see(node, f"{address}, which is no node's address", address)
            return
        label, sql, changes, commits, undoes, dialect, has_failed = message["statement"]
        at = self._now() - (time.monotonic() - message["time"])
        connection = f"{node} {message['connection']}"
        statement = SqlStatement(
            sender,
            connection,
            label,
            sql,
            at,
            changes,
            commits,
            is_embedded,
            undoes,
            Dialect(dialect),
            has_failed,
        )
        for watch in self.watches:
            if is_embedded or node in watch.servers:
                watch.statements.append(statement)
                if answer is not None:
                    for hold in watch.holds:
                        hold.offer(statement, answer)

    def _cannot_see(self, node: str, obstacle: str, address: str) -> None:
        if address in self._other_addresses - self._nodes.keys():
            return
        spot = f"{self._nodes.get(address, 'a client')} reaches {node} over {obstacle}"
        if not obstacle:
            spot = f"a process of {node} cannot be inspected"
        for watch in self.watches:
            if (node in watch.servers or not obstacle) and spot not in watch.blind_spots:
                watch.blind_spots.append(spot)
