"""Semantic analysis of the statements that inject built-in or user-declared faults."""

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.expressions.type_compatibility import fits
from planc.analysis.names.scenario_dependencies import has_sides
from planc.analysis.names.scope import Scope
from planc.analysis.statements.statement_placement_rules import StatementContext
from planc.diagnostics import Diagnostic, did_you_mean, nearest
from planc.model.blocks import outside_timelines
from planc.model.fault_targets import CLIENTS, is_clients
from planc.syntax import nodes as n
from planc.syntax.fault_patterns import first_side, with_each
from planc.syntax.traversal import walk, with_fields
from planc.vocabulary import FAULTS
from planc.vocabulary.faults import FaultDefinition
from planc_vocabulary.faults import (
    BETWEEN_SIDES,
    ERROR_STATUSES,
    OF_MOCKS,
    SENDABLE_SIGNALS,
    VERSION_CHANGES,
    affects_mocks,
)
lazy from planc.analysis.expressions.changing_values import taken_parameters
lazy from planc.analysis.faults.fault_parameter_inference import accepts_mock, parameter_types
lazy from planc.analysis.faults.trigger_checks import trigger_problem
lazy from planc.analysis.faults.upgrade_resolver import upgrade
lazy from planc.analysis.names.named_arguments import by_position, value_of
lazy from planc.syntax.expected_tokens import line_keywords
lazy from planc.syntax.unknown_keyword_errors import wrong_first_word
lazy from planc_vocabulary.disk_outcomes import list_outcomes, parse_outcome

FOR_GOOD = "good"
"""`for good` makes a fault outlast its block, unless the plan has a duration named `good`."""
_FAULTS_BY_SIGNAL = {
    "KILL": "crash", "TERM": "stop", "INT": "stop", "QUIT": "stop", "STOP": "pause",
    "TSTP": "pause", "CONT": "resume",
}  # fmt: skip
"""The signals for which the language has a dedicated fault."""


