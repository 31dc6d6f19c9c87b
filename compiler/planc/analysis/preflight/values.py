"""Static values of expressions, and the operations on them."""

from __future__ import annotations

from collections.abc import Callable, MutableMapping
from dataclasses import dataclass
from typing import Any

from planc import model as m
from planc.analysis import numbers
from planc.analysis.member_access import NODE_FIELDS
from planc.analysis.preflight.findings import Findings, Reach
from planc.analysis.preflight.node_sets import Nodes, one, require_only_port, require_port
from planc.source.span import Span

Value = Any
"""UNKNOWN, a scalar, a tuple (a list), or a Record, Range or Nodes. All of them are hashable."""
Names = MutableMapping[str, Value]
UNKNOWN: Value = object()
DATA: Value = object()
"""An unknown value that is definitely not a node, such as a node's address."""
_LONGEST = 200_000
"""Longer strings and lists are not joined, so that repeated doubling cannot exhaust memory."""
_SCALARS = (str, int, float, bool, type(None))
_OF_VALUES: dict[str, Callable[..., Value]] = {
    "min": min, "max": max, "sum": sum, "int": int, "float": float,
    "sorted": lambda items: tuple(sorted(items)),
    "distinct": lambda items: tuple(dict.fromkeys(items)),
}  # fmt: skip
_OF_A_NODE = (*NODE_FIELDS, "port", "ports", "address", "state")
"""The fields that a node has at run time."""


@dataclass(frozen=True, eq=False, slots=True)
class Record:
    fields: dict[str, Value]


@dataclass(frozen=True, slots=True)
class Range:
    low: Value
    high: Value


def number(value: Value) -> float | None:
    """Return a known number, or the upper end of a range."""
    value = value.high if isinstance(value, Range) else value
    return value if isinstance(value, int | float) and not isinstance(value, bool) else None


def lowest(value: Value) -> float | None:
    return number(value.low if isinstance(value, Range) else value)


