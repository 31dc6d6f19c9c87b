"""Syntax tree visitor that indexes the names defined and used in top-level declarations, for the
language server.
"""

from collections.abc import Iterable
from typing import Any

from planc.analysis.names.symbol_tables import KINDS
from planc.syntax import nodes as n
from planc.syntax.variables import bound_names, with_clean_up_last
from planc.tools.lsp.binding.statements import StatementBinder
from planc.tools.lsp.name_index import (
    Alias,
    Declaration,
    Declared,
    Member,
    NameIndex,
    Owner,
    Undeclared,
)

_SERVICE_BUILTINS = ("node", "port", "param", "tls", "token", "status", "json", "text", "headers",
                      "code", "reply", "message", "messages", "details", "metadata",
                      "output", "exit", "errors", "ip", "name")  # fmt: skip


def names_of(items: Iterable[n.Node], text: str) -> NameIndex:
    """Build the name index of a chunk, with occurrences in source order."""
    names = NameIndex()
    binder = DeclarationBinder(names, text)
    for item in items:
        if isinstance(item, tuple(KINDS)):
            name: n.Name = item.name  # type: ignore[attr-defined]
            names.declared.setdefault(
                name.id, Declaration(KINDS[type(item)], item, name.span.start)
            )
        binder.top(item)
    names.occurrences.sort(key=lambda each: (each.start, each.end))
    return names


