"""The check that a request's `outcome`, `operation` or `node` is compared with a possible value.

A filter with any other value would match nothing, so that its check could not fail.
"""

from collections.abc import Iterator, Sequence

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.analysis.names.scope import Scope
from planc.source.span import Span
from planc_vocabulary.cluster_tag import ClusterTag

_OUTCOMES = ("ok", "fail", "unknown")
_SELECTING = ("first", "last", "sorted", "reversed", "slice")
"""The functions whose result consists of the items of their first argument."""


def owner_of_requests(
    resolver: ResolverBase, value: m.Expression, scope: Scope
) -> m.Reference | None:
    """Return the mock or the workload, if a value is one of its requests or a list of them."""
    match resolver.names.value_of(value):
        case m.Member(field="requests", value=m.Reference(type="mock") as owner):
            return owner
        case m.Apply(function="requests_of", arguments=(m.Reference() as owner,)):
            return owner
        case m.Apply(function=function, arguments=(inner, *_)) if function in _SELECTING:
            return owner_of_requests(resolver, inner, scope)
        case m.Element(value=inner, index=index) if index.type == "number":
            return owner_of_requests(resolver, inner, scope)
        case m.Comprehension(item=m.Reference(name=name), loops=(*_, loop), field_name=None) if (
            name == loop.name
        ):
            return owner_of_requests(resolver, loop.values, scope)
        case m.Reference(name=name) if local := scope.find(name):
            return local.request_of
    return None


def check_request_value(
    resolver: ResolverBase, field: m.Expression, other: m.Expression, scope: Scope
) -> None:
    """Report each string in `other` that the field of a request never has."""
    member = resolver.names.value_of(field)
    if not isinstance(member, m.Member) or member.field not in ("outcome", "operation", "node"):
        return
    if (owner := owner_of_requests(resolver, member.value, scope)) is None:
        return
    if member.field == "node":
        for span, word in _words_of(resolver, other) if owner.type != "mock" else ():
            resolver.compared_nodes.setdefault(span, []).append(word)
        return
    known = _OUTCOMES if member.field == "outcome" else _operations(resolver, owner)
    for span, word in _words_of(resolver, other) if known else ():
        if word not in known:
            message = f"no request of `{owner.name}` can have the {member.field} `{word}`"
            resolver.problems.unknown("not-comparable", span, message, word, known)


def check_request_nodes(
    resolver: ResolverBase, blocks: Sequence[Span], clusters: Sequence[m.Cluster]
) -> None:
    """Report each string in the blocks of a scenario that names no node of its clusters."""
    if not clusters or not all(each.counted and each.pods is None for each in clusters):
        return
    tags = {each.name: ClusterTag(each.name, len(clusters) > 1) for each in clusters}
    known = [tags[each.name].display_name(name) for each in clusters for name in _names_in(each)]
    for span, words in resolver.compared_nodes.items():
        if not any(e.path == span.path and e.start <= span.start < e.end for e in blocks):
            continue
        # A request to a balancer has no node.
        for word in (each for each in words if each and each not in known):
            message = f"no request of the scenario can have the node `{word}`"
            resolver.problems.unknown("not-comparable", span, message, word, known)


def _names_in(cluster: m.Cluster) -> list[str]:
    """If the count differs between the cases, a single node of `as w` is called `w`."""
    varying = (e.label for e in cluster.members if e.label and not constant_folding.known(e.count))
    return [*cluster.node_names, *varying]


def _words_of(resolver: ResolverBase, value: m.Expression) -> Iterator[tuple[Span, str]]:
    for each in _items_of(resolver, value):
        word = constant_folding.value_of(each) if constant_folding.known(each) else None
        if isinstance(word, str):
            yield each.span if isinstance(value, m.ListOf) else value.span, word


def _items_of(resolver: ResolverBase, value: m.Expression) -> Iterator[m.Expression]:
    source = resolver.names.value_of(value)
    if isinstance(source, m.ListOf):
        yield from source.items
    else:
        yield value if constant_folding.known(value) else source


def _operations(resolver: ResolverBase, owner: m.Reference) -> tuple[str, ...]:
    """Return the operations of all clients, because a `run` can give a workload another one."""
    if owner.type == "mock":
        return ()
    names = resolver.names
    keys = [key for key, symbol in names.registry.items() if symbol.kind == "client"]
    clients = [client for key in keys if isinstance(client := names.model(key), m.Client)]
    if len(clients) < len(keys) or not all(map(names.is_complete, keys)):
        return ()
    return tuple(dict.fromkeys(each.name for client in clients for each in client.operations))