class Evaluator:
    """Evaluates expressions against the clusters that have been started so far."""

    def __init__(self, findings: Findings, declared: Callable[[str], m.Declaration | None]) -> None:
        self.findings = findings
        self.declared = declared
        self.clusters: dict[str, Value] = {}
        """The nodes of each cluster by its name, or UNKNOWN if the count is not known."""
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
        self._of_clusters: dict[str, Value] = {}
        self._cluster_uses = 0

    def start(self, name: str, nodes: Value) -> None:
        self.clusters[name] = nodes
        self.later.discard(name)
        self._of_clusters.clear()

    def reset(self, later: set[str]) -> None:
        """Forget all clusters, before the next test."""
        self.clusters, self.later = {}, later
        self._of_clusters.clear()

    def visit(self, part: object, names: Names) -> None:
        """Evaluate every expression in a part of the model."""
        if isinstance(part, m.TypedExpression):
            self.value(part, names)
        elif isinstance(part, m.Window):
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
            case m.Constant():
                return expression.value
            case m.Reference():
                return self._reference(expression, names)
            case m.NodeReference(cluster=cluster, name=name):
                return self._node(self.value(cluster, names), name, expression.span)
            case m.Apply():
                return self._apply(expression, names)
            case m.Operator():
                return self._operator(expression, names)
            case m.Member(value=owner, field=field):
                return self._field(self.value(owner, names), field, expression.span)
            case m.Element(value=owner, index=index):
                return self._item(self.value(owner, names), self.value(index, names), index.span)
            case m.ListOf(items=items):
                return tuple(self.value(item, names) for item in items)
            case m.RecordOf(fields=fields):
                return Record({key: self.value(each, names) for key, each in fields})
            case m.Template(parts=parts):
                return _text([p if isinstance(p, str) else self.value(p, names) for p in parts])
            case m.Interval(low=low, high=high):
                return Range(self.value(low, names), self.value(high, names))
            case m.Spread(center=center, spread=spread):
                middle, width = self.value(center, names), self.value(spread, names)
                return Range(_computed("-", middle, width), _computed("+", middle, width))
            case m.Conditional():
                return self._conditional(expression, names)
            case m.Measure():
                self.visit(tuple(expression.__dict__.values()), names)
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

    def require_nodes(self, target: Value, span: Span) -> bool:
        """Return whether a target may be valid. Report one that is definitely empty or not a
        node.
        """
        if target is DATA or isinstance(target, (*_SCALARS, Record)):
            help = "select nodes, for example n1, any 2 of store, or leader(store)"
            self.findings.failure("not-nodes", span, "this value is not a node", help)
        elif isinstance(target, Nodes) and not target.members:
            help = "check the zone, and that the cluster has `spare` nodes if it selects spares"
            self.findings.failure("empty-target", span, "this selects no node", help)
        else:
            return True
        return False

    def for_port(self, target: m.Expression, names: Names) -> Nodes | None:
        """Return the candidates of a target that needs a port. `any` chooses among those that have
        it.
        """
        value = self.value(target, names)
        nodes = as_nodes(value) if self.require_nodes(value, target.span) else None
        drawn = isinstance(target, m.Apply) and target.function == "any_of"
        return nodes.some() if nodes and drawn else nodes

    # --- names ----------------------------------------------------------------------------------

    def _reference(self, reference: m.Reference, names: Names) -> Value:
        if reference.known:
            return reference.value
        if reference.means == "cluster":
            return self._cluster(reference)
        if reference.means == "let":
            return self._constant(reference.key)
        return UNKNOWN if reference.key else names.get(reference.name, UNKNOWN)

    def _constant(self, key: str) -> Value:
        """Evaluate a `let` of a file once, or once for each set of clusters if it names one."""
        if key in self._constants:
            return self._constants[key]
        if key in self._of_clusters:
            self._cluster_uses += 1
            return self._of_clusters[key]
        declared, before = self.declared(key), self._cluster_uses
        value = self.side(declared.value, {}) if isinstance(declared, m.Let) else UNKNOWN
        (self._constants if self._cluster_uses == before else self._of_clusters)[key] = value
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

    def _node(self, cluster: Value, name: str, span: Span) -> Value:
        if not isinstance(cluster, Nodes) or not cluster.members:
            return UNKNOWN
        found = next((node for node in cluster.members if node.name == name), None)
        if found is None:
            message = f"the cluster `{cluster.members[0].cluster}` has no node `{name}` here"
            self.findings.failure("unknown-node", span, message, f"its nodes are {cluster}")
        return one(found) if found else UNKNOWN

    def _field(self, owner: Value, field: str, span: Span) -> Value:
        if isinstance(owner, Record):
            if field not in owner.fields and field.lower() not in owner.fields:
                message = f"the record has no field `{field}`"
                self.findings.unknown("unknown-field", span, message, field, owner.fields)
            return owner.fields.get(field, UNKNOWN)
        if not isinstance(owner, Nodes) or not self.require_nodes(owner, span):
            return UNKNOWN
        if field not in _OF_A_NODE:
            if not owner.single:
                return self._node(owner, field, span)
            message = f"a node has no field `{field}`"
            self.findings.unknown("unknown-field", span, message, field, NODE_FIELDS)
        elif field == "status":
            self._require_status(owner, span)
            return DATA if all(node.name != field for node in owner.members) else UNKNOWN
        elif owner.exact and owner.single and field in ("name", "cluster", "zone", "spare"):
            return getattr(owner.members[0], field)
        elif owner.single or all(node.name != field for node in owner.members):
            return DATA
        return UNKNOWN

    def _item(self, owner: Value, index: Value, span: Span) -> Value:
        if isinstance(index, str):
            return self._field(owner, index, span)
        if isinstance(owner, Nodes) and not owner.exact:
            return owner.some(single=True)
        items = owner.members if isinstance(owner, Nodes) else owner
        if type(items) is not tuple or not isinstance(index, int):
            return UNKNOWN
        if not -len(items) <= index < len(items):
            message = f"the index {index} is out of range for {len(items)} items"
            self.findings.failure("unknown-field", span, message, "the first item has the index 0")
            return UNKNOWN
        return one(items[index]) if isinstance(owner, Nodes) else items[index]

    # --- operators ------------------------------------------------------------------------------

    def _operator(self, operator: m.Operator, names: Names) -> Value:
        op, operands = operator.op, operator.operands
        if op == "or_none":
            with self.findings.reached(Reach.UNKNOWN):
                return self.value(operands[0], names)
        left = self.value(operands[0], names)
        if op == "not":
            return not left if isinstance(left, bool) else UNKNOWN
        if op == "negate":
            return _computed("-", 0, left)
        if op not in ("and", "or"):
            return _computed(op, left, self.value(operands[1], names))
        decisive = op == "or"
        if left is decisive:
            return left
        with self.findings.reached(Reach.ALWAYS if isinstance(left, bool) else Reach.UNKNOWN):
            right = self.value(operands[1], names)
        return right if isinstance(left, bool) or right is decisive else UNKNOWN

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
        given = [self.value(each, names) for each in apply.arguments]
        if function == "group":
            return as_nodes(tuple(given)) or UNKNOWN
        if function == "others" and not self.has_sides:
            self.findings.failure(
                "others-alone",
                apply.span,
                "`others` means the nodes on no other side, but there is no other side here",
                "name the nodes; `others` is for a partition, or for links between two sides",
            )
        if not given:
            return UNKNOWN
        if function in ("first", "last"):
            return self._item(given[0], 0 if function == "first" else -1, apply.span)
        if function in ("count", "len"):
            exact = isinstance(given[0], Nodes) and given[0].exact and apply.by is None
            items = given[0].members if exact else given[0]
            return len(items) if isinstance(items, tuple | str) else UNKNOWN
        if function in _OF_VALUES:
            return _called(_OF_VALUES[function], given)
        target = given[0 if function == "changed" else -1]
        if apply.type == "nodes" and target is DATA:
            self.require_nodes(target, apply.span)
        nodes = as_nodes(target)
        return UNKNOWN if nodes is None else self._selected(apply, given[0], nodes)

    def _selected(self, apply: m.Apply, first: Value, nodes: Nodes) -> Value:
        match apply.function:
            case "each" | "all_of":
                return Nodes(nodes.members, nodes.exact)
            case "nodes":
                return Nodes(nodes.members, nodes.exact and not any(n.spare for n in nodes.members))
            case "spares":
                return nodes.where(lambda node: node.spare)
            case "zone":
                return nodes.where(lambda node: node.zone == first)
            case "any_of":
                return nodes.some(single=first == 1)
            case "running" | "minority" | "majority" | "changed":
                return nodes.some()
            case "leader" | "leaders" | "followers":
                return self._in_role(apply, nodes)
            case "status":
                self._require_status(nodes, apply.span)
        return UNKNOWN

    def _in_role(self, apply: m.Apply, nodes: Nodes) -> Value:
        """Return the nodes that may have a role. A run considers the whole clusters of the given
        nodes.
        """
        clusters = dict.fromkeys(node.cluster for node in nodes.members)
        everyone = as_nodes(tuple(self.clusters.get(name, UNKNOWN) for name in clusters))
        if everyone is None or not everyone.members:
            return UNKNOWN
        roles = {"leader", "follower"} if apply.function == "followers" else {"leader"}
        able = everyone.where(lambda node: not roles.isdisjoint(node.service.role_names()))
        if not able.members:
            self.findings.failure(
                "no-such-role",
                apply.span,
                f"`{nodes.members[0].service.name}` does not declare how to recognise a leader",
                'declare it in the service: role leader when status.role == "leader"',
            )
            return UNKNOWN
        return everyone.some() if len(roles) > 1 else able.some(single=apply.function == "leader")

    def _require_status(self, nodes: Nodes, span: Span) -> None:
        silent = nodes.where(lambda node: node.service.status is None).members
        if silent and (nodes.exact or silent == nodes.members) and self.findings.strict:
            self.findings.failure(
                "no-status",
                span,
                f"`{silent[0].service.name}` does not declare a status request",
                'declare it in the service: status GET "/status" on PORT',
            )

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