class FaultResolver:
    def __init__(self, resolver: ExpressionResolver) -> None:
        self.resolver = resolver
        self.problems = resolver.problems

    def injection(self, node: n.Fault, scope: Scope) -> m.FaultInjection:
        """Resolve the injection of a built-in fault."""
        definition = FAULTS[node.kind]
        if node.kind in VERSION_CHANGES:
            return upgrade(self.resolver, node, scope)
        if node.at_once and self.takes_turns(node, scope):
            message = (
                "`each of` takes one node after another, but `all at once` takes them together"
            )
            self.problems.report("duplicate-setting", node.span, message, help="remove one of them")
        node = with_each(node)
        scope = scope.with_sides() if has_sides(node) else scope
        targets = tuple(self.target(node.kind, each, scope) for each in node.targets)
        self.check_sides(node, targets)
        self.check_hooks(node, definition, targets)
        links = self.links(node.links, scope) if node.links else None
        self.check_clients(node, (links.a, links.b) if links else targets)
        return m.FaultInjection(
            span=node.span,
            name=node.kind,
            targets=targets,
            links=links,
            amount=self.amount(node, definition, scope),
            pattern=self.pattern(node, scope),
            duration=self.duration(node, definition, scope),
            every=self.every(node, scope),
            capability=None if definition.capability == "hooks" else definition.capability,
            port=self.port(node, definition),
            trigger=self.trigger(node, links.a if links else targets[0], scope),
        )

    def trigger(self, fault: n.Fault, first: m.Expression, scope: Scope) -> m.Trigger | None:
        """Resolve the trigger of a fault, whose first target is `first`."""
        node, resolver = fault.trigger, self.resolver
        if node is None:
            return None
        occurrence = None
        if node.occurrence is not None:
            occurrence = resolver.amount(node.occurrence, scope, "number", "`occurrence`", least=1)
        resolved = m.Trigger(
            span=node.span,
            moment=node.moment,
            verb=node.verb,
            label=resolver.text(node.label, scope, "the label of a step"),
            subject=self.nodes(node.subject, scope) if node.subject else None,
            peer=self.end(node.peer, scope) if node.peer else None,
            occurrence=occurrence,
        )
        if found := trigger_problem(fault.kind, resolved, first):
            self.problems.report("impossible-trigger", node.span, found[0], help=found[1])
        return resolved

    def port(self, node: n.Fault, definition: FaultDefinition) -> str | None:
        """Resolve `on port`. The scenario's checks verify that one of its nodes has the port."""
        if node.port is not None and definition.category != "link":
            self.problems.report(
                "foreign-setting",
                node.port.span,
                f"`on port` applies only to faults of links, not to `{definition.form}`",
                help=f"remove it, or write `isolate T on port {node.port.id}`",
            )
            return None
        return node.port.id if node.port else None

    def links(self, node: n.Links, scope: Scope) -> m.Links:
        a = self.side(node.a, scope)
        b = self.side(node.b, scope) if node.b else None
        return m.Links(span=node.span, form=node.form, a=a, b=b)

    def nodes(self, node: n.Expr, scope: Scope) -> m.Expression:
        return self.resolver.functions.nodes(node, scope)

    def target(self, kind: str, node: n.Expr, scope: Scope) -> m.Expression:
        if kind in OF_MOCKS:
            return self.nodes_or_mocks(node, scope)
        if affects_mocks(kind):
            return self.side(node, scope)
        if (mock := self.mock(node, scope)) is not None:
            self.problems.report(
                "not-nodes",
                node.span,
                f"`{FAULTS[kind].form}` needs a node, but this is a mock",
                help="a mock can be crashed, stopped, restarted or paused, or get a link fault",
            )
            return self.resolver.placeholder(mock.span)
        return self.nodes(node, scope)

    def nodes_or_mocks(self, node: n.Expr, scope: Scope) -> m.Expression:
        """Resolve a target that can also be a mock, or a list with mocks."""
        if isinstance(node, n.ListLiteral) and any(self.mock(each, scope) for each in node.items):
            members = (self.end(each, scope) for each in node.items)
            return self.resolver.functions.selector(node.span, "group", *members)
        return self.end(node, scope)

    def side(self, node: n.Expr, scope: Scope) -> m.Expression:
        """Resolve a side of a link fault, which is an endpoint or `clients`."""
        is_word = isinstance(node, n.Name) and node.id == CLIENTS
        if is_word and not _names_own_clients(scope):
            return m.Apply(span=node.span, type="nodes", function=CLIENTS)
        return self.end(node, scope)

    def end(self, node: n.Expr, scope: Scope) -> m.Expression:
        """Resolve a link endpoint, which is a set of nodes or a mock."""
        return self.mock(node, scope) or self.nodes(node, scope)

    def mock(self, node: n.Expr, scope: Scope) -> m.Expression | None:
        """Resolve a name of a mock, or return None for any other expression."""
        if not isinstance(node, n.Name | n.Attribute):
            return None
        symbol = scope.file.find(node.id) if isinstance(node, n.Name) else None
        if symbol is not None and symbol.kind == "mock" and scope.find(symbol.name) is None:
            return self.resolver.names.reference(symbol, node.span)
        found = self.resolver.analyse(node, scope)
        return found if found.type == "mock" else None

    # --- amounts and durations --------------------------------------------------------------------

    def amount(
        self, node: n.Fault, definition: FaultDefinition, scope: Scope
    ) -> m.Expression | None:
        if node.amount is None or definition.amount is None:
            return None
        if definition.amount == "signal":
            return self.signal(node.amount)
        if definition.amount == "hook":
            return m.Constant(span=node.amount.span, type="text", value=_hook_name(node))
        if definition.amount == "outcome":
            return self.outcome(node.amount, definition, scope)
        what = f"the amount of `{definition.form}`"
        if isinstance(node.amount, n.Spread) and not definition.spread:
            message = f"`{definition.form}` does not accept `+/-`"
            self.problems.report("needless-spread", node.amount.span, message)
        if definition.negative:
            least = -1.0 if definition.amount == "percent" else None
            return self.resolver.amount(
                node.amount, scope, definition.amount, what, least=least, is_drawn=True
            )
        resolved = self.resolver.amount(
            node.amount, scope, definition.amount, what, positive=True, is_drawn=True
        )
        if constant_folding.number_of(resolved) == 0 and definition.amount == "percent":
            self.problems.report(
                "fault-of-nothing", node.amount.span, f"{what} is zero, so the fault has no effect"
            )
        return resolved

    def pattern(self, node: n.Fault, scope: Scope) -> m.Expression | None:
        """Resolve the files of a fault, or the status with which it refuses requests."""
        if node.pattern is None:
            return None
        if node.kind != "refuse_requests":
            return self.resolver.text(node.pattern, scope, "the file pattern")
        resolved = self.resolver.amount(node.pattern, scope, "number", "the status")
        status = constant_folding.number_of(resolved)
        if status is not None and status not in ERROR_STATUSES:
            message = f"{status:g} is not the status of an HTTP error"
            help = "write a status from 400 to 599, such as 503"
            self.problems.report("unknown-choice", node.pattern.span, message, help=help)
        return resolved

    def outcome(self, node: n.Expr, definition: FaultDefinition, scope: Scope) -> m.Expression:
        """Resolve the outcome of a disk fault. The runtime checks one that is not constant."""
        resolved = self.resolver.text(node, scope, "the outcome")
        text = constant_folding.value_of(resolved) if constant_folding.known(resolved) else None
        if isinstance(text, str) and parse_outcome(definition.kind, text) is None:
            message, help = (
                f"`{definition.form}` has no outcome `{text}`",
                list_outcomes(definition.kind),
            )
            self.problems.report("unknown-choice", node.span, message, help=help)
        return resolved

    def signal(self, node: n.Expr) -> m.Expression:
        """Resolve a signal name such as HUP or SIGHUP."""
        written = "".join(map(str, node.parts)) if isinstance(node, n.Text) else ""
        name = written.upper().removeprefix("SIG")
        if fault := _FAULTS_BY_SIGNAL.get(name):
            self.problems.report(
                "unknown-choice",
                node.span,
                f"`send` is for signals that leave a node running normally, and {name} has its "
                "own fault",
                help=f"write `{fault}` and the nodes, as in `{fault} n1`",
            )
        elif name not in SENDABLE_SIGNALS:
            self.problems.unknown(
                "unknown-choice",
                node.span,
                f"there is no signal `{written}` to send",
                name,
                SENDABLE_SIGNALS,
            )
        return m.Constant(span=node.span, type="text", value=name)

    def duration(
        self, node: n.Fault, definition: FaultDefinition, scope: Scope
    ) -> m.Expression | None:
        if node.duration is None:
            return None
        if definition.ends_itself:
            message = f"`{definition.form}` ends when the new pod runs, so it has no duration"
            self.problems.report("cannot-last", node.duration.span, message, help="remove `for`")
        elif not definition.lasts:
            self.problems.report(
                "cannot-last",
                node.duration.span,
                f"`{definition.form}` is instantaneous and cannot have a duration",
                help="remove `for`",
            )
        if self.is_for_good(node.duration, scope):
            if node.kind == "restart":
                message = (
                    "a restart ends when the node is running again, so it cannot last `for good`"
                )
                self.problems.report(
                    "cannot-last", node.duration.span, message, help="write `stop T for good`"
                )
            return m.Apply(span=node.duration.span, type="duration", function="for_good")
        return self.resolver.amount(
            node.duration,
            scope,
            "duration",
            "the duration of a fault",
            positive=True,
            is_drawn=True,
        )

    def is_for_good(self, node: n.Expr, scope: Scope) -> bool:
        if not isinstance(node, n.Name) or node.id != FOR_GOOD:
            return False
        if (local := scope.find(FOR_GOOD)) is not None:
            return not fits(local.type, "duration")
        symbol = scope.file.find(FOR_GOOD)
        model = symbol.model if symbol is not None and symbol.kind == "let" else None
        return not (isinstance(model, m.Let) and fits(model.value.type, "duration"))

    def every(self, node: n.Fault, scope: Scope) -> m.Expression | None:
        if node.every is None:
            return None
        return self.resolver.amount(
            node.every, scope, "duration", "`every`", positive=True, is_drawn=True
        )

    def takes_turns(self, node: n.Fault, scope: Scope) -> bool:
        """Return whether a fault affects one node after another, so that `every` spaces them."""
        first = first_side(node)
        if node.one_by_one or node.kind in VERSION_CHANGES or isinstance(first, n.EachOf):
            return True
        if not isinstance(first, n.Name) or not scope.declares(first.id):
            return False
        named = self.resolver.names.value_of(self.resolver.analyse(first, scope))
        return isinstance(named, m.Apply) and named.function == "each"

    # --- targets ----------------------------------------------------------------------------------

    def check_sides(self, node: n.Fault, targets: tuple[m.Expression, ...]) -> None:
        """Check that `others` is one of several sides, and that no node is on two sides."""
        others = [target for target in targets if _is_others(target)]
        if others and (len(others) > 1 or len(targets) == 1):
            self.problems.report(
                "others-alone",
                others[-1].span,
                "`others` must be exactly one of several sides",
            )
        if node.kind not in BETWEEN_SIDES:
            return
        if len(targets) == 1 and not others:
            self.problems.report(
                "one-sided-partition",
                node.span,
                "a partition needs at least two sides",
                help="write `partition A | others`, or `partition A | B`; `isolate A` also "
                "disconnects nodes from clients",
            )
        seen: dict[tuple[str, str], m.NodeReference] = {}
        for target in targets:
            named = self.resolver.names.members(target)
            own = {(e.cluster.key, e.name): e for e in named if isinstance(e, m.NodeReference)}
            for reference in own.values():
                context = (reference.cluster.key, reference.name)
                if context in seen:
                    self.problems.report(
                        "node-on-two-sides",
                        reference.span,
                        f"`{reference.name}` is on two sides of the partition",
                        first=seen[context].span,
                    )
                seen.setdefault(context, reference)

    def check_clients(self, node: n.Fault, sides: tuple[m.Expression | None, ...]) -> None:
        """Check that `clients` is opposite to nodes or a mock."""
        count = sum(map(is_clients, sides))
        has_peer = any(each and not (is_clients(each) or _is_others(each)) for each in sides)
        if count > 1 or (count and not has_peer):
            message = "`clients` must be one side of the fault, and another side must name nodes"
            help = "write `links clients -> NODES` or `partition clients | NODES`"
        elif node.kind == "refuse" and is_clients(sides[0]):
            message = "planc's clients accept no connections"
            help = "write `refuse connections to NODES from clients`"
        else:
            return
        self.problems.report("wrong-kind", node.span, message, help=help)

    def check_hooks(
        self, node: n.Fault, definition: FaultDefinition, targets: tuple[m.Expression, ...]
    ) -> None:
        """Check that the service implements a byzantine fault with a hook."""
        if definition.capability != "hooks":
            return
        for target in targets:
            services = self.resolver.names.services(target)
            if node.kind == "inject_hook":
                self.check_injected_hook(node, services)
                continue
            offered = {hook.name for service in services for hook in service.hooks}
            if services and definition.kind not in offered:
                self.problems.report(
                    "no-such-hook",
                    target.span,
                    f"the service `{services[0].name}` has no hook `{definition.kind}`, which "
                    f"`{definition.form}` needs",
                    help=f"declare it in the service: hook {definition.kind} ...",
                )

    def check_injected_hook(self, node: n.Fault, services: list[m.Service]) -> None:
        name, complete = _hook_name(node), self.resolver.names.is_complete
        offered = {hook.name: hook for each in services for hook in each.hooks if hook.has_undo}
        if name not in offered and services and all(complete(each.key) for each in services):
            self.problems.report(
                "no-such-hook",
                (node.amount or node).span,
                f"the service `{services[0].name}` has no hook `{name}` with an `undo`",
                help=did_you_mean(name, offered)
                or f'declare it in the service: hook {name} exec "..." undo exec "..."',
            )
        elif name in offered and offered[name].undo is None and node.duration is not None:
            message = f"the hook `{name}` has nothing to undo, so it cannot have a duration"
            self.problems.report("cannot-last", node.duration.span, message, help="remove `for`")

    # --- declared faults ------------------------------------------------------------------------

    def use(self, node: n.FaultCall, scope: Scope, context: StatementContext) -> m.FaultUse | None:
        """Resolve the invocation of a declared fault."""
        if mistake := _mistaken_keyword(node, scope):
            self.problems.add([mistake])
            return None
        symbol = self.resolver.names.symbol(node.name, scope, "fault")
        if symbol is not None and len(node.arguments) > 1 and _may_have_sides(symbol.node):
            scope = scope.with_sides()
        if symbol is not None and isinstance(symbol.node, n.FaultDeclaration):
            parameters = [each.id for each in symbol.node.parameters]
            placed = by_position(self.problems, symbol.name, node.arguments, parameters)
            if placed is None:
                return None
            node = with_fields(node, arguments=placed)
        arguments = tuple(self.resolver.analyse(value_of(each), scope) for each in node.arguments)
        if symbol is None:
            return None
        if symbol.kind != "fault":
            self.problems.report(
                "wrong-kind", node.name.span, f"`{symbol.name}` is a {symbol.kind}, not a fault"
            )
            return None
        model = symbol.model
        if not isinstance(model, m.FaultDeclaration):
            return None
        self.check_arity(node, model)
        self.check_arguments(node, arguments, model)
        resolved = m.FaultUse(
            span=node.span,
            key=symbol.key,
            name=symbol.name,
            parameters=model.parameters,
            arguments=arguments,
            place=model.place,
        )
        if node.duration is not None:
            self.problems.report(
                "declared-fault-for",
                node.duration.span,
                f"`{symbol.name}` is a declared fault, which sets its own duration",
                help=self.hint_without_for(resolved, context),
            )
        return resolved.changed(taken=taken_parameters(self.resolver.names, resolved, model, scope))

    def hint_without_for(self, use: m.FaultUse, context: StatementContext) -> str:
        """Return the fix for a `for` after a declared fault."""
        if not self.repeats(use):
            return "remove `for` here, and add it to the statements in the fault"
        if context.ends:
            return "remove `for`: the fault repeats until the enclosing `run` or `over` ends"
        return (
            "remove `for`, and put the fault inside `over D { }`: it repeats until that block ends"
        )

    def repeats(self, use: m.FaultUse) -> bool:
        """Return whether a declared fault repeats until the enclosing block ends."""
        return any(isinstance(each, m.RepeatEvery) for each in self.reached((use,)))

    def reached(self, body: tuple[m.Statement, ...]) -> list[m.Statement]:
        """Return the statements of a block and of the blocks that it uses, outside their runs."""
        found, seen = list(outside_timelines(body)), set()
        for statement in found:
            if isinstance(statement, m.FaultUse) and statement.key not in seen:
                seen.add(statement.key)
                declared = self.resolver.names.model(statement.key)
                if isinstance(declared, m.FaultDeclaration):
                    found += outside_timelines(declared.body)
        return found

    def check_arity(self, node: n.FaultCall, model: m.FaultDeclaration) -> None:
        wanted, given = len(model.parameters), len(node.arguments)
        if wanted != given:
            listed = ", ".join(model.parameters)
            self.problems.report(
                "wrong-arity",
                node.span,
                f"`{model.name}` takes {wanted} argument{'s' * (wanted != 1)}, not {given}",
                help=f"write {model.name}({listed})",
            )

    def check_arguments(
        self, node: n.FaultCall, arguments: tuple[m.Expression, ...], model: m.FaultDeclaration
    ) -> None:
        """Check the arguments of a declared fault against its inferred parameter types."""
        wanted = parameter_types(model)
        for name, written, given in zip(model.parameters, node.arguments, arguments, strict=False):
            want = wanted.get(name, "any")
            is_target = given.type == "mock" and want == "nodes" and accepts_mock(model, name)
            if not fits(given.type, want) and not is_target:
                what = f"the parameter `{name}` of `{model.name}`"
                self.resolver.mismatch(written, given.type, want, what)


