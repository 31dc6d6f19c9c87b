"""Syntax tree visitor that indexes the names defined and used in statements and expressions, for
the language server.
"""

from collections.abc import Iterable, Mapping
from typing import Any

from planc.syntax import nodes as n
from planc.syntax.traversal import with_fields
from planc.syntax.variables import definitions
from planc.tools.lsp.binding.scopes import ScopeRecorder
from planc.tools.lsp.name_index import Declared, Free, Member, Owner, Undeclared

_IDS = {"covers": "cover", "catches": "plant", "tags": "tag", "only on": "backend",
        "skip on": "backend", "fail on": "outcome", "unknown on": "outcome",
        "ok on": "outcome", "absent on": "outcome"}  # fmt: skip


class StatementBinder(ScopeRecorder):
    """Visitor that descends into the children of any node without a handler."""

    flow_client: Declared | None = None
    """The client whose flow is being visited, which its calls need not name."""

    def block(self, body: Iterable[n.Node], end: int) -> None:
        self.open(end)
        self.visit_all(body)
        self.close()

    def visit_all(self, parts: Any) -> None:
        """Visit a node or a sequence of nodes. Other values are ignored."""
        if isinstance(parts, n.Node):
            self.visit(parts)
        elif isinstance(parts, tuple | list):
            for each in parts:
                self.visit_all(each)

    def visit_children(self, node: n.Node, *but: str) -> None:
        for word in node.__match_args__:
            if word != "span" and word not in but:
                self.visit_all(getattr(node, word))

    def visit(self, node: n.Node) -> None:
        """Visit any node inside a declaration."""
        handler = _HANDLERS.get(type(node))
        if handler is None:
            self.visit_children(node)
        else:
            handler(self, node)

    def let(self, node: n.Let) -> None:
        self.visit_all(node.value)
        self.local(node.name, "variable", node, first=node.poll.span.start if node.poll else None)
        self.visit_all(node.poll)

    def together(self, node: n.Together) -> None:
        """Visit concurrent statements, whose names are visible only after all of them."""
        self._concurrent(node)
        for each in definitions(node):
            self.local(each.name, "variable", each, first=node.span.end)

    def _concurrent(self, node: n.Together) -> None:
        for each in node.body:
            if isinstance(each, n.Together):
                self._concurrent(each)
            else:
                self.visit_all((each.value, each.poll) if isinstance(each, n.Let) else each)

    def loop(self, node: n.For) -> None:
        self.visit_all(node.generated)
        self.visit_all(node.values)
        self.open(node.span.end)
        self.local(node.name, "loop", node)
        self.block(node.body, node.span.end)
        self.close()

    def comprehension(self, node: n.Comprehension) -> None:
        """Visit the loops first, because their names are also visible in the item before them."""
        for loop in node.loops:
            self.visit(loop.values)
            self.open(node.span.end)
            self.local(loop.name, "loop", loop, first=node.span.start)
            self.visit_all(loop.conditions)
        self.visit_all((node.key, node.item))
        for _ in node.loops:
            self.close()

    def nested(self, node: n.Node) -> None:
        """Visit a statement with a block."""
        self.visit_children(node, "body", "otherwise", "workloads")
        for workload in getattr(node, "workloads", ()):
            self.declared(workload, "workload")
        self.block(getattr(node, "body", ()), node.span.end)
        self.block(getattr(node, "otherwise", None) or (), node.span.end)

    def free(self, node: n.Name) -> None:
        if found := self.find(node.id):
            self.name(node, found)
        elif node.id in self.words:
            self.name(node, Undeclared("word", node.id))
        elif node.id == "history":
            self.name(node, Undeclared("word", "history"))
        else:
            self.name(node, Free(node.id))

    def attribute(self, node: n.Attribute) -> None:
        start, end = node.span.end - len(node.name), node.span.end
        owner = node.value
        if not isinstance(owner, n.Name):
            self.visit(owner)
            self.add(start, end, node.name, Undeclared("field", node.name))
            return
        local = self.find(owner.id)
        self.free(owner)
        if self.service and local is None and owner.id in ("port", "param"):
            self.add(start, end, node.name, Member((self.service,), owner.id, node.name))
        elif local is None and owner.id not in self.words:
            self.add(start, end, node.name, Declared(f"{owner.id}.{node.name}"))
        else:
            owners: tuple[Owner, ...] = (local,) if local and local.kind == "cluster" else ()
            word = Undeclared("field", node.name)
            self.add(start, end, node.name, Member(owners, "node", node.name) if owners else word)

    def call(self, node: n.Call) -> None:
        if isinstance(node.function, n.Name):
            self.name(node.function, Undeclared("function", node.function.id))
        else:
            self.visit(node.function)
        self.visit_all(node.arguments)

    def client_call(self, node: n.ClientCall | n.KnownHarm) -> None:
        owner = self.declared(node.client, "client") if node.client.id else self.flow_client
        owners = (owner,) if owner else ()
        self.name(node.operation, Member(owners, "operation", node.operation.id))
        self.visit_children(node, "client", "operation", "harm")

    def http(self, node: n.HttpCall) -> None:
        if local := self.find(node.method):
            at = self.search(node.method, r"\b({})\b", node.span.start, node.span.end)
            if at is not None:
                self.add(at, at + len(node.method), node.method, local)
        self.on_port(node)

    def on_port(self, node: n.HttpCall | n.GrpcCall | n.TcpCheck) -> None:
        if node.port is not None and self.service:
            self.name(node.port, Member((self.service,), "port", node.port.id))
        self.visit_children(node, "port")

    def fault_injection(self, node: n.Fault) -> None:
        # Any service of the scenario may own the port, so its name has no single declaration.
        self.visit_children(node, "port")

    def forwarding(self, node: n.Forwarding) -> None:
        self.declared(node.cluster)

    def fault_call(self, node: n.FaultCall) -> None:
        self.declared(node.name)
        self.visit_children(node, "name")

    def explore(self, node: n.Explore) -> None:
        self.declared(node.machine)
        self.visit(node.steps)

    def play(self, node: n.Play) -> None:
        self.declared(node.schedule)
        self.declared(node.client, "client")
        self.visit_children(node, "schedule", "client")

    def measure(self, node: n.Measure) -> None:
        owners = self.workloads
        first = next(iter(node.on), None)
        is_workload = isinstance(first, n.Name) and not self.find(first.id)
        if first and is_workload and (found := self.declared(first, "workload")):
            owners, node = (found,), with_fields(node, on=node.on[1:])
        if node.of is not None:
            at = self.search(node.of, r"\bof\s+({})\b", node.span.start, node.span.end)
            if at is not None:
                target = self.find(node.of) or Member(owners, "operation", node.of)
                self.add(at, at + len(node.of), node.of, target)
        self.visit_children(node)

    def history(self, node: n.ExpectHistory) -> None:
        if node.workload is not None:
            self.declared(node.workload, "workload")
        self.visit_children(node, "workload")

    def selection(self, node: n.OperationSelection) -> None:
        owner = self.declared(node.client, "client")
        self.name(node.operation, Member((owner,) if owner else (), "operation", node.operation.id))
        if node.workload is not None:
            self.declared(node.workload, "workload")

    def agrees(self, node: n.ExpectAgrees) -> None:
        self.visit_children(node, "first", "second", "variable")
        self.open(node.span.end)
        if node.variable is not None:
            self.local(node.variable, "loop", node, first=node.span.start)
        self.visit_all((node.first, node.second))
        self.close()

    def dependency(self, node: n.Dependency) -> None:
        self.declared(node.cluster)
        if node.condition is not None:
            self.name(node.condition, Undeclared("condition", node.condition.id))

    def restart_policy(self, node: n.RestartPolicy) -> None:
        self.name(node.when, Undeclared("restart policy", node.when.id))
        self.visit_children(node, "when")

    def version(self, node: n.Version) -> None:
        service = self.declared(node.service, "service") if node.service is not None else None
        for each in node.settings:
            if each.word == "param" and isinstance(param := each.arguments[0], n.Name):
                self.name(param, Member((service,) if service else (), "param", param.id))
            self.visit_all(each.arguments[-1])
        self.visit_children(node, "service", "settings")

    def ids(self, node: n.Ids) -> None:
        for name in node.ids:
            self.name(name, Undeclared(_IDS.get(node.word, node.word), name.id))

    def allow(self, node: n.Allow) -> None:
        self.name(node.rule, Undeclared("rule", node.rule.id))
        owners = self.workloads
        if node.workload and (found := self.declared(node.workload, "workload")):
            owners = (found,)
        if node.operation:
            self.name(node.operation, Member(owners, "operation", node.operation.id))

    def setting(self, node: n.Setting) -> None:
        """Visit a setting. A keyword argument, such as a severity, is not resolved as a name."""
        for each in node.arguments:
            if node.word in ("severity", "stress", "route") and isinstance(each, n.Name):
                self.name(each, Undeclared(node.word, each.id))
            else:
                self.visit_all(each)


