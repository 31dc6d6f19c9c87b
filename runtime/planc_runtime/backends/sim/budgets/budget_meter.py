"""Meter that charges the events, CPU time and memory of nodes to the budget of a run.

A fixed total would stop long or large plans. Nodes therefore earn an allowance for each simulated
second and for each request that they receive, and the budget limits only the overdraft. Unused
events and CPU time expire, so a storm that starts late is detected as quickly as an early one.

The event loop charges events, which is deterministic. The watchdog's thread charges CPU time and
memory. planc's own clients and checkers are never charged, but the messages that nodes deliver to
subscribers are.
"""

from collections import Counter
from dataclasses import dataclass
from typing import Any

from planc_runtime.backends.sim.budgets.budget_report import Overdraft, Usage, over_budget
from planc_runtime.backends.sim.budgets.delivery_costs import DeliveryCosts
from planc_runtime.backends.sim.halt_errors import callback_line
from planc_runtime.errors import OverBudget
from planc_vocabulary.run_budget import RunBudget
lazy from planc_runtime.backends.sim.scheduling.callbacks import Callback
lazy from planc_runtime.backends.sim.scheduling.event_loop import SimLoop

STRIDE = 17
"""The loop samples one event in this many. A prime does not fall into step with short cycles."""
INSTANT_FACTOR = 5
"""Events at one virtual instant, such as a bulk load, may exceed the budget by this factor."""
COMPUTATION_SHARE = 0.1
"""The charged share of CPU time in long callbacks, such as imports and password hashes."""
_EVENTS_PER_DELIVERY = 20
"""The limit on deliveries is the limit on events divided by this."""
_SCENARIO_REQUEST = 0.1
"""The weight of a request from the scenario's host. Most of those are status polls."""
_START = Usage()
_SETTLE_EVERY = 0.02
"""The share of a limit that is charged between two settlements, each of which visits all links."""


@dataclass(slots=True)
class Account:
    """The overdraft of one resource. The rates of the allowance are shares of the limit."""

    name: str
    limit: float
    per_node_second: float
    per_request: float
    expires: bool = True
    overdraft: float = 0.0
    settled: Usage = _START
    """The totals at the last settlement."""
    since: Usage = _START
    """The totals when the account was last in balance."""
    unsettled: float = 0.0

    def settle(self, usage: Usage) -> None:
        seconds = (usage.now - self.settled.now) * usage.nodes
        requests = usage.requests - self.settled.requests
        allowance = self.limit * (seconds * self.per_node_second + requests * self.per_request)
        self.overdraft += self.unsettled - allowance
        self.settled, self.unsettled = usage, 0.0
        if self.overdraft <= 0:
            self.since = usage
            self.overdraft = 0.0 if self.expires else self.overdraft


