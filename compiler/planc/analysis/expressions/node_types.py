"""Type rules for sets of nodes: lists of them, `+` and `-`, and what is observed of them.

What is observed of one node is a value, and what is observed of any other set is a list. The
runtime decides in the same way, in `NodeSet.is_one_node`.
"""

from collections.abc import Iterable

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.name_resolution import NameResolver
from planc.analysis.expressions.type_compatibility import fits
from planc.source.span import Span
from planc.vocabulary import FUNCTIONS
from planc_vocabulary.port_selection import ADDRESS_FIELDS

NODE_TYPES = ("nodes", "cluster")
PER_NODE_HELP = "use `all`, `any`, `min`, `max` or `contains`, or check each node in a `for` loop"
_OF_ONE_NODE = ("leader", "first", "last", "node")
_AMOUNTS = ("number", "size", "percent")
_AGGREGATES = ("sum", "min", "max", "same", "sorted", "distinct", "count", "len", "first", "last")


NODE_WORDS = (
    "name",
    *ADDRESS_FIELDS,
    "ip",
    "ip6",
    "data",
    "index",
    "zone",
    "cluster",
    "log",
    "spare",
)


def list_type(items: Iterable[m.Expression]) -> str:
    """Return the type of a list. A list of nodes is one flat set."""
    types = {each.type for each in items}
    return "nodes" if types and types.issubset(NODE_TYPES) else "list"


def combined(span: Span, op: str, left: m.Expression, right: m.Expression) -> m.Apply | None:
    """Return `left + right` or `left - right` if it combines nodes."""
    types = (left.type, right.type)
    is_of_nodes = any(each in NODE_TYPES for each in types) and all(fits(e, "nodes") for e in types)
    if op not in ("+", "-") or not is_of_nodes:
        return None
    # The last argument of a selector is the set from which it selects.
    function, arguments = ("joined", (left, right)) if op == "+" else ("leaving_out", (right, left))
    return m.Apply(span=span, type="nodes", function=function, arguments=arguments)


def is_per_node(function: str) -> bool:
    """Return whether a function has a result for each of its nodes."""
    word = FUNCTIONS.get(function)
    takes_nodes = word is not None and word.parameters[:1] == ("nodes",)
    is_of_set = function == "leader_changes" or (word and word.returns in ("nodes", "bool"))
    return takes_nodes and not is_of_set


def is_list_of_observations(value: m.Expression) -> bool:
    return isinstance(value, m.Apply) and value.type == "list" and is_per_node(value.function)


def observed_type(names: NameResolver, target: m.Expression, of_one: str) -> str:
    """Return the type of an observation, given its type for one node."""
    if of_one == "list" or is_one_node(names, target):
        return of_one
    # The texts of several nodes are a list too, but they can be searched and inserted as one.
    return "list" if of_one in _AMOUNTS and _are_several(names, target) else "any"


def aggregated(function: str, only_argument: m.Expression) -> m.Expression:
    """Make `sum(metric(C, ...))` read a list, whatever the size of the cluster."""
    match only_argument:
        case m.Apply(function=read, arguments=(target, *rest)) if function in _AGGREGATES:
            is_amount = is_per_node(read) and FUNCTIONS[read].returns in _AMOUNTS
            if is_amount and target.type in ("cluster", "any"):
                nodes = m.Apply(
                    span=target.span, type="nodes", function="nodes", arguments=(target,)
                )
                return only_argument.changed(type="list", arguments=(nodes, *rest))
    return only_argument


def is_one_node(names: NameResolver, target: m.Expression) -> bool:
    match found := names.value_of(target):
        case m.NodeReference() | m.Element(type="nodes") | m.Member(type="nodes"):
            return True
        case m.Unpacked(value=whole):
            return whole.type in NODE_TYPES
        case m.Apply(function="any_of", arguments=(count, _)):
            return count.type == "number" and constant_folding.number_of(count) == 1
        case m.Apply(function=function):
            return function in _OF_ONE_NODE
    return _fixed_size(names.cluster(found)) == 1


def _are_several(names: NameResolver, target: m.Expression) -> bool:
    """Return whether a target has several nodes in every run."""
    match found := names.value_of(target):
        case m.ListOf(type="nodes") | m.Apply(function="group" | "joined"):
            return len(names.members(found)) > 1
        case m.Apply(function="nodes" | "all_of", arguments=(inner,)):
            return _are_several(names, inner)
    return _fixed_size(names.cluster(found)) > 1


def _fixed_size(cluster: m.Cluster | None) -> int:
    """Return the number of a cluster's nodes, or 0 if its runs differ in it."""
    if cluster is None or not cluster.counted:
        return 0
    is_fixed = all(constant_folding.known(line.count) for line in cluster.members)
    return len(cluster.node_names) if is_fixed else 0
