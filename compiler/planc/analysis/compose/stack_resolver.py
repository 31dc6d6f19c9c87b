"""Declarations for the services of a Compose stack. Each becomes a service and a cluster.

They belong to the file with the `use` statement. Files that use the same stack share its groups,
which `Symbol.origin` identifies.
"""

import json
from collections.abc import Iterator
from functools import partial

from planc import model as m
from planc.analysis.compose.stack_loader import LoadedStack
from planc.analysis.expressions.name_resolution import NameResolver
from planc.analysis.loading.used_stack import report_different_options
from planc.analysis.names.symbol_tables import FileSymbols, Symbol
from planc.analysis.services.extension_resolver import node_names, reference_to
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_formats.compose.inputs import service_inputs
from planc_formats.compose.service_links import host_names
from planc_formats.compose.stack import Stack, StackService, plan_name
from planc_formats.compose.validation import references
from planc_vocabulary.limits import LOCAL_NODES

_CONDITIONS = {
    "service_started": "started",
    "service_healthy": "ready",
    "service_completed_successfully": "completed",
}


def declare_stack(names: NameResolver, file: FileSymbols, used: LoadedStack) -> None:
    """Make the groups of a stack visible in a file."""
    node, problems = used.node, names.problems
    if used.stack is None:
        file.incomplete = True
        return
    known = file.stacks.setdefault(used.files[0], used)
    if known is not used and any(used.options) and known.options != used.options:
        report_different_options(problems, node.span, known)
    if known is used:
        _StackDeclarer(names, file, used, used.stack).declare()
    groups = {each.name: each for each in file.groups.values() if each.stack == used.files[0]}
    if node.alias:
        if node.alias.id in file.aliases or node.alias.id in file.symbols:
            message = f"the name `{node.alias.id}` is already in use"
            problems.report("duplicate-name", node.alias.span, message)
        file.aliases[node.alias.id] = FileSymbols(used.files[0], groups)
        return
    for name, symbol in groups.items():
        # A Compose service is a service as well as a cluster.
        earlier = file.rival(name, "cluster") or file.rival(name, "service")
        if earlier is None or earlier.origin == symbol.origin:
            file.symbols[file.label_for(name, "cluster")] = symbol
        else:
            problems.report(
                "name-clash",
                earlier.span if earlier.file is file else node.span,
                f"`{name}` is the name of a {earlier.kind} and of a service in `{used.files[0]}`",
                help=f"to change the service, write `extend {name} {{ ... }}`"
                if earlier.kind in ("service", "cluster")
                else f'rename the {earlier.kind}, or write `use "{used.files[0]}" as NAME`',
            )


class _StackDeclarer:
    def __init__(
        self, names: NameResolver, file: FileSymbols, used: LoadedStack, stack: Stack
    ) -> None:
        self.names = names
        self.file = file
        self.used = used
        self.stack = stack
        self.span = used.node.span
        self.services = {name: each for name, each in stack.services.items() if each.replicas}

    def origin(self, service: str) -> str:
        return f"{self.used.files[0]}#{service}"

    def declare(self) -> None:
        problems, alias = self.names.problems, self.used.node.alias
        total = sum(each.replicas for each in self.services.values())
        if total > LOCAL_NODES.most:
            message = f"the stack has {total} containers; the limit is {LOCAL_NODES.most}"
            problems.report("compose-limit", self.span, message, help="use fewer replicas")
            self.file.incomplete = True
            return
        for each in self.services.values():
            name = n.Name(self.span, plan_name(each.name))
            label = f"{alias.id}.{name.id}" if alias else name.id
            service = Symbol(
                name.id,
                n.Service(self.span, name, ()),
                self.file,
                problems,
                partial(self.service, each),
                label=f"{label}.service",
            )
            group = Symbol(
                name.id,
                n.Cluster(self.span, name, ()),
                self.file,
                problems,
                partial(self.cluster, each, service),
                label=self.file.label_for(label, "cluster"),
                ports=dict(self.stack.port_names[each.name]),
                group=self.origin(each.name),
                stack=self.used.files[0],
                hosts=tuple(map(plan_name, host_names(each))),
            )
            self.file.groups[group.origin] = group
            self.names.registry[service.key] = service
            self.names.registry.setdefault(group.key, group)

    def cluster(self, source: StackService, service: Symbol, symbol: Symbol) -> m.Cluster:
        span, names = self.span, node_names(symbol.name, source.replicas)
        depends = tuple(
            m.Dependency(
                span=span,
                cluster=reference_to(self.file.groups[self.origin(name)], span),
                condition=_CONDITIONS[dependency["condition"]],
            )
            for name, dependency in source.dependencies.items()
            if name in self.services
        )
        count = m.Constant(span=span, type="number", value=source.replicas)
        members = m.Nodes(
            span=span, count=count, service=reference_to(service, span), label=symbol.name
        )
        return m.Cluster(
            span=span,
            key=symbol.key,
            name=symbol.name,
            members=(members,),
            depends=depends,
            stack=symbol.stack,
            node_names=names,
            node_services=(service.key,) * len(names),
        )

    def service(self, source: StackService, symbol: Symbol) -> m.Service:
        ports = tuple(self.stack.port_names[source.name].items())
        published = tuple(
            (int(port["published"]), port["target"])
            for port in source.settings.get("ports", ())
            if port.get("published", "").isdecimal()
        )
        return m.Service(
            span=self.span,
            key=symbol.key,
            name=symbol.name,
            folder=self.file.folder,
            ports=ports,
            job=m.Job(span=self.span) if self.stack.is_job(source.name) else None,
            compose=m.Compose(
                files=self.used.files,
                service=source.name,
                ports=ports,
                published=published,
                settings=tuple(self.settings(source)),
                inputs=tuple(self.inputs(source)),
            ),
        )

    def settings(self, source: StackService) -> Iterator[m.ComposeSetting]:
        """Yield each key with its spellings, and the resources that the service refers to."""
        layers: dict[str, list[object]] = {}
        spans: dict[str, Span] = {}
        entries = [
            (key, node)
            for definition in self.stack.spellings["services", source.name]
            for key, node in (definition.value or {}).items()
            if key != "extends" and not key.startswith("x-")
        ]
        entries += [
            (f"{section}.{name}", node)
            for section, name in dict.fromkeys(each[:2] for each in references(source))
            for node in self.stack.spellings.get((section, name), ())
        ]
        for key, node in entries:
            layers.setdefault(key, []).append(_in_one_form(key, node.spelling()))
            spans[key] = self.used.span(node.location)
        for key, values in sorted(layers.items()):
            spelling = json.dumps(values if values[1:] else values[0], sort_keys=True)
            yield m.ComposeSetting(span=spans[key], key=key, spelling=spelling)

    def inputs(self, source: StackService) -> Iterator[m.ComposeInput]:
        for role, path, key, dockerfile in service_inputs(self.stack, source):
            if (inner := self.used.relative(path)) is not None:
                span = self.used.span(source.at(key).location)
                yield m.ComposeInput(span=span, role=role, path=inner, dockerfile=dockerfile)


def _in_one_form(key: str, value: object) -> object:
    """Variables mean the same in a list as in a map, and a number the same as its text."""
    if key != "environment":
        return value
    if isinstance(value, list) and all(isinstance(each, str) for each in value):
        entries = (each.partition("=") for each in value)
        return {name: text if equals else None for name, equals, text in entries}
    if isinstance(value, dict):
        return {name: str(each) if type(each) is int else each for name, each in value.items()}
    return value
