"""Inference of what an expression will hold in a run, beyond its declared type.

To the type checker, a range of numbers is a number, and everything that the system reports is
`any`. The checks of conditions need to tell these apart, also through variables.
"""

from collections.abc import Callable, Iterable, Mapping
from enum import Enum

from planc import model as m
from planc.analysis.calls.request_targets import TO_EACH_NODE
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
    RESPONSES = "a list with a result for each node"
    REQUEST = "a request"
    REQUESTS = "a list of requests"
    QUANTITIES = "a list of quantities"
    SHARE = "a percentage"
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
    "percent": Kind.SHARE,
    "bool": Kind.BOOL,
    "number": Kind.NUMBER,
    "text": Kind.TEXT,
    "list": Kind.LIST,
    "record": Kind.RECORD,
    "nodes": Kind.NODES,
}
_LISTS_OF = {Kind.REQUEST: Kind.REQUESTS, Kind.QUANTITY: Kind.QUANTITIES}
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
            case m.Member(is_http_status=True, value=owner):
                of_owner = self.of(owner, names)
                return of_owner if of_owner in (Kind.RESPONSES, Kind.UNKNOWN) else Kind.NUMBER
            case m.Reference(means="item", name=name) if item_name(name) in names:
                return names[item_name(name)]
            case m.Reference(means="item"):
                pass
            case (
                m.Apply(function="requests_of")
                | m.Member(value=m.Reference(type="mock"), field="requests")
            ):
                return Kind.REQUESTS
            case m.Comprehension(type="list", item=item):
                of_item = self.of(item, self.in_rounds(expression, names))
                return _LISTS_OF.get(of_item, Kind.LIST)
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
            case m.Element(value=owner, index=m.Constant(type="number")):
                return _of_item(self.of(owner, names))
            case m.Element(value=owner) | m.Operator(op="or_none", operands=(owner,)):
                return _if_reported(self.of(owner, names))
            case m.Operator(op="+" | "-", type="any", operands=operands):
                kinds = {self.of(each, names) for each in operands} - {Kind.NUMBER}
                kind = common_kind(kinds)
                return kind if kind is Kind.QUANTITY else _if_reported(kind)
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
        return Kind.NODES if kind in NODE_SETS else _of_item(kind)

    def in_rounds(self, comprehension: m.Comprehension, names: Kinds) -> Kinds:
        """Add the items of a comprehension that are requests or quantities."""
        for loop in comprehension.loops:
            kind = self.of_items(loop.values, names)
            known = kind if kind in _LISTS_OF else Kind.UNKNOWN
            names = {**names, item_name(loop.name): known}
        return names

    def _asks_several(self, call: m.Call | None, names: Kinds) -> bool:
        match call:
            case m.ClientCall(on=m.Apply(function=function, arguments=(nodes,))):
                return function in TO_EACH_NODE and self.of(nodes, names) is Kind.SEVERAL_NODES
            case m.ExecCall(on=nodes) if nodes is not None:
                return self.of(nodes, names) is Kind.SEVERAL_NODES
            case m.HttpCall(url=m.Template(parts=(m.Apply() as address, *_))):
                return self.of(address, names) is Kind.PER_NODE
        return False

    def of_result(self, call: m.Call | None, names: Kinds) -> Kind:
        if self._asks_several(call, names):
            return Kind.RESPONSES
        return Kind.UNKNOWN if _may_ask_several(call) else self.of_one_result(call)

    def of_one_result(self, call: m.Call | None) -> Kind:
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
        if apply.function in ("nodes", *TO_EACH_NODE) and argument in NODE_SETS:
            return argument
        if apply.function == "group" and apply.arguments[1:]:
            return Kind.SEVERAL_NODES
        if apply.function == "status":
            return _of_field(argument, "status")
        if apply.function in (*_KEEP_THE_UNIT, "json") and apply.type == "any":
            if observed := _observed_quantity(apply.arguments[0]):
                return observed
            if argument in (Kind.QUANTITY, *_LISTS_OF.values()) and apply.function != "json":
                return argument if argument is Kind.QUANTITY else _of_item(argument)
            return Kind.STATUS_VALUE if argument is Kind.PER_NODE else _if_reported(argument)
        if is_per_node(apply.function) and argument is Kind.SEVERAL_NODES:
            return Kind.PER_NODE
        return _OF_TYPES.get(apply.type, Kind.UNKNOWN)


def _observed_quantity(value: m.Expression) -> Kind | None:
    """Return the kind of an observation with a unit, such as `cpu(store)`."""
    name = value.function if isinstance(value, m.Apply) else ""
    has_unit = is_per_node(name) and FUNCTIONS[name].returns in QUANTITIES
    return _OF_TYPES[FUNCTIONS[name].returns] if has_unit else None


def item_name(name: str) -> str:
    """Keep the item of a comprehension apart from a variable of the same name."""
    return f"item {name}"


def _of_item(kind: Kind) -> Kind:
    return next((item for item, of in _LISTS_OF.items() if of is kind), _if_reported(kind))


def _may_ask_several(call: m.Call | None) -> bool:
    match call:
        case m.ClientCall(on=m.Apply(function=function)):
            return function in (*TO_EACH_NODE, "leaving_out")
        case m.HttpCall(url=m.Template(parts=(m.Apply(type="any") as address, *_))):
            return is_per_node(address.function) and address.arguments[0].type == "nodes"
    return False


def _if_reported(kind: Kind) -> Kind:
    return kind if kind in REPORTED else Kind.UNKNOWN


def _of_field(owner: Kind, field: str) -> Kind:
    if owner is Kind.RESPONSES:
        return owner
    if owner in (Kind.REQUEST, Kind.REQUESTS) and field in ("at", "latency"):
        return Kind.QUANTITY if owner is Kind.REQUEST else Kind.QUANTITIES
    if owner is Kind.PER_NODE or (owner is Kind.SEVERAL_NODES and field in NODE_FIELDS):
        return Kind.PER_NODE
    if owner is Kind.NODES and field == "status":
        return Kind.STATUS_VALUE
    if owner is Kind.RESPONSE:
        return RESPONSE_FIELDS.get(field, Kind.UNKNOWN)
    return _if_reported(owner)