class DeclarationBinder(StatementBinder):
    """Visitor that binds each top-level declaration in its own scope."""

    def top(self, node: n.Node) -> None:
        """Visit a top-level declaration."""
        self.open(node.span.end)
        name = getattr(node, "name", None)
        match node:
            case n.Use(alias=alias):
                self.names.uses.append(node)
                if alias:
                    self.name(alias, Alias(alias.id), True)
            case n.UseStack(alias=alias):
                if alias:
                    self.name(alias, Alias(alias.id), True)
            case n.Extend(target=target, like=like, body=body):
                self.declared(target)
                if like is not None:
                    self.declared(like, "service")
                owner = n.Name(
                    target.span, target.id if isinstance(target, n.Name) else target.name
                )
                self.of_service(n.Service(node.span, owner, body))
            case n.Let(name=n.Name() as named, value=value):
                for each in bound_names(named):
                    self.name(each, Declared(each.id), True)
                self.visit_all(value)
            case n.Header(loops=loops):
                for loop in loops:
                    self.visit_all(loop.values)
                    for each in bound_names(loop.name):
                        self.name(each, Declared(each.id), True)
                self.visit_children(node, "loops")
            case n.Scenario():
                self.scenario(node)
            case _:
                if isinstance(name, n.Name):
                    self.name(name, Declared(name.id, KINDS.get(type(node), "")), True)
                self.declaration(node)
        self.close()
        self.service, self.words, self.workloads = None, (), ()

    def declaration(self, node: n.Node) -> None:
        match node:
            case n.Service():
                self.of_service(node)
            case n.Cluster():
                self.of_cluster(node)
            case n.Client(name=name, reference=reference, body=body):
                self.words = _SERVICE_BUILTINS
                self.visit_all(reference)
                for each in body:
                    if isinstance(each, n.Operation):
                        self.operation(name, each)
                    else:
                        self.visit(each)
            case n.Workload(cluster=cluster, body=body):
                if cluster is not None:
                    self.declared(cluster)
                if any(isinstance(e, n.Setting) and e.word == "command" for e in body):
                    self.words = ("node", "port", "junit")
                self.of_client(body)
            case n.FaultDeclaration(parameters=parameters, body=body):
                for parameter in parameters:
                    self.local(parameter, "parameter", node)
                self.workloads = tuple(_workloads_in(body))
                self.block(body, node.span.end)
            case n.Machine():
                self.of_machine(node)
            case _:
                self.visit_children(node, "name")

    def of_service(self, node: n.Service) -> None:
        self.service, self.words = Declared(node.name.id), _SERVICE_BUILTINS
        for each in node.body:
            match each:
                case n.Ports(ports=ports):
                    for port in ports:
                        self.member(node.name, "port", port.name)
                        self.visit_all(port.when)
                case n.Setting(word="param", arguments=(n.Name() as param, value)):
                    self.member(node.name, "param", param)
                    self.visit_all(value)
                case n.Setting(word="env", arguments=(_, value)):
                    self.visit_all(value)
                case n.Role(name=role, when=when):
                    self.member(node.name, "role", role)
                    self.visit_all(when)
                case n.Plant(name=plant, settings=settings):
                    self.member(node.name, "plant", plant)
                    self.plant_settings(settings)
                case n.Hook(name=hook, request=request):
                    self.name(hook, Undeclared("hook", hook.id))
                    self.visit(request)
                case _:
                    self.visit(each)

    def plant_settings(self, settings: Iterable[n.Setting]) -> None:
        for each in settings:
            match each:
                case n.Setting(word="param", arguments=(n.Name() as param, value)):
                    owners = (self.service,) if self.service else ()
                    self.name(param, Member(owners, "param", param.id))
                    self.visit_all(value)
                case n.Setting(word="env", arguments=(_, value)):
                    self.visit_all(value)
                case _:
                    self.visit_children(each)

    def of_cluster(self, node: n.Cluster) -> None:
        services: list[Owner] = []
        for each in node.body:
            if isinstance(each, n.Nodes):
                self.visit_all(each.count)
                if found := self.declared(each.service, "service"):
                    services.append(found)
                if each.label:
                    self.name(each.label, Undeclared("label", each.label.id))
        for each in node.body:
            match each:
                case n.Nodes():
                    pass
                case n.Setting(word="set", arguments=(n.Name() as param, value)):
                    self.name(param, Member(tuple(services), "param", param.id))
                    self.visit_all(value)
                case _:
                    self.visit(each)

    def of_client(self, body: Iterable[n.Node]) -> None:
        """Visit a workload's settings. The names in `mix` are operations of its client."""
        client: Owner | None = None
        for each in body:
            match each:
                case n.Setting(word="client", arguments=(n.Name() as name,)):
                    client = self.declared(name, "client")
        for each in body:
            match each:
                case n.Setting(word="client"):
                    pass
                case n.Setting(word="env", arguments=(_, value)):
                    self.visit(value)
                case n.Subscribers(operation=operation):
                    owner = self.declared(each.client, "client") if each.client else client
                    owners = (owner,) if owner else ()
                    self.name(operation, Member(owners, "operation", operation.id))
                    if each.on is not None:
                        self.declared(each.on)
                    self.visit_children(each, "client", "operation", "on")
                case n.Mix(parts=parts):
                    for operation, share in parts:
                        owners = (client,) if client else ()
                        self.name(operation, Member(owners, "operation", operation.id))
                        self.visit_all(share)
                case _:
                    self.visit(each)

    def of_machine(self, node: n.Machine) -> None:
        self.declared(node.of, "" if node.on_cluster else "service")
        client: Owner | None = None
        for each in node.body:
            match each:
                case n.Setting(word="client", arguments=(n.Name() as name,)):
                    client = self.declared(name, "client")
                case n.Setting(word="state", arguments=(value,)):
                    self.words = _SERVICE_BUILTINS
                    self.visit_all(value)
        for each in node.body:
            match each:
                case n.Setting(word="initial", arguments=(n.Name() as state,)):
                    self.state(node.name, state)
                case n.Transition(sources=sources, target=target, event=event):
                    for state in (*sources, target):
                        self.state(node.name, state)
                    owners = (client,) if client else ()
                    self.name(event, Member(owners, "operation", event.id))

    def state(self, machine: n.Name, state: n.Name) -> None:
        key = (machine.id, "state", state.id)
        defines = key not in self.names.members
        self.names.members.setdefault(key, state.span.start)
        target = Member((Declared(machine.id),), "state", state.id)
        self.name(state, target, defines)

    def operation(self, client: n.Name, node: n.Operation) -> None:
        self.member(client, "operation", node.name)
        self.visit_all(node.defaults)
        self.open(node.span.end)
        for each in node.parameters:
            self.local(each, "parameter", node)
        if isinstance(node.action, n.Flow):
            self.flow_client = Declared(client.id)
            self.visit_all(node.action.body)
            self.flow_client = None
        else:
            self.visit_all(node.action)
        self.visit_children(node, "name", "parameters", "action", "defaults")
        self.close()

    def scenario(self, node: n.Scenario) -> None:
        for loop in node.loops:
            self.visit_all(loop.values)
            self.local(loop.name, "loop", loop, node.span.start)
        for each in node.body:
            match each:
                case n.Cases(columns=columns):
                    for column in columns:
                        self.local(column, "column", each, node.span.start)
                case n.Cluster(name=name) if not any(isinstance(e, n.Nodes) for e in each.body):
                    self.declared(name, "cluster")  # It only sets parameters of that cluster.
                case n.Cluster(name=name):
                    self.local(name, "cluster", each, node.span.start)
                case n.Mock(name=name):
                    self.local(name, "mock", each, node.span.start)
        self.workloads = tuple(_workloads_in(node.body))
        self.visit(node.title)
        for line in with_clean_up_last(node.body):
            if isinstance(line, n.Cases):
                self.visit_all(line.rows)
            elif isinstance(line, n.Cluster):
                self.of_cluster(line)
            elif isinstance(line, n.Mock):
                self.visit_children(line, "name")
            elif isinstance(line, n.Workload | n.Client):
                self.declared(line.name, KINDS[type(line)])
                self.declaration(line)
                self.words = ()
            else:
                self.visit(line)


def _workloads_in(body: Any) -> Iterable[Owner]:
    """Yield the workloads that a scenario runs, at any depth."""
    pending = [body]
    while pending:
        current = pending.pop(0)
        if isinstance(current, n.Run):
            yield from (Declared(each.id, "workload") for each in current.workloads)
        if isinstance(current, n.Node):
            pending += [getattr(current, field, ()) for field in ("body", "otherwise", "choices")]
        elif isinstance(current, tuple):
            pending.extend(current)
