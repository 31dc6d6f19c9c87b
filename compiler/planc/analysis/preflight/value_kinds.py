"""Inference of what an expression will hold in a run, beyond its declared type.

To the type checker, a range of numbers is a number, and everything that the system reports is
`any`. The checks of conditions need to tell these apart, also through variables.
"""

from collections.abc import Callable, Iterable, Mapping
from enum import Enum

from planc import model as m
from planc.analysis.expressions.member_access_resolver import NODE_FIELDS
from planc.analysis.expressions.node_types import is_per_node
from planc.analysis.expressions.type_compatibility import QUANTITIES
from planc.vocabulary import FUNCTIONS
from planc_vocabulary.protocols import PROTOCOLS


class Kind(Enum):
    """The value of each member is its name in messages."""

    UNKNOWN = "a value"
    BOOL = "a condition"
    NUMBER = "a number"
    QUANTITY = "a quantity"
    TEXT = "a string"
    LIST = "a list"
    RECORD = "a record"
    RANGE = "a range"
    NODES = "nodes"
    SEVERAL_NODES = "several nodes"
    PER_NODE = "a list with a value for each node"
    RESPONSE = "a response"
    OUTCOME = "an outcome"
    RESPONSE_VALUE = "a value from a response"
    STATUS_VALUE = "a value from a status"


Kinds = Mapping[str, Kind]
REPORTED = (Kind.RESPONSE_VALUE, Kind.STATUS_VALUE)
NODE_SETS = (Kind.NODES, Kind.SEVERAL_NODES)
RESPONSE_FIELDS: Kinds = {
    **{field: Kind.RESPONSE_VALUE for each in PROTOCOLS.values() for field in each.answer},
    "outcome": Kind.OUTCOME,
    "latency": Kind.QUANTITY,
}
_OF_TYPES: Kinds = {
    **dict.fromkeys(QUANTITIES, Kind.QUANTITY),
    "bool": Kind.BOOL,
    "number": Kind.NUMBER,
    "text": Kind.TEXT,
    "list": Kind.LIST,
    "record": Kind.RECORD,
    "nodes": Kind.NODES,
}
_KEEP_THE_UNIT = ("sum", "min", "max", "first", "last", "abs", "round")


def common_kind(kinds: Iterable[Kind]) -> Kind:
    found = set(kinds)
    return found.pop() if len(found) == 1 else Kind.UNKNOWN


class KindInference:
    def __init__(self, declared: Callable[[str], m.Declaration | None]) -> None:
        self._declared = declared
        self._of_declarations: dict[str, Kind] = {}

    def of(self, expression: m.Expression, names: Kinds) -> Kind:
        match expression:
            case m.Interval() | m.Spread():
                return Kind.RANGE
            case m.Member(is_http_status=True):
                return Kind.NUMBER
            case m.Reference(means="item"):
                pass
            case m.Reference(key="", name=name):
                kind = names.get(name, Kind.UNKNOWN)
                is_status = expression.is_http_status and kind is Kind.RESPONSE_VALUE
                return Kind.NUMBER if is_status else kind
            case m.Reference(key=key):
                if key not in self._of_declarations:
                    self._of_declarations[key] = self._of_declaration(key)
                return self._of_declarations[key]
            case m.Member(value=m.Reference() as owner, field="latency") if (
                self.of(owner, names) is Kind.RESPONSE_VALUE
            ):
                return Kind.UNKNOWN  # It is the call's own, unless the value has such a field.
            case m.Member(value=owner, field=field):
                return _of_field(self.of(owner, names), field)
            case m.Element(value=owner) | m.Operator(op="or_none", operands=(owner,)):
                return _if_reported(self.of(owner, names))
            case m.Operator(op="+" | "-", type="any", operands=operands):
                kinds = {self.of(each, names) for each in operands} - {Kind.NUMBER}
                return _if_reported(common_kind(kinds))
            case m.ListOf(type="nodes", items=(_, _, *_)):
                return Kind.SEVERAL_NODES
            case m.Conditional(then=then, otherwise=otherwise):
                return common_kind((self.of(then, names), self.of(otherwise, names)))
            case m.Apply(arguments=(first, *_)):
                return self._of_function(expression, self.of(first, names))
        return _OF_TYPES.get(expression.type, Kind.UNKNOWN)

    def of_items(self, values: m.Expression, names: Kinds) -> Kind:
        if isinstance(values, m.ListOf) and values.type != "nodes":
            return common_kind(self.of(each, names) for each in values.items)
        kind = self.of(values, names)
        return Kind.NODES if kind in NODE_SETS else _if_reported(kind)

    def of_result(self, call: m.Call | None) -> Kind:
        if isinstance(call, m.HttpCall | m.ExecCall):
            return Kind.RESPONSE
        if isinstance(call, m.ClientCall):
            client = self._declared(call.client.key)
            if isinstance(client, m.Client):
                return self.of_operation(client.operation(call.operation))
        return Kind.UNKNOWN

    def of_operation(self, operation: m.Operation | None) -> Kind:
        if operation is None or isinstance(operation.action, m.SqlTransaction | m.Flow | None):
            return Kind.UNKNOWN
        if operation.returns is None:
            return Kind.RESPONSE
        # A client may replace what `returns` gives, as for an absent key, so no type is certain.
        return _if_reported(self.of(operation.returns, RESPONSE_FIELDS))

    def _of_declaration(self, key: str) -> Kind:
        match self._declared(key):
            case m.Let(value=value):
                return self.of(value, {})
            case m.Cluster() as cluster:
                is_fixed = cluster.counted and not any(line.spare for line in cluster.members)
                return Kind.SEVERAL_NODES if is_fixed and cluster.node_names[1:] else Kind.NODES
        return Kind.UNKNOWN

    def _of_function(self, apply: m.Apply, argument: Kind) -> Kind:
        if apply.function == "nodes" and argument in NODE_SETS:
            return argument
        if apply.function == "status":
            return _of_field(argument, "status")
        if apply.function in (*_KEEP_THE_UNIT, "json") and apply.type == "any":
            if _observes_quantity(apply.arguments[0]):
                return Kind.QUANTITY
            return Kind.STATUS_VALUE if argument is Kind.PER_NODE else _if_reported(argument)
        if is_per_node(apply.function) and argument is Kind.SEVERAL_NODES:
            return Kind.PER_NODE
        return _OF_TYPES.get(apply.type, Kind.UNKNOWN)


def _observes_quantity(value: m.Expression) -> bool:
    """Return whether a value is an observation with a unit, such as `cpu(store)`."""
    name = value.function if isinstance(value, m.Apply) else ""
    return is_per_node(name) and FUNCTIONS[name].returns in QUANTITIES


def _if_reported(kind: Kind) -> Kind:
    return kind if kind in REPORTED else Kind.UNKNOWN


def _of_field(owner: Kind, field: str) -> Kind:
    if owner is Kind.PER_NODE or (owner is Kind.SEVERAL_NODES and field in NODE_FIELDS):
        return Kind.PER_NODE
    if owner is Kind.NODES and field == "status":
        return Kind.STATUS_VALUE
    if owner is Kind.RESPONSE:
        return RESPONSE_FIELDS.get(field, Kind.UNKNOWN)
    return _if_reported(owner)
