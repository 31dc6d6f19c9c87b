"""The open `with fault` blocks of a test, which its traffic is credited to."""

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field

from planc_runtime.errors import CannotRun
from planc_runtime.live.fault_block import OUTAGE, FaultBlock
from planc_runtime.live.statement_runner import StatementRunner
from planc_runtime.remote.tunnel import Contact, Tunnel


@dataclass
class FaultBlocks:
    """Its methods raise PlancError."""

    runner: StatementRunner
    tunnel: Tunnel
    send: Callable[..., None]
    _open: dict[int, FaultBlock] = field(default_factory=dict)
    _hosts: dict[int, str] = field(default_factory=dict)
    """The node of each connection."""

    def connected(self, number: int, host: str) -> None:
        self._hosts[number] = host
        self.touch(Contact.CERTAIN)

    def touch(self, contact: Contact) -> None:
        for block in self._open.values():
            block.touch(contact)

    async def enter(
        self, number: int, code: str, clusters: Mapping[str, str], text: str, is_restart: bool
    ) -> None:
        """Inject the faults of a block. For a restart, the code only stops the nodes."""
        connections = self.tunnel.connections()
        self._hosts = {each: self._hosts[each] for each in connections}
        await self.runner.execute(number, code, clusters)
        block = self.runner.block_of(number, text)
        block.require_lasting()
        block.connections = [each for each in connections if self._hosts[each] in block.hosts]
        # It may be a request of another thread, or a message that has no answer.
        if any(connections.values()):
            block.contact = Contact.POSSIBLE
        if is_restart:
            block.restart_later()
            self.send(
                "hint",
                text=f"`{text}` keeps its nodes down until {OUTAGE:g} s after the block's first "
                "request; to check only what comes after a restart, pass it to `run`",
            )
        self._open[number] = block

    async def leave(self, number: int, is_judged: bool) -> None:
        """Heal the faults of a block, and raise CannotRun if it has missed them."""
        block = self._open.get(number)
        if block is not None and not self.tunnel.connections().keys() >= {*block.connections}:
            block.contact = max(block.contact, Contact.POSSIBLE)
        await self._close([number])
        await self.runner.undo([number])
        if block is None:
            return
        if block.is_restart:
            await self.runner.wait_ready(block.hosts)
        if is_judged and (warning := block.warning()):
            self.send("warning", text=warning)
        if is_judged and (problem := block.problem()):
            raise CannotRun(problem)

    async def check(self, numbers: Collection[int]) -> None:
        """End a test. A block is still open if the test was interrupted."""
        await self._close(numbers)
        await self.runner.check(numbers)

    async def close(self) -> None:
        await self._close(list(self._open))

    async def _close(self, numbers: Collection[int]) -> None:
        for block in [self._open.pop(each) for each in numbers if each in self._open]:
            await block.close()