_HANDLERS: Mapping[type[n.Node], Any] = {
    n.Let: StatementBinder.let,
    n.Together: StatementBinder.together,
    n.For: StatementBinder.loop,
    n.Comprehension: StatementBinder.comprehension,
    n.Within: StatementBinder.nested,
    n.TitledPart: StatementBinder.nested,
    n.AfterScenario: StatementBinder.nested,
    **dict.fromkeys(
        (n.Run, n.Over, n.At, n.RepeatTimes, n.RepeatUntil, n.RepeatEvery, n.Weighted, n.When),
        StatementBinder.nested,
    ),
    n.Name: StatementBinder.free,
    n.Attribute: StatementBinder.attribute,
    n.Call: StatementBinder.call,
    n.ClientCall: StatementBinder.client_call,
    n.HttpCall: StatementBinder.http,
    n.Forwarding: StatementBinder.forwarding,
    n.GrpcCall: StatementBinder.on_port,
    n.Fault: StatementBinder.fault_injection,
    n.TcpCheck: StatementBinder.on_port,
    n.FaultCall: StatementBinder.fault_call,
    n.Explore: StatementBinder.explore,
    n.ExploreTogether: StatementBinder.nested,
    n.KnownHarm: StatementBinder.client_call,
    n.Play: StatementBinder.play,
    n.Measure: StatementBinder.measure,
    n.ExpectHistory: StatementBinder.history,
    n.OperationSelection: StatementBinder.selection,
    n.ExpectAgrees: StatementBinder.agrees,
    n.Dependency: StatementBinder.dependency,
    n.RestartPolicy: StatementBinder.restart_policy,
    n.Version: StatementBinder.version,
    n.Ids: StatementBinder.ids,
    n.Allow: StatementBinder.allow,
    n.Setting: StatementBinder.setting,
}
