"""Type checking of built-in function calls and of node selectors such as `any 2 of T`."""

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.name_resolution import report_operation
from planc.analysis.expressions.node_types import NODE_TYPES, aggregated, is_per_node, observed_type
from planc.analysis.expressions.operator_type_rules import (
    ARITHMETIC,
    SET_OPERATORS,
    check_pattern,
    condition,
    is_default,
)
from planc.analysis.expressions.port_checks import check_published_port
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.analysis.expressions.type_compatibility import COMPUTABLE, describe_type, fits
from planc.analysis.names.scenario_dependencies import OTHERS
from planc.analysis.names.scope import Scope
from planc.diagnostics import Severity
from planc.model.expressions import IMPLIED, ITEM_FUNCTIONS
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import with_fields
from planc.vocabulary import FUNCTIONS
from planc.vocabulary.functions import COOKIE, SCHEMA_FILE, FunctionDefinition
lazy from planc.analysis.expressions.comparison_type_checks import report_nothing
lazy from planc.analysis.expressions.loop_resolver import comprehension
lazy from planc.analysis.expressions.method_resolver import method_call
lazy from planc.analysis.expressions.schema_file_loader import schema_file
lazy from planc.analysis.names.name_hints import OTHER_FORMS, write_instead
lazy from planc.analysis.names.named_arguments import by_position, keywords_of, with_gaps_as_none

_REQUIRED_ROLES = {
    "leader": ("leader",),
    "leaders": ("leader",),
    "followers": ("follower", "leader"),
}
_FUNCTIONS_ALLOWING_BY = ("leaders", "followers", "leader")
_KEEPING_NODES = ("first", "last", "sorted", "distinct", "reversed", "set")
_FUNCTIONS_WITH_PORT = ("endpoint", "url")
_OF_RANGES = ("count", "len", "min", "max", "list")
_OF_ANY_ITEMS = ("sorted", "reversed", "enumerate", "zip")
"""The functions that also go through the characters of a string, or the names of a record."""
_OTHER_NAMES = {
    "length": "count", "size": "count", "unique": "distinct", "uuid": "unique_number",
    "next": "first", "tuple": "list",
}  # fmt: skip
"""The functions of other languages, each with its name here."""


