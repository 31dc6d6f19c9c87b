"""Printer of the clients of one learned load, with the operations and flows at each port."""

import math
from collections.abc import Sequence

from planc.init.binding.steps import Step, Unique, slots_of
from planc.init.learning.learned_load import LearnedLoad, Write
from planc.init.printing.account_printer import add_account, new_client
from planc.init.printing.draft import Client, Draft
from planc.init.printing.flow_values import FlowValues
from planc.init.printing.request_printer import doubt
from planc.init.recording.exchanges import GRPC, EntryPoint
from planc.init.starting.stack_names import StackNames
from planc.syntax import nodes as n
from planc.syntax.printer import literal, printed
from planc.vocabulary.incidents import STALL
from planc_formats.compose.stack import plan_name

_MIN_TIMEOUT, _MAX_TIMEOUT = STALL.faults[0].length // 1000 + 2, 15
"""A client that gives up during a stall would keep a proxy from timing out and retrying."""
_AFTER_JOB, _PAUSE = "1s", "200ms"
"""The pause before a flow's write, so that its prerequisites can precede a fault that it meets."""
_OWN_HEADERS = ("content-type", "host")


class SessionPrinter(FlowValues):
    def __init__(
        self, learned_load: LearnedLoad, reads: Sequence[Step], names: StackNames, draft: Draft
    ) -> None:
        super().__init__(learned_load, reads, draft)
        self._stack_names = names
        self._clients: dict[EntryPoint, Client] = {}
        self._operations: dict[Step, str] = {}
        self._login = add_account(self, names)

    def client(self, entry_point: EntryPoint) -> Client:
        if entry_point not in self._clients:
            names, steps = (
                self._stack_names,
                [e for e in self.repeated if e.entry_point == entry_point],
            )
            name = f"{plan_name(entry_point.service)}_client"
            self._clients[entry_point] = client = new_client(self, name, steps, names)
            timeout = min(max(_MIN_TIMEOUT, math.ceil(4 * self.learned_load.slowest)), _MAX_TIMEOUT)
            if self._login or self.learned_load.has_cookies:
                client.settings.append(self._login or "cookies")
            for header, value in self._shared_headers(entry_point).items():
                client.settings.append(f"header {literal(header.title())} {printed(value)}")
            # Many applications answer a failed query with 400, although it may have been committed.
            if any(each.method != GRPC and not each.is_read for each in steps):
                client.settings.append("unknown on 4xx")
            client.settings.append(f"timeout {timeout}s")
        return self._clients[entry_point]

    def _shared_headers(self, entry_point: EntryPoint) -> dict[str, n.Text]:
        """Return the headers that all requests have, or that only some reads lack."""
        steps = [each for each in self.repeated if each.entry_point == entry_point]
        found: dict[str, set[n.Text | None]] = {}
        for name in dict.fromkeys(name for each in steps for name in each.headers):
            for step in (e for e in steps if name in e.headers or not e.is_read):
                origins = [each.origin for each in slots_of(step.headers.get(name, ()))]
                is_own = any(isinstance(e, Unique) or e in self.parameters(step) for e in origins)
                is_shared = step.headers.get(name) and not is_own and name not in _OWN_HEADERS
                text = self.printer(step).text(step.headers[name]) if is_shared else None
                found.setdefault(name, set()).add(text)
        return {k: text for k, texts in found.items() if len(texts) == 1 and (text := texts.pop())}

    def action(self, step: Step, query: str = "", *end: n.Expr) -> n.Action:
        return self.printer(step).action(step, self._shared_headers(step.entry_point), query, *end)

    def operation(self, step: Step) -> str:
        """Declare the operation for a step, and return its name."""
        if step not in self._operations:
            write = self.writes.get(step.index)
            unknown = doubt(step, write.acknowledgement) if write else None
            client, action = self.client(step.entry_point), self.action(step)
            self._operations[step] = self.declare(client, step, action, unknown_when=unknown)
        return self._operations[step]

    def flow(
        self,
        write: Write,
        name: str,
        before: Sequence[str],
        after: Sequence[str],
        *,
        keeps: bool,
        pauses: bool = True,
    ) -> tuple[str, int]:
        """Declare all that a write needs. Return what to send, and how many numbers that takes.

        `keeps` says that the steps `after` use the write's result.
        """
        last = write.step
        steps = [self.bound.steps[each] for each in self.bound.prerequisites(last)]
        values = {*self.parameters(step) for step in (*steps, last)}
        numbers = sorted(each for each in values if isinstance(each, int))
        if not steps and not after:
            return self.operation(last), len(numbers)
        lines = []
        for step in steps:
            # The checks of a write must not see the records that a flow goes on to change.
            role = " as setup" if step.index in self.writes else ""
            lines.append(self.call_step(step, self.operation(step), last) + role)
        is_late = any(self.writes[e.index].is_late for e in steps if e.index in self.writes)
        pause = _AFTER_JOB if is_late else _PAUSE
        lines += [*before, f"wait {pause}"] if steps and pauses else before
        lines += [self.call_step(last, self.operation(last), last, keeps=keeps), *after]
        names = [self.in_flow(each, last) for each in numbers]
        return self.client(last.entry_point).flow(name, names, lines), len(numbers)
