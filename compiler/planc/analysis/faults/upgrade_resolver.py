"""Semantic analysis of the statements `upgrade` and `roll back`."""

from planc import model as m
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Scope
from planc.analysis.services.node_file_resolver import directory
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc.vocabulary import FAULTS

Pairs = tuple[tuple[str, m.Expression], ...]


def upgrade(resolver: ExpressionResolver, node: n.Fault, scope: Scope) -> m.FaultInjection:
    target = resolver.functions.nodes(node.targets[0], scope)
    if node.every is not None and node.at_once:
        resolver.problems.report(
            "bad-upgrade",
            node.every.span,
            "`every` is the interval between two nodes, but `all at once` has none",
            help="remove one of the two",
        )
    for option in filter(None, (node.duration, node.port, node.trigger)):
        message = "a change of version takes only `one by one`, `all at once` and `every`"
        resolver.problems.report("bad-upgrade", option.span, message, help="remove this part")
    every = version = None
    if node.every is not None:
        every = resolver.amount(
            node.every, scope, "duration", "`every`", positive=True, is_drawn=True
        )
    if node.version is not None:
        version = _VersionResolver(resolver, node.version, target, scope).model()
    return m.FaultInjection(
        span=node.span,
        name=node.kind,
        targets=(target,),
        every=every,
        capability=FAULTS[node.kind].capability,
        version=version,
        at_once=node.at_once,
    )


class _VersionResolver:
    def __init__(
        self, resolver: ExpressionResolver, node: n.Version, target: m.Expression, scope: Scope
    ) -> None:
        self.resolver = resolver
        self.problems = resolver.problems
        self.node = node
        self.scope = scope
        self.body = SettingsBlock(resolver, "the upgrade", node.settings)
        self.current = resolver.names.services(target)

    def model(self) -> m.Version:
        node, resolver, scope = self.node, self.resolver, self.scope
        if node.service is None and not node.settings:
            self.problems.report(
                "bad-upgrade",
                node.span,
                "the upgrade names no new version, so it would change nothing",
                help='add `to SERVICE`, `to image "NAME"`, `to build "DIRECTORY"` or '
                '`with env NAME = "VALUE"`; `restart` starts the same version again',
            )
        reference = (
            resolver.names.declared(node.service, scope, "service") if node.service else None
        )
        service = resolver.names.model(reference.key) if reference else None
        service = service if isinstance(service, m.Service) else None
        if service is not None and resolver.names.is_complete(service.key):
            self.check_ports(service)
        image, build = self.body.setting("image"), self.body.setting("build")
        if image is not None and (args := self.body.setting_line("arg")):
            message = "`arg` sets a build argument, but `to image` builds nothing"
            self.problems.report(
                "bad-upgrade", args.span, message, help="set a variable with `env`"
            )
        return m.Version(
            span=node.span,
            service=reference,
            image=resolver.text(image, scope, "the image") if image else None,
            build=directory(resolver, build) if build else None,
            env=self.texts("env"),
            params=tuple(
                (name.id, self.parameter(name, value, service))
                for name, value in self.settings("param")
            ),
            args=self.texts("arg"),
            name=resolver.text(node.name, scope, "the name of a version") if node.name else None,
        )

    def settings(self, word: str) -> list[tuple[n.Name, n.Expr]]:
        lines = (line.arguments for line in self.body.settings(word))
        found = [(name, value) for name, value in lines if isinstance(name, n.Name)]
        self.body.unique([name for name, _ in found], f"the upgrade sets `{word}`")
        return found

    def texts(self, word: str) -> Pairs:
        return tuple(
            (name.id, self.resolver.inserted(value, self.scope))
            for name, value in self.settings(word)
        )

    def parameter(self, name: n.Name, value: n.Expr, service: m.Service | None) -> m.Expression:
        names = self.resolver.names
        candidates = [service] if service else self.current
        if service is None:
            # An earlier upgrade may have given the nodes any other service.
            symbols = [each for each in names.registry.values() if each.kind == "service"]
            others = (each.model for each in symbols if not each.busy)
            candidates = [*(each for each in others if isinstance(each, m.Service)), *candidates]
        known = dict(each for candidate in candidates for each in candidate.params)
        if name.id in known:
            what = f"the parameter `{name.id}`"
            return self.resolver.like(value, self.scope, known[name.id], what)
        if service is not None or self.node.service is None:
            owner = f"the service `{service.name}` has no" if service else "no service has a"
            message = f"{owner} parameter `{name.id}`"
            self.problems.unknown("unknown-parameter", name.span, message, name.id, known)
        return self.resolver.analyse(value, self.scope)

    def check_ports(self, new: m.Service) -> None:
        for old in self.current:
            if _ports(old) != _ports(new):
                self.problems.report(
                    "bad-upgrade",
                    self.node.span,
                    f"a node keeps its ports, but `{old.name}` has {_ports(old)} and "
                    f"`{new.name}` has {_ports(new)}",
                    help="declare the same `ports` in both services, or upgrade only the nodes "
                    "that run the matching service",
                )
                return


def _ports(service: m.Service) -> str:
    ports = (f"{name} {number}{' tls' * (name in service.tls)}" for name, number in service.ports)
    return f"`{', '.join(sorted(ports))}`" if service.ports else "no ports"
