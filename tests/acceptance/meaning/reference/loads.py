"""The requests of a `run`, by clients.md and http.md, and the record of runs and faults.

A load sends its first request at its start, and the others evenly spaced. It has one operation,
because the manual does not say in which order a `mix` is drawn.
"""

import itertools
import math
from dataclasses import dataclass, field

from planc.syntax import nodes as n
from planc.syntax.traversal import with_fields

from .expressions import evaluate
from .ideal_system import Node, Unspecified

DEFAULT_TIMEOUT = 5000
CONFLICTS, NOT_FOUND = (409, 412), (404, 410)


@dataclass(eq=False)
class LoadRequest:
    """One operation of a load. A whole flow is one too."""

    workload: str
    operation: str
    arguments: tuple
    sent: int
    ended: int | None = None
    code: int | str | None = None
    """The status, or else "refused", "timeout", or the reason why a flow has stopped."""
    body: object = None
    is_step: bool = False
    """Whether a flow has sent it."""
    last_step: LoadRequest | None = None
    """The request at which a flow has stopped."""


@dataclass(eq=False)
class Run:
    start: int
    end: int
    part: object
    requests: list[LoadRequest] = field(default_factory=list)
    faults: list[Fault] = field(default_factory=list)


@dataclass(eq=False)
class Fault:
    kind: str
    node: Node
    start: int
    end: float = math.inf


@dataclass
class Workload:
    name: str
    node: Node
    rate: int
    timeout: int
    operation: n.Operation


def settings(declaration):
    return {e.word: e.arguments[0] for e in declaration.body if isinstance(e, n.Setting)}


def adjusted(declaration, lines):
    """Each line replaces the same setting, and the others stay."""

    def setting(line):
        return type(line), getattr(line, "word", None), getattr(line, "name", None)

    kept = (each for each in declaration.body if setting(each) not in map(setting, lines))
    return with_fields(declaration, body=(*kept, *lines))


class Loads:
    """The declared workloads, and all that they have sent."""

    def __init__(self, declarations, names, clock):
        self.names, self.clock = names, clock
        self.clients = {e.name.id: e for e in declarations if isinstance(e, n.Client)}
        self.declared = {e.name.id: e for e in declarations if isinstance(e, n.Workload)}
        self.runs, self.faults, self.marks = [], [], {}
        self.values = itertools.count(1)

    @property
    def requests(self):
        return [request for run in self.runs for request in run.requests]

    def adjust(self, line):
        """Apply a scenario's `workload` or `client`."""
        table = self.declared if isinstance(line, n.Workload) else self.clients
        table[line.name.id] = adjusted(table[line.name.id], line.body)

    def workload(self, name, given=(), names=None):
        """Return a workload with the settings of a `run`, which can use `names`."""
        declared = adjusted(self.declared[name], given)
        client = self.clients[settings(declared)["client"].id]
        (rate,) = (evaluate(e.start, {}) for e in declared.body if isinstance(e, n.Rate))
        (((only, _),),) = (e.parts for e in declared.body if isinstance(e, n.Mix))
        (operation,) = (
            e for e in client.body if isinstance(e, n.Operation) and e.name.id == only.id
        )
        timeout = (settings(client) | settings(declared)).get("timeout")
        timeout = evaluate(timeout, names or {}) if timeout else DEFAULT_TIMEOUT
        return Workload(name, self.names[declared.cluster.id].value[0], rate, timeout, operation)

    def drive(self, workload, rate, tasks, perform):
        """Add a task for each operation of the latest run when it is due."""
        run, sent = self.runs[-1], 0
        while self.clock() < run.end:
            while run.start + 1000 * sent / rate <= self.clock():
                arguments = [str(next(self.values)) for _ in workload.operation.parameters]
                tasks.append(perform(workload, workload.operation.name.id, arguments))
                sent += 1
            yield
        # A load of more than one request in each tick has some left.
        for _ in range(sent, math.ceil((run.end - run.start) * rate / 1000)):
            tasks.append(perform(workload, workload.operation.name.id, ()))

    def begin(self, workload, operation, arguments, is_step=False):
        request = LoadRequest(
            workload.name, operation, tuple(arguments), self.clock(), is_step=is_step
        )
        self.runs[-1].requests.append(request)
        return request

    def send(self, workload, operation, arguments, is_step=False):
        """Send one request, wait for its end, and return it."""
        request = self.begin(workload, operation, arguments, is_step)
        request.code, request.body = yield from self._answer(workload, request)
        request.ended = self.clock()
        return request

    def _answer(self, workload, request):
        node, deadline = workload.node, request.sent + workload.timeout
        if not node.running:
            return "refused", None
        while node.is_paused:
            if self.clock() == deadline:
                return "timeout", None
            yield
        if self.clock() == deadline:
            raise Unspecified
        faults = len(self.faults)
        due = self.clock() + node.process.duration(request.operation)
        answer = node.request(request.operation, *request.arguments)
        while self.clock() < min(due, deadline):
            yield
        if len(self.faults) > faults or due == deadline:
            raise Unspecified
        return answer if due < deadline else ("timeout", None)

    def is_served(self, request):
        return request.code == 200 or self.is_declined(request.last_step or request)

    def is_declined(self, request):
        if request.code not in NOT_FOUND:
            return request.code in CONFLICTS
        if request.operation in ("write", "save", "submit"):
            raise Unspecified
        has_worked = any(e.operation == request.operation and e.code == 200 for e in self.requests)
        return bool(request.arguments) and has_worked

    def has_recovered(self):
        """Return whether the operations work after the last fault, by recovery.md."""
        if not self.faults or not self.faults[-1].node.process.is_locked:
            return True
        before = {each.operation for each in self.requests if each.sent < self.faults[0].start}
        if not before or any(each.operation not in before for each in self.requests):
            raise Unspecified
        return False
