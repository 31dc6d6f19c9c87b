"""Partial evaluator that computes the value of a plan expression at compile time, where
possible.
"""

from collections.abc import Callable

from planc import model as m
from planc.analysis.preflight.finding_collector import Findings, Reach
from planc.analysis.preflight.member_access_evaluator import field_of, item_of, node_named
from planc.analysis.preflight.node_selector_evaluator import require_nodes, select_nodes
from planc.analysis.preflight.node_sets import Nodes, one, require_only_port, require_port
from planc.analysis.preflight.static_values import (
    BUILTINS,
    DATA,
    UNKNOWN,
    Names,
    Range,
    Record,
    Value,
    as_nodes,
    call_builtin,
    compute,
    flat,
    join_text,
)


class Evaluator:
    """Evaluates expressions against the clusters that have been started so far."""

    def __init__(self, findings: Findings, declared: Callable[[str], m.Declaration | None]) -> None:
        self.findings = findings
        self.declared = declared
        self.clusters: dict[str, Value] = {}
        """The nodes of each cluster by its name, or UNKNOWN if the count is not known."""
        self.dependants: set[str] = set()
        """The names of those that have a `depends on`."""
        self.later: set[str] = set()
        """The names of the scenario's own clusters that have not been started yet."""
        self.windows: list[tuple[m.Window, Reach]] = []
        """The windows between marks that were seen and not checked yet."""
        self.has_sides = False
        """Whether the current expression is one of several sides of a fault, where `others` is
        valid.
        """
        self.work = 0
        """The number of expressions and nodes that were visited."""
        self._constants: dict[str, Value] = {}
        self._cluster_dependent_constants: dict[str, Value] = {}
        self._cluster_uses = 0

    def start(self, cluster: m.Cluster, nodes: Value) -> None:
        self.clusters[cluster.name] = nodes
        if cluster.depends:
            self.dependants.add(cluster.name)
        self.later.discard(cluster.name)
        self._cluster_dependent_constants.clear()

    def reset(self, later: set[str]) -> None:
        """Forget all clusters, before the next test."""
        self.clusters, self.dependants, self.later = {}, set(), later
        self._cluster_dependent_constants.clear()

    def visit(self, part: object, names: Names) -> None:
        """Evaluate every expression in a part of the model."""
        if isinstance(part, m.TypedExpression):
            self.value(part, names)
        elif isinstance(part, m.Window):
            self.visit((part.since, part.until), names)
            if part.form == "between":
                self.windows.append((part, self.findings.reach))
        elif isinstance(part, m.Part):
            for each in part.__dict__.values():
                self.visit(each, names)
        elif type(part) is tuple:
            for each in part:
                self.visit(each, names)

    def value(self, expression: m.TypedExpression | None, names: Names) -> Value:
        self.work += 1
        match expression:
            case m.Constant(value=int(), cell_text=text) if text:
                return UNKNOWN  # A template would get the usual text of this value.
            case m.Constant():
                return expression.value
            case m.Reference():
                return self._reference(expression, names)
            case m.NodeReference(cluster=cluster, name=name):
                return node_named(self.findings, self.value(cluster, names), name, expression.span)
            case m.Apply():
                return self._apply(expression, names)
            case m.Operator():
                return self._operator(expression, names)
            case m.Member(value=owner, field=field):
                return field_of(self.findings, self.value(owner, names), field, expression.span)
            case m.Element(value=owner, index=index):
                return item_of(
                    self.findings, self.value(owner, names), self.value(index, names), index.span
                )
            case m.Unpacked(value=whole, position=position, count=count):
                parts = self.value(whole, names)
                return parts[position] if type(parts) is tuple and len(parts) == count else UNKNOWN
            case m.ListOf(items=items):
                return flat(tuple(self.value(item, names) for item in items))
            case m.RecordOf(fields=fields):
                values = [(key, self.value(each, names)) for key, each in fields]
                named = {key: value for key, value in values if isinstance(key, str)}
                return Record(named) if len(named) == len(values) else UNKNOWN
            case m.Template(parts=parts):
                return join_text([p if isinstance(p, str) else self.value(p, names) for p in parts])
            case m.Interval(low=low, high=high):
                return Range(self.value(low, names), self.value(high, names))
            case m.Spread(center=center, spread=spread):
                middle, width = self.value(center, names), self.value(spread, names)
                return Range(compute("-", middle, width), compute("+", middle, width))
            case m.Conditional():
                return self._conditional(expression, names)
            case m.Measure() | m.PythonValue():
                self.visit(tuple(expression.__dict__.values()), names)
            case m.Comprehension(loops=loops):
                self.value(loops[0].values, names)
                with self.findings.reached(Reach.UNKNOWN):
                    later = (loops[0].conditions, loops[1:], expression.field_name, expression.item)
                    self.visit(later, names)
        return UNKNOWN

    def side(self, expression: m.Expression, names: Names) -> Value:
        """Evaluate an expression that is, or may become, one of several sides of a fault."""
        before, self.has_sides = self.has_sides, True
        try:
            return self.value(expression, names)
        finally:
            self.has_sides = before

    def nodes(self, expression: m.Expression | None, names: Names) -> Nodes | None:
        """Return the nodes of a target, or None if they are not known."""
        return as_nodes(self.value(expression, names))

    def for_port(self, target: m.Expression, names: Names) -> Nodes | None:
        """Return the candidates of a target that needs a port. `any` picks one that has it."""
        value = self.value(target, names)
        nodes = as_nodes(value) if require_nodes(self.findings, value, target.span) else None
        is_random = isinstance(target, m.Apply) and target.function == "any_of"
        return nodes.some() if nodes and is_random else nodes

    # --- names ----------------------------------------------------------------------------------

    def _reference(self, reference: m.Reference, names: Names) -> Value:
        if reference.known:
            return reference.value
        if reference.means == "cluster":
            return self._cluster(reference)
        if reference.means == "let":
            return self._constant(reference.key)
        is_unknown = reference.key or reference.means == "item"
        return UNKNOWN if is_unknown else names.get(reference.name, UNKNOWN)

    def _constant(self, key: str) -> Value:
        """Evaluate a `let` of a file once, or once for each set of clusters if it names one."""
        if key in self._constants:
            return self._constants[key]
        if key in self._cluster_dependent_constants:
            self._cluster_uses += 1
            return self._cluster_dependent_constants[key]
        declared, before = self.declared(key), self._cluster_uses
        value = self.side(declared.value, {}) if isinstance(declared, m.Let) else UNKNOWN
        (self._constants if self._cluster_uses == before else self._cluster_dependent_constants)[
            key
        ] = value
        return value

    def _cluster(self, reference: m.Reference) -> Value:
        self._cluster_uses += 1
        if reference.name in self.later:
            self.findings.failure(
                "cluster-not-started",
                reference.span,
                f"the scenario's cluster `{reference.name}` has not started at this point",
                "file-level clusters start first, then the scenario's clusters in order: declare "
                f"the cluster that needs `{reference.name}` in the scenario, after it",
            )
        found = self.clusters.get(reference.name, UNKNOWN)
        self.work += len(found.members) if isinstance(found, Nodes) else 0
        return found

    # --- operators ------------------------------------------------------------------------------

    def _operator(self, operator: m.Operator, names: Names) -> Value:
        op, operands = operator.op, operator.operands
        if op == "or_none":
            with self.findings.reached(Reach.UNKNOWN):
                return self.value(operands[0], names)
        if op == "or_else":
            with self.findings.reached(Reach.UNKNOWN):
                self.visit(operands, names)
            return UNKNOWN
        left = self.value(operands[0], names)
        if op == "not":
            return not left if isinstance(left, bool) else UNKNOWN
        if op == "negate":
            return compute("-", 0, left)
        if op not in ("and", "or"):
            return compute(op, left, self.value(operands[1], names))
        short_circuit_value = op == "or"
        if left is short_circuit_value:
            return left
        with self.findings.reached(Reach.ALWAYS if isinstance(left, bool) else Reach.UNKNOWN):
            right = self.value(operands[1], names)
        return right if isinstance(left, bool) or right is short_circuit_value else UNKNOWN

    def _conditional(self, choice: m.Conditional, names: Names) -> Value:
        test = self.value(choice.condition, names)
        if isinstance(test, bool):
            return self.value(choice.then if test else choice.otherwise, names)
        with self.findings.reached(Reach.UNKNOWN):
            self.visit((choice.then, choice.otherwise), names)
        return UNKNOWN

    # --- functions ------------------------------------------------------------------------------

    def _apply(self, apply: m.Apply, names: Names) -> Value:
        function = apply.function
        if function in ("url", "endpoint"):
            return self._address(apply, names)
        if apply.item_condition:
            return UNKNOWN
        arguments = [self.value(each, names) for each in apply.arguments]
        if function in ("group", "joined"):
            return as_nodes(tuple(arguments)) or UNKNOWN
        if function == "others" and not self.has_sides:
            self.findings.failure(
                "others-alone",
                apply.span,
                "`others` means the nodes on no other side, but there is no other side here",
                "name the nodes; `others` is for a partition, or for links between two sides",
            )
        if not arguments:
            return UNKNOWN
        if function in ("first", "last"):
            return item_of(
                self.findings, arguments[0], 0 if function == "first" else -1, apply.span
            )
        if function in ("count", "len"):
            exact = isinstance(arguments[0], Nodes) and arguments[0].exact and apply.by is None
            items = arguments[0].members if exact else arguments[0]
            return len(items) if isinstance(items, tuple | str) else UNKNOWN
        if apply.by is not None:
            return UNKNOWN
        if function in BUILTINS:
            return call_builtin(BUILTINS[function], arguments)
        target = arguments[0 if apply.population is apply.arguments[0] else -1]
        if function == "node":
            return self._named(target, apply)
        if apply.type == "nodes" and target is DATA:
            require_nodes(self.findings, target, apply.span)
        nodes = as_nodes(target)
        return UNKNOWN if nodes is None else select_nodes(self.findings, apply, arguments[0], nodes)

    def _named(self, name: Value, apply: m.Apply) -> Value:
        """Evaluate `node("w1")`. Only a run knows the node of a name that the system gives."""
        everyone = as_nodes(tuple(self.clusters.values()))
        if not isinstance(name, str) or not everyone or "." in name or self.later:
            return UNKNOWN
        if len(found := everyone.called(name)) == 1:
            return one(found[0])
        message = f"`{name}` names {'several nodes' if found else 'no node'} here"
        self.findings.failure("unknown-node", apply.span, message, f"the nodes are {everyone}")
        return UNKNOWN

    def _address(self, apply: m.Apply, names: Names) -> Value:
        """Check the port of `url` or `endpoint`."""
        target, *rest = apply.arguments
        nodes = self.for_port(target, names)
        port = self.value(rest[0], names) if rest else None
        if nodes is None or not isinstance(port, str | None):
            return UNKNOWN
        if port is None:
            help = f"name the port: {apply.function}(NODES, PORT)"
            require_only_port(self.findings, nodes, apply.span, help)
        else:
            require_port(self.findings, nodes, port, apply.span, "unknown-port")
        return UNKNOWN