def _mistaken_keyword(node: n.FaultCall, scope: Scope) -> Diagnostic | None:
    """Explain a word alone on its line that resembles no declared block, such as `hael`."""
    word, file = node.name, scope.file
    if not isinstance(word, n.Name) or word.span != node.span or file.incomplete:
        return None
    if file.find(word.id) or nearest(word.id, file.of_kind("fault")):
        return None
    return wrong_first_word("scenario", word.span, word.id, sorted(line_keywords("scenario")))


def _names_own_clients(scope: Scope) -> bool:
    """Return whether the plan has an endpoint `clients`. A number or a workload is none."""
    if (local := scope.find(CLIENTS)) is not None:
        return local.type == "list" or fits(local.type, "nodes")
    symbol = scope.file.find(CLIENTS)
    if symbol is not None and isinstance(model := symbol.model, m.Let):
        return model.value.type == "list" or fits(model.value.type, "nodes")
    return bool(scope.owners(CLIENTS) or (symbol and symbol.kind in ("cluster", "mock")))


def _hook_name(node: n.Fault) -> str:
    return "".join(map(str, node.amount.parts)) if isinstance(node.amount, n.Text) else ""


def _may_have_sides(declaration: n.Node) -> bool:
    return any(
        isinstance(part, n.FaultCall) or (isinstance(part, n.Fault) and has_sides(part))
        for part in walk(declaration)
    )


def _is_others(target: m.Expression) -> bool:
    return isinstance(target, m.Apply) and target.function == "others"