class FunctionResolver:
    def __init__(self, resolver: ResolverBase, problems: DiagnosticSink) -> None:
        self.resolver = resolver
        self.problems = problems

    def call(self, node: n.Call, scope: Scope) -> m.Expression:
        """Resolve `f(x, ...)`."""
        name = node.function.id if isinstance(node.function, n.Name) else ""
        word = FUNCTIONS.get(name)
        if isinstance(function := node.function, n.Attribute) and not (
            report_operation(self.problems, function, scope)
        ):
            return method_call(self.resolver, node, function, scope)
        if word is None:
            self.unknown(node, scope)
            return self.resolver.placeholder(node.span)
        placed = by_position(self.problems, name, node.arguments, word.names, word.optional)
        if placed is None:
            return self.resolver.placeholder(node.span)
        keywords = keywords_of(node.arguments, placed)
        found = self.applied(
            with_fields(node, arguments=with_gaps_as_none(placed, node)), word, scope
        )
        is_call = isinstance(found, m.Apply) and len(found.arguments) == len(keywords)
        return found.changed(keywords=keywords) if keywords and is_call else found

    def applied(self, node: n.Call, word: FunctionDefinition, scope: Scope) -> m.Expression:
        """Resolve a call whose arguments are in the order of the parameters."""
        name = word.name
        if not self.arity(node, word):
            return self.resolver.placeholder(node.span)
        if name == SCHEMA_FILE:
            return schema_file(self.resolver, node)
        if name in ITEM_FUNCTIONS and node.by is None and _is_condition(node.arguments[0]):
            return self.of_items(node, word, scope)
        arguments = self.arguments(node, word, scope)
        if name == "count":
            self.check_counted(arguments[0])
        if name == "captures":
            check_pattern(self.resolver, arguments[1], node.arguments[1])
        if name == COOKIE and not (
            scope.is_incomplete() or any(e.has_cookies for e in scope.chain())
        ):
            self.problems.report(
                "foreign-setting",
                node.span,
                "`cookie` applies only to the requests and headers of a client over http that has "
                "the setting `cookies`",
                help='add `cookies` to the client, or read `headers["set-cookie"]` of a response',
            )
        self.check_roles(node, name, arguments)
        self.check_by(node, word, arguments)
        return m.Apply(
            span=node.span,
            type=self.result(word, arguments),
            function=name,
            arguments=arguments,
            by=node.by,
        )

    def of_items(self, node: n.Call, word: FunctionDefinition, scope: Scope) -> m.Expression:
        """Resolve `all(rows.id > 0)`, or the same with `any` or `count`."""
        inner = Scope(scope.file, outer=scope, is_per_item=True)
        tested = condition(self.resolver, node.arguments[0], inner, "the argument")
        if isinstance(tested, m.Constant) and tested.type == "bool":
            message = f"the condition in `{word.name}` names no list"
            help = f'name a list in it, as in `{word.name}(rows.state == "paid")`'
            self.problems.report("wrong-type", tested.span, message, help=help)
        return m.Apply(span=node.span, type=word.returns, function=word.name, arguments=(tested,))

    def check_counted(self, counted: m.Expression) -> None:
        """Refuse `count(x > 1 for x in xs)`, which reads as the number of true conditions."""
        source = self.resolver.names.value_of(counted)
        if (
            isinstance(source, m.Comprehension)
            and source.item.type == "bool"
            and source.type == "list"
        ):
            self.problems.report(
                "wrong-type",
                counted.span,
                "`count` would count the false conditions too",
                help="write `sum` in place of `count` for the true ones, or `len` for all",
            )

    def unknown(self, node: n.Call, scope: Scope) -> None:
        if not isinstance(function := node.function, n.Name):
            return
        symbol = scope.file.find(word := function.id)
        if symbol is not None and symbol.kind == "fault":
            self.resolver.names.reference(symbol, node.span)
            return
        if word in _OTHER_NAMES:
            self.problems.report(
                "unknown-function",
                function.span,
                f"there is no function `{word}`",
                help=f"write `{_OTHER_NAMES[word]}` in place of `{word}`, and keep the parentheses",
                fix=write_instead(function.span, _OTHER_NAMES[word]).fix,
            )
            return
        self.problems.unknown(
            "unknown-function",
            function.span,
            f"there is no function `{word}`",
            word,
            () if word in OTHER_FORMS else FUNCTIONS,
            help=self.alternative(word),
        )

    def alternative(self, word: str) -> str:
        """Suggest an alternative to an unknown function, which may be the name of a role."""
        if word in OTHER_FORMS:
            return OTHER_FORMS[word]
        role = word.removesuffix("s")
        if role in self.resolver.names.roles():
            return (
                f'test a node\'s role with `n1.role == "{role}"`; only leaders and followers have '
                "functions"
            )
        return (
            "docs/reference/functions.md lists the functions; a scenario can call your own, as "
            'in `python "module:name"(...)`'
        )

    def arity(self, node: n.Call, word: FunctionDefinition) -> bool:
        given, wanted = len(node.arguments), len(word.parameters)
        least = wanted - word.optional
        if least <= given <= wanted or (word.variadic and given > wanted):
            return True
        self.problems.report(
            "wrong-arity",
            node.span,
            f"`{word.name}` takes {wanted} argument{'s' * (wanted != 1)}, not {given}",
            help=f"write `{word.usage}`. {word.summary}",
        )
        return False

    def arguments(
        self, node: n.Call, word: FunctionDefinition, scope: Scope
    ) -> tuple[m.Expression, ...]:
        resolved: list[m.Expression] = []
        for position, argument in enumerate(node.arguments):
            want = word.parameters[min(position, len(word.parameters) - 1)]
            if word.name in _FUNCTIONS_WITH_PORT and position == 1:
                resolved.append(self.port(argument, resolved[0], scope))
                continue
            found = self.argument(argument, word, want, scope)
            found = aggregated(word.name, found) if len(node.arguments) == 1 else found
            has_address = word.name in _FUNCTIONS_WITH_PORT and found.type == "mock"
            if not fits(found.type, want) and not has_address:
                self.resolver.mismatch(argument, found.type, want, f"the argument of `{word.name}`")
                found = self.resolver.placeholder(argument.span)
            elif found.type == "nothing":
                report_nothing(self.resolver, argument, scope)
            resolved.append(found)
        return tuple(resolved)

    def argument(
        self, node: n.Expr, word: FunctionDefinition, want: str, scope: Scope
    ) -> m.Expression:
        """Resolve an argument. For a list, a range gives its numbers and a record its names."""
        if word.name in ("all", "any") and isinstance(node, n.Comprehension) and node.key is None:
            return comprehension(self.resolver, node, scope, of_conditions=True)
        found = self.resolver.analyse(node, scope)
        if self.resolver.names.is_range(found, scope):
            is_listed = fits(found.type, "number") and (want == "list" or word.name in _OF_RANGES)
        else:
            has_items = found.type in ("record", "text")
            is_listed = has_items and want == "list" and word.name in _OF_ANY_ITEMS
        if is_listed:
            return m.Apply(
                span=node.span, type="list", function="list", arguments=(found,), written=IMPLIED
            )
        return found

    def port(self, node: n.Expr, target: m.Expression, scope: Scope) -> m.Expression:
        """Resolve a port name, which is not a variable. Check it if the cluster is known."""
        if isinstance(node, n.Number):
            if not isinstance(node.value, int) or not 0 < node.value < 65536:
                message = f"`{node.value}` is not a port number from 1 to 65535"
                self.problems.report("bad-port", node.span, message)
            services = self.resolver.names.services(target)
            check_published_port(self.problems, str(node.value), services, node.span)
            return m.Constant(span=node.span, type="text", value=str(node.value))
        if not isinstance(node, n.Name):
            return self.resolver.text(node, scope, "the name of a port")
        local = scope.find(node.id)
        ports = [*service.port_names() for service in self.resolver.names.services(target)]
        if (
            local is not None
            and local.means in ("loop", "column")
            and ports
            and node.id not in ports
        ):
            return self.resolver.text(node, scope, "the name of a port")
        if self.resolver.names.services(target) and node.id not in ports:
            self.problems.unknown(
                "unknown-port", node.span, f"there is no port `{node.id}`", node.id, ports
            )
        return m.Constant(span=node.span, type="text", value=node.id)

    def check_roles(self, node: n.Call, name: str, arguments: tuple[m.Expression, ...]) -> None:
        """Check that the service declares the roles or the status that a function needs."""
        needed = _REQUIRED_ROLES.get(name)
        services = self.resolver.names.services(arguments[0]) if arguments else []
        if services and needed:
            roles = {*service.role_names() for service in services}
            if not roles.intersection(needed):
                self.problems.report(
                    "no-such-role",
                    node.span,
                    f"`{services[0].name}` does not declare how to recognise a leader",
                    help=f"declare it in the service: role {needed[0]} when status.role == "
                    f'"{needed[0]}"',
                )
        if services and name == "status":
            check_status(self.problems, node.span, services)

    def check_by(
        self, node: n.Call, word: FunctionDefinition, arguments: tuple[m.Expression, ...]
    ) -> None:
        if node.by is None or word.name == "sorted":
            return
        counted = arguments[0] if arguments else None
        is_countable = isinstance(counted, m.Apply) and counted.function in _FUNCTIONS_ALLOWING_BY
        if not word.by or not is_countable:
            self.problems.report(
                "misplaced-by",
                node.span,
                f"`by {node.by}` is allowed only in sorted(LIST), count(leaders(C)) and "
                "count(followers(C))",
            )
        elif isinstance(counted, m.Apply) and (services := self.resolver.names.services(counted)):
            check_status(self.problems, node.span, services)

    def result(self, word: FunctionDefinition, arguments: tuple[m.Expression, ...]) -> str:
        """Return the result type. For min, max, first and last it depends on the arguments."""
        if word.name in ("min", "max") and len(arguments) > 1:
            kinds = {argument.type for argument in arguments}
            return kinds.pop() if len(kinds) == 1 else "any"
        if word.name in ("abs", "round") and arguments[0].type in COMPUTABLE:
            return arguments[0].type
        if word.name in _KEEPING_NODES and arguments and arguments[0].type in NODE_TYPES:
            return "nodes"
        if is_per_node(word.name):
            return observed_type(self.resolver.names, arguments[0], word.returns)
        return word.returns

    # --- node selectors ---------------------------------------------------------------------------

    def target(self, node: n.Expr, scope: Scope) -> m.Expression:
        """Resolve `any 2 of T`, `each of T`, `all of T`, `zone NAME of T` or `others`."""
        span = node.span
        match node:
            case n.AnyOf(count=count, of=of):
                one = m.Constant(span=span, type="number", value=1)
                sample_size = self.sample_size(count, scope) if count else one
                return self.some(span, sample_size, self.nodes(of, scope))
            case n.EachOf(of=of):
                return self.selector(span, "each", self.nodes(of, scope))
            case n.AllOf(of=of):
                return self.selector(span, "all_of", self.nodes(of, scope))
            case n.ZoneOf(zone=zone, of=of):
                return self.zone(span, zone, self.nodes(of, scope))
            case n.Others():
                return self.others(span, scope)
        raise TypeError(f"not an expression: {type(node).__name__}")

    def sample_size(self, node: n.Expr, scope: Scope) -> m.Expression:
        """Resolve the N of `any N of`, which is a whole number or a percentage."""
        found, what = self.resolver.analyse(node, scope), "the number of nodes"
        value = constant_folding.number_of(found)
        if found.type not in ("number", "percent", "any") or isinstance(found, m.Interval):
            self.resolver.mismatch(node, found.type, "number", what)
        elif value is not None and value <= 0:
            self.problems.report("not-positive", node.span, f"{what} must be greater than zero")
        elif value is not None and found.type == "percent" and value > 1:
            self.problems.report("percent-out-of-range", node.span, f"{what} must be at most 100%")
        elif value is not None and found.type == "number" and value % 1:
            message, help = f"{what} must be a whole number", "write a share as in `any 30% of`"
            self.problems.report("not-whole", node.span, message, help=help)
        return found

    def others(self, span: Span, scope: Scope) -> m.Expression:
        """Resolve `others`: a keyword in a fault with several sides, elsewhere possibly a name."""
        if scope.declares(OTHERS):
            if not any(each.has_sides for each in scope.chain()):
                return self.resolver.names.name(n.Name(span, OTHERS), scope)
            self.problems.report(
                "name-is-a-word",
                span,
                "`others` is the keyword for the remaining nodes here, not the name that the "
                "plan declares",
                help="rename the plan's `others`",
                severity=Severity.WARNING,
            )
        return m.Apply(span=span, type="nodes", function=OTHERS)

    def nodes(self, node: n.Expr, scope: Scope) -> m.Expression:
        """Resolve an expression that must be nodes. A list of nodes becomes a group."""
        resolved = self.resolver.analyse(node, scope)
        if isinstance(resolved, m.ListOf):
            non_nodes = [item for item in resolved.items if not fits(item.type, "nodes")]
            for item in non_nodes:
                self.problems.report(
                    "not-nodes", item.span, f"{describe_type(item.type)} is not a node"
                )
            return self.selector(node.span, "group", *resolved.items)
        named = self.resolver.folded(resolved) if resolved.type == "list" else None
        items = named.items if isinstance(named, m.ListOf) else ()
        # A list may hold the names of nodes.
        has_others = any(not fits(each.type, "nodes") and each.type != "text" for each in items)
        if has_others or not fits(resolved.type, "nodes"):
            self.problems.report(
                "not-nodes",
                node.span,
                f"{describe_type(resolved.type)} is not a node or a set of nodes",
                help="to run a workload, write `run WORKLOAD for 30s`"
                if resolved.type == "workload"
                else "`node(NAME)` is the node that has a name"
                if resolved.type == "text"
                else "select nodes, for example n1, any 2 of store, or leader(store)",
            )
            return self.resolver.placeholder(node.span)
        return resolved

    def selector(self, span: Span, function: str, *arguments: m.Expression) -> m.Apply:
        return m.Apply(span=span, type="nodes", function=function, arguments=arguments)

    def some(self, span: Span, sample_size: m.Expression, population: m.Expression) -> m.Expression:
        wanted = constant_folding.number_of(sample_size)
        cluster = self.resolver.names.cluster(population)
        if wanted and cluster and cluster.counted and wanted > len(cluster.node_names):
            self.problems.report(
                "too-many-nodes",
                span,
                f"`{cluster.name}` has {len(cluster.node_names)} nodes, not {wanted:g}",
            )
        return self.selector(span, "any_of", sample_size, population)

    def zone(self, span: Span, zone: str, population: m.Expression) -> m.Expression:
        cluster = self.resolver.names.cluster(population)
        if cluster is not None:
            zones = sorted({member.zone for member in cluster.members if member.zone})
            if zone not in zones:
                self.problems.unknown(
                    "unknown-zone",
                    span,
                    f"`{cluster.name}` has no nodes in the zone `{zone}`",
                    zone,
                    zones,
                    help="assign nodes to a zone with `nodes 3 of SERVICE in zone NAME`",
                )
        name = m.Constant(span=span, type="text", value=zone)
        return self.selector(span, "zone", name, population)


def _is_condition(node: n.Expr) -> bool:
    match node:
        case n.Binary(op="or"):
            return not is_default(node.right)
        case n.Binary(op=op) | n.Unary(op=op):
            return op not in (*ARITHMETIC, *SET_OPERATORS)
        case n.Chain():
            return True
    return False


def check_status(problems: DiagnosticSink, span: Span, services: list[m.Service]) -> None:
    """Report a use of the status of nodes whose services declare no status request."""
    if not any(service.status for service in services):
        problems.report(
            "no-status",
            span,
            f"`{services[0].name}` does not declare a status request",
            help='declare it in the service: status GET "/status" on PORT',
        )