class BudgetMeter:
    def __init__(self, loop: SimLoop, budget: RunBudget) -> None:
        self._loop = loop
        self.samples = 0
        self._sampled_at = -1.0
        self._events = Account("events", budget.events, 1 / 20, 1 / 500)
        self.cpu = Account("cpu", budget.cpu_seconds, 1 / 10, 1 / 40)
        self._memory = Account("memory", budget.memory_mib, 2**-15, 2**-14, expires=False)
        self._event_lines: Counter[tuple[str, str]] = Counter()
        """The samples by node and line since the account was last in balance."""
        self._lines: dict[str, Counter[tuple[str, str]]] = {"cpu": Counter(), "memory": Counter()}
        self._at_instant = 0
        self.deliveries = DeliveryCosts(lambda: self._usage().requests)
        self._flood = Account("deliveries", budget.events / _EVENTS_PER_DELIVERY, 1 / 5, 0)
        self._flood_lines: Counter[tuple[str, str]] = Counter()

    @property
    def instant_limit(self) -> float:
        return self._events.limit * INSTANT_FACTOR

    def sample(self, callback: Callback) -> None:
        """Charge the events since the last sample."""
        self.samples += 1
        loop, account = self._loop, self._events
        if not (callback.process.is_node or callback.process is loop.kernel):
            return
        if loop.now == self._sampled_at:
            self._at_instant += STRIDE
        else:
            self._sampled_at, self._at_instant = loop.now, 0
        account.unsettled += STRIDE / INSTANT_FACTOR if self._at_instant > 10_000 else STRIDE
        if account.overdraft > account.limit / 2 and (place := callback_line(callback)):
            self._event_lines[place] += 1
        if self._flood.overdraft > 0 and (place := callback_line(callback)):
            self._flood_lines[place] += 1
        if self._is_exceeded(account, self._event_lines) and loop.halted is None:
            loop.halt(self._report(account, self._event_lines))

    def deliver(self, subscriber: int, node: str, message: Any) -> None:
        """Charge a message that a subscriber has received."""
        self._flood.unsettled += self.deliveries.record(subscriber, node, message)
        if self._loop.halted is None and self._is_exceeded(self._flood, self._flood_lines):
            self._loop.halt(self._report(self._flood, self._flood_lines))

    def charge(self, seconds: float, mebibytes: float, place: tuple[str, str]) -> OverBudget | None:
        """Charge CPU time and memory to a node's line. Returns the error if over budget."""
        for account, amount in ((self.cpu, seconds), (self._memory, mebibytes)):
            lines = self._lines[account.name]
            account.unsettled += amount
            if amount > 0:
                lines[place] += round(amount * 1000)
            if self._is_exceeded(account, lines):
                return self._report(account, lines)
        return None

    def freed(self, mebibytes: float) -> None:
        """Credit memory that was released outside the nodes' callbacks."""
        self._memory.unsettled -= mebibytes

    def endless_callback(self, place: tuple[str, str]) -> OverBudget:
        """Return the error for one callback that has used the whole budget of CPU time."""
        usage = self._usage()
        overdraft = Overdraft("callback", self.cpu.limit, usage, usage, Counter({place: 1}))
        return over_budget(overdraft, self._loop.network.messages)

    def livelock(self) -> OverBudget | None:
        """Return the error for too many events at one instant, unless they are planc's own."""
        if self._events.overdraft < self._events.limit / 2:
            return None
        return self._report(self._events, self._event_lines)

    def suspicion(self) -> OverBudget | None:
        """Return the likely result of a run that is interrupted while it has an overdraft."""
        self.cpu.settle(self._usage())
        if self.cpu.overdraft < self.cpu.limit * _SETTLE_EVERY * 2:
            return None
        return self._report(self.cpu, self._lines["cpu"])

    def _is_exceeded(self, account: Account, lines: Counter[tuple[str, str]]) -> bool:
        if account.unsettled < account.limit * _SETTLE_EVERY:
            return False
        usage = self._usage()
        if account is self._flood:
            # Time earns deliveries for each subscriber, and not for each node.
            usage = usage._replace(nodes=self.deliveries.subscribers)
        account.settle(usage)
        if account.overdraft <= 0:
            lines.clear()
        return account.overdraft > account.limit

    def _report(self, account: Account, lines: Counter[tuple[str, str]]) -> OverBudget:
        # A run that is interrupted has not reached the limit, so it reports its own overdraft.
        amount = min(account.limit, account.overdraft)
        overdraft = Overdraft(account.name, amount, account.since, account.settled, lines.copy())
        return over_budget(overdraft, self._loop.network.messages, self.deliveries.latest)

    def _usage(self) -> Usage:
        network, scenario = self._loop.network, self._loop.controller.host.name
        nodes = network.messages.nodes
        requests, packets = 0.0, 0
        for source, target, count in network.traffic():
            if source not in nodes:
                requests += count * (_SCENARIO_REQUEST if source == scenario else 1)
            elif target in nodes:
                packets += count
        events, deliveries = self.samples * STRIDE, self.deliveries.total
        return Usage(self._loop.now, max(len(nodes), 1), requests, packets, events, deliveries)