def as_nodes(value: Value) -> Nodes | None:
    """Return a target or the union of a list of targets, or None if any part is unknown."""
    if type(value) is not tuple:
        return value if isinstance(value, Nodes) else None
    parts = [part for each in value if (part := as_nodes(each)) is not None]
    if len(parts) < len(value):
        return None
    members = tuple(dict.fromkeys(node for part in parts for node in part.members))
    return Nodes(members, all(part.exact for part in parts))


def _text(parts: list[Value]) -> Value:
    """Join strings and integers. Other values are formatted with their unit only at run time."""
    if not all(type(part) in (str, int) for part in parts):
        return UNKNOWN
    pieces = list(map(str, parts))
    return "".join(pieces) if sum(map(len, pieces)) <= _LONGEST else UNKNOWN


def _computed(op: str, left: Value, right: Value) -> Value:
    if op == "+" and (type(left), type(right)) in ((str, str), (tuple, tuple)):
        return left + right if len(left) + len(right) <= _LONGEST else UNKNOWN
    if op == "in" and type(right) is tuple:
        return _called(lambda item, items: item in items, [left, right])
    if not isinstance(left, _SCALARS) or not isinstance(right, _SCALARS):
        return UNKNOWN
    try:
        found = numbers.fold(op, left, right)
        # A product of products must not grow into an integer of millions of digits.
        return float(found) if isinstance(found, int) and abs(found) > numbers.LARGEST else found
    except (ArithmeticError, TypeError):
        return UNKNOWN


def _called(function: Callable[..., Value], given: list[Value]) -> Value:
    """Apply a function to scalars and flat lists of them, if all are known."""
    flat = (item for each in given for item in (each if type(each) is tuple else (each,)))
    if not all(isinstance(item, _SCALARS) for item in flat):
        return UNKNOWN
    try:
        return function(*given)
    except (ArithmeticError, TypeError, ValueError):
        return UNKNOWN
