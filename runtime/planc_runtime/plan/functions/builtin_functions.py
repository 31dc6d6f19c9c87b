"""Builtin functions of the plan language."""

from base64 import b64decode, b64encode
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from planc_runtime.interfaces.exact_json import parse_json
from planc_runtime.interfaces.text_conversion import file_text
from planc_runtime.plan.expressions.compound_expr import Call, Items, Text
from planc_runtime.plan.expressions.comprehensions import Comprehension
from planc_runtime.plan.expressions.expr import (
    Binary,
    Expr,
    Field,
    GrowingText,
    Probe,
    Var,
    describe,
    field_with_responses,
    only_expressions,
    require_complete,
    subexpressions,
    value_of,
)
from planc_runtime.plan.expressions.node_targets import AsNodes, nodes_in, with_port
from planc_runtime.plan.expressions.type_errors import (
    Source,
    list_of,
    origin_of_item,
    source_of,
    type_error,
)
from planc_runtime.plan.values.comparisons import InvalidComparison, NodeTexts, equal
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import Each, NodeSet, NodeView, Records, flat
from planc_runtime.plan.values.patterns import python_pattern
from planc_runtime.plan.values.responses import holding, opened
from planc_runtime.plan.values.scope import COOKIE_JAR, Scope
from planc_runtime.plan.values.value_formatting import as_text, show
from planc_vocabulary.decimals import add, parse_decimal, plain_number, total
from planc_vocabulary.port_selection import port_number
lazy from planc_runtime.interfaces.unit_formatting import show_literal
lazy from planc_runtime.plan.functions.dates import date_after
lazy from planc_runtime.plan.html.elements import Document
lazy from planc_runtime.plan.html.escapes import unescaped, with_crlf
lazy from planc_runtime.plan.html.forms import field_value
lazy from planc_runtime.plan.html.selectors import hidden_fields_at, values_at
lazy from planc_runtime.plan.values.list_index import distinct_values


def _per_node(of_one: Callable[[NodeView], Any], target: NodeSet) -> Any:
    """Apply a function to one node, or to each node of a set."""
    if not target.nodes:
        raise Missing("there is no such node")
    return of_one(target.nodes[0]) if target.is_one_node else Each(map(of_one, target))


def _text_per_node(read: Callable[[NodeView], str], target: Any) -> Any:
    found = _per_node(read, target)
    return NodeTexts(found) if isinstance(found, Each) else found


def _same(values: Iterable[Any]) -> bool:
    found = list(values)
    try:
        return all(equal(value, found[0]) for value in found[1:])
    except InvalidComparison:
        # Replicas whose values have different types do disagree.
        return False


def _distinct(values: Iterable[Any]) -> list[Any] | NodeSet:
    return NodeSet(values.nodes) if isinstance(values, NodeSet) else distinct_values(values)


def _without(value: Any, *names: str) -> Any:
    if isinstance(value, Mapping):
        return {name: item for name, item in value.items() if name not in names}
    if isinstance(value, list | tuple):
        return [_without(each, *names) for each in value]
    if value is not None:
        raise TypeError(f"{show(value)} is not a record")
    return None


def _element_at(position: int) -> Callable[[Any], Any]:
    def of(values: Any) -> Any:
        if not len(values):
            raise Missing("the list is empty")
        return opened(values)[position]

    return of


def _encode(value: Any) -> str:
    """Encode a string as base64. A binary Redis value keeps its bytes."""
    return b64encode(as_text(value).encode(errors="surrogateescape")).decode()


def _decode(value: Any) -> Any:
    """Decode base64, also without padding and in the alphabet of URLs. None stays None."""
    if value is None:
        return None
    data = value if isinstance(value, bytes) else str.encode(value, "ascii")
    standard = data.translate(bytes.maketrans(b"-_", b"+/"))
    # The decoder ignores padding that it does not need.
    return b64decode(standard + b"==").decode(errors="surrogateescape")


def _to_int(value: Any) -> int:
    return int(parse_decimal(value) if isinstance(value, str) and "." in value else value)


def _to_float(value: Any) -> float:
    value = plain_number(value)
    return parse_decimal(value) if isinstance(value, str) else add(value, 0.0)


def _read_log(node: NodeView) -> str:
    return node.log_text.whole(node.log)


def _read_file(node: NodeView, path: str) -> str:
    return file_text(_read_bytes(node, path))


def _file_size(node: NodeView, path: str) -> int:
    return len(_read_bytes(node, path))


def _read_bytes(node: NodeView, path: str) -> bytes:
    try:
        return node.files.read(path)
    except FileNotFoundError:
        raise Missing(f"{node.display_name} has no file {path!r}") from None


def _list_files(node: NodeView, pattern: str) -> list[str]:
    return node.files.glob(pattern)


def endpoint_of(node: NodeView, port: str | None) -> str:
    """Return `ip:port`, or `[ip]:port` for IPv6. None selects the node's default port."""
    host, number = host_and_port(node, port)
    return f"[{host}]:{number}" if ":" in host else f"{host}:{number}"


def host_and_port(node: NodeView, port: str | None) -> tuple[str, int]:
    """Return the host and port number of a node. None selects the node's default port."""
    ports = node.placement.ports
    number = port_number(ports, None if port is None else str(port))
    if number is None or (port is None and len(ports) > 1 and not node.prefers_first_port):
        raise Missing(
            f"{node.display_name} has no port {port}; it has {', '.join(ports) or 'none'}"
        )
    return node.host, number


def url_of(node: NodeView, port: str | None) -> str:
    endpoint = endpoint_of(node, port)
    return f"{node.scheme(port)}://{endpoint}"


def _address(name: str, of_node: Callable[[NodeView, Any], str], target: Any, port: Any) -> Expr:
    def read(found: Any, port: Any = None) -> Any:
        if not isinstance(found, NodeSet):
            return found.field(name)  # A mock has only one port.
        return _per_node(lambda node: of_node(node, port), found)

    given = AsNodes(with_port(target, port), accepts_mock=True)
    return Call(name, read, (given,) if port is None else (given, port))


def uses_tls(node: NodeView, port: str | None) -> bool:
    """Return whether a port of a node uses TLS. None selects the node's default port."""
    ports = node.placement.ports
    return port_number(ports, port) in [ports[name] for name in node.tls if name in ports]


@dataclass(frozen=True, eq=False, slots=True)
class CountBy(Expr):
    """`count(leaders(C) by term)`: the largest number of distinct leaders seen in any one term."""

    cluster: Expr
    role: str
    by: str
    words: str

    def value(self, scope: Scope) -> int:
        return len(self._most(scope)[1])

    def _most(self, scope: Scope) -> tuple[Any, NodeSet]:
        among = nodes_in(self.cluster, scope)
        return scope.system().most_seen(among, self.role, self.by, scope.since)

    def describe(self) -> str:
        return f"count({self.words} by {self.by})"

    def parts(self) -> Iterable[Expr]:
        return (self.cluster,)

    def witness(self, scope: Scope) -> Iterator[str]:
        value, nodes = self._most(scope)
        node_detail = f" ({self.by} {show(value)}: {show(nodes)})" if nodes.nodes else ""
        yield f"{self.describe()} was {len(nodes)}{node_detail}"


def count(x: Any, by: str | None = None) -> Expr:
    """Count nodes or values. With `by`, return the largest count for one value of a status
    field.
    """
    if by is None:
        return Call("count", len, (x,))
    cluster, role = getattr(x, "cluster", None), getattr(x, "role", None)
    if not isinstance(cluster, Expr) or not isinstance(role, str):
        raise TypeError("count(... by FIELD) counts leaders(C) or followers(C)")
    return CountBy(cluster, role, by, x.describe())


def sum_(x: Any) -> Expr:
    """Add the values of a list."""
    is_list = isinstance(x, Comprehension) and x.key is None
    return Call("sum", total, (replace(x, is_summed=True) if is_list else x,))


def min_(*x: Any) -> Expr:
    """Return the minimum of a list, or of the arguments."""
    return Call("min", min, x)


def max_(*x: Any) -> Expr:
    """Return the maximum of a list, or of the arguments."""
    return Call("max", max, x)


def len_(x: Any) -> Expr:
    """Return the number of characters, items or nodes."""
    return Call("len", len, (x,))


def any_(x: Any) -> Expr:
    """Return whether any value of a list is true."""
    return Call("any", any, (x,))


def all_(x: Any) -> Expr:
    """Return whether every value of a list is true."""
    return Call("all", all, (x,))


@dataclass(frozen=True, eq=False, slots=True)
class SortedBy(Expr):
    """`sorted(orders by price)`. Records with equal fields keep their order."""

    records: Any
    by: str
    reverse: Any = False

    def value(self, scope: Scope) -> Any:
        records = value_of(self.records, scope)
        require_complete(records, self.records, scope)
        if isinstance(records, NodeSet):
            return flat(list(replace(self, records=records.one_by_one()).value(scope)))
        if not isinstance(records, list | tuple):
            message = f"`{self.describe()}` needs a list, but got {show(records)}"
            raise type_error(message, scope, (self.records, records))
        reverse = bool(value_of(self.reverse, scope))

        def key(record: Any) -> Any:
            return value_of(field_with_responses(record, self.by, scope), scope)

        try:
            ordered = sorted(opened(records), key=key, reverse=reverse)
        except TypeError:
            values = show([*map(key, opened(records))])
            message = f"`{self.describe()}` cannot order the values {values}"
            raise type_error(message, scope, (self.records, records)) from None
        return holding(Records(ordered))

    def describe(self) -> str:
        reverse = "" if self.reverse is False else f", reverse = {describe(self.reverse)}"
        return f"sorted({describe(self.records)}{reverse} by {self.by})"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.records, self.reverse)


def _sorted(values: Any, reverse: Any = False) -> list[Any] | NodeSet:
    if isinstance(values, NodeSet):
        nodes = sorted(values, key=lambda node: (node.cluster, node.index), reverse=reverse)
        return NodeSet(tuple(nodes))
    return sorted(values, reverse=reverse)


def sorted_(x: Any, *reverse: Any, by: str | None = None) -> Expr:
    """Return the values in order, or the records in the order of a field."""
    return Call("sorted", _sorted, (x, *reverse)) if by is None else SortedBy(x, by, *reverse)


def str_(x: Any) -> Expr:
    """Convert a value to a string."""
    return Call("str", as_text, (x,))


def int_(x: Any) -> Expr:
    """Convert a string or number to an integer."""
    return Call("int", _to_int, (x,))


def float_(x: Any) -> Expr:
    """Convert a string to a number."""
    return Call("float", _to_float, (x,))


def distinct(x: Any) -> Expr:
    """Return the distinct values in order of first occurrence."""
    return Call("distinct", _distinct, (x,))


def without(x: Any, *names: Any) -> Expr:
    """Return a record, or each record of a list, without some fields."""
    return Call("without", _without, (x, *names))


def same(x: Any, *others: Any) -> Expr:
    """Return whether all values of a list, or all arguments, are equal."""
    return Call("same", _same, (Items((x, *others)) if others else x,))


def first(x: Any) -> Expr:
    """Return the first value of a list."""
    return Call("first", _element_at(0), (x,))


def last(x: Any) -> Expr:
    """Return the last value of a list."""
    return Call("last", _element_at(-1), (x,))


def base64(x: Any) -> Expr:
    """Encode a string as base64."""
    return Call("base64", _encode, (x,))


def unique_key(name: Any) -> Expr:
    """Make a key unique to this scenario run, if the system may hold the data of earlier ones."""
    return Call("unique_key", _unique_key, (name,), wants_scope=True)


def _unique_key(scope: Scope, name: Any) -> str:
    return scope.system().unique_key(as_text(name))


def failed() -> Expr:
    """Return whether a check has failed since a fault last began or ended."""
    return Call("failed", _failed, (), wants_scope=True)


def _failed(scope: Scope) -> bool:
    return scope.system().failed()


def unique_number() -> Expr:
    """Return a new number at each evaluation, from the counter of the workloads' unique values."""
    return Call("unique_number", _unique_number, (), wants_scope=True)


def _unique_number(scope: Scope) -> int:
    return scope.system().unique_number()


def today(days: Any, format: Any, weekday: Any = None) -> Expr:
    """Return the date after some days as a string, in a format such as "%Y-%m-%d"."""
    arguments = (days, format) if weekday is None else (days, format, weekday)
    return Call("today", _today, arguments, wants_scope=True)


def _today(_: Scope, days: Any, format: Any, weekday: Any = None) -> str:
    return date_after(float(days), as_text(format), None if weekday is None else as_text(weekday))


def unbase64(x: Any) -> Expr:
    """Decode base64 to a string."""
    return Call("unbase64", _decode, (x,))


def decode(x: Any) -> Expr:
    """Decode base64 to a string. None is returned unchanged."""
    return Call("decode", _decode, (x,))


def json_(x: Any) -> Expr:
    """Parse a JSON string."""
    return Call("json", parse_json, (x,))


def text_of(x: Any) -> Expr:
    """Convert a value to a string. Records and lists become JSON."""
    return Call("text", as_text, (x,))


def amount(x: Any, unit: str) -> Expr:
    """Format a number with its unit: 80 ms, 10 %, 1 KiB."""
    return Call("text", lambda value: show_literal(value, unit), (x,))


def lower(x: Any) -> Expr:
    """Convert a string to lower case."""
    return Call("lower", lambda value: as_text(value).lower(), (x,))


def upper(x: Any) -> Expr:
    """Convert a string to upper case."""
    return Call("upper", lambda value: as_text(value).upper(), (x,))


def captures(x: Any, pattern: Any) -> Expr:
    """Return the first group, or else the whole text, of each match of a regular expression."""
    return Call("captures", _captures, (x, pattern))


def _captures(value: Any, pattern: str) -> list[str]:
    compiled = python_pattern(pattern)
    items = value if isinstance(value, list | tuple) else (value,)
    texts = (as_text(each) for each in items if each is not None)
    return [*compiled.captures(text) for text in texts]


def items_with(items: Any, text: Any) -> Expr:
    """Return the items of a list that have a text in one of their strings, at any depth."""
    return Call("items_with", items_with_text, (items, text))


def items_with_text(items: Any, text: Any) -> list[Any]:
    if not isinstance(items, list | tuple):
        raise TypeError("`items_with` needs a list")
    return [each for each in items if _has_text(each, as_text(text))]


def _has_text(value: Any, text: str) -> bool:
    if isinstance(value, str):
        return text in value
    parts = value.values() if isinstance(value, Mapping) else value
    return isinstance(value, Mapping | list | tuple) and any(_has_text(e, text) for e in parts)


def form_field(page: Any, name: Any) -> Expr:
    """Return the first value that a browser submits under a name for an HTML page."""
    return Call("form_field", _form_field, (page, name))


def _form_field(page: Any, name: Any) -> str:
    value = field_value(page, as_text(name)) if isinstance(page, str) else None
    if value is None:
        raise Missing(f"the page has no field {as_text(name)!r} that a browser would submit")
    return value


def hidden_fields(page: Any, selector: Any) -> Expr:
    """Return the hidden fields of the first form at a CSS selector, as a record."""
    return Call("hidden_fields", _hidden_fields, (page, selector))


def _hidden_fields(page: Any, selector: Any) -> Mapping[str, Any]:
    fields = hidden_fields_at(Document(as_text(page)), as_text(selector))
    if fields is None:
        raise Missing(f"the page has no form at `{as_text(selector)}`")
    return fields


def page_values(page: Any, selector: Any) -> Expr:
    """Return the texts or the attributes of the elements at a CSS selector."""
    return Call("page_values", _page_values, (page, selector))


def _page_values(page: Any, selector: Any) -> list[str]:
    return values_at(Document(as_text(page)), as_text(selector))


def unescape(x: Any) -> Expr:
    """Decode the escapes of HTML, of scripts and of URLs."""
    return Call("unescape", lambda value: unescaped(as_text(value)), (x,))


def crlf(x: Any) -> Expr:
    """End each line as a browser does when it submits a form."""
    return Call("crlf", lambda value: with_crlf(as_text(value)), (x,))


def cookie(name: Any) -> Expr:
    """Return the percent-decoded value of a cookie that the client holds."""
    return Call("cookie", _cookie, (name,), wants_scope=True)


def _cookie(scope: Scope, name: Any) -> str:
    jar = scope.names.get(COOKIE_JAR)
    if jar is None or (value := jar.value_of(as_text(name))) is None:
        raise Missing(f"the client has no cookie {as_text(name)!r}")
    return str(value)


def reads_cookie(thing: Any) -> bool:
    parts = subexpressions(thing)
    return any(isinstance(each, Call) and each.function is _cookie for each in parts)


def _observation(
    name: str, over: Callable[..., Any], read: Callable[..., Any], target: Any, *arguments: Any
) -> Expr:
    def observe(nodes: NodeSet, *values: Any) -> Any:
        return over(lambda node: read(node, *values), nodes)

    return Call(name, observe, (AsNodes(target), *arguments))


def role(target: Any) -> Expr:
    """Return the role a node was last seen in."""
    return _observation("role", _per_node, lambda node: node.field("role"), target)


class StatusOf(Field):
    """`status(n1)`: equivalent to `n1.status`, but printed as it was written."""

    __slots__ = ()

    def value(self, scope: Scope) -> Any:
        return Field(AsNodes(self.owner), self.key).value(scope)

    held = value

    def describe(self) -> str:
        return f"status({self.owner.describe()})"


def status_of(target: Any) -> Expr:
    """Return a node's last status."""
    return StatusOf(target, "status")


class LogOf(Call, GrowingText):
    """`log(n1)`."""

    __slots__ = ()

    def search(self, search: Binary, part: Any, scope: Scope) -> Any:
        nodes, wanted = value_of(self.arguments[0], scope), value_of(part, scope)
        if not isinstance(wanted, str) or not nodes.nodes:
            whole = self.value(scope)
        elif search.symbol == "matches":
            return any(node.log_text.matches(node.log, wanted) for node in nodes)
        else:
            # To the operator, the text that was found is as good as the whole log.
            whole = _text_per_node(lambda e: wanted * e.log_text.contains(e.log, wanted), nodes)
        left, right = (wanted, whole) if search.symbol == "in" else (whole, wanted)
        return search.applied(left, right, scope)


def log_of(target: Any) -> Expr:
    """Return a node's log output."""
    return LogOf("log", partial(_text_per_node, _read_log), (AsNodes(target),))


def file(target: Any, path: Any) -> Expr:
    """Return the contents of a file in a node's data directory."""
    return _observation("file", _text_per_node, _read_file, target, path)


def file_size(target: Any, path: Any) -> Expr:
    """Return the number of bytes of a file in a node's data directory."""
    return _observation("file_size", _per_node, _file_size, target, path)


def files(target: Any, pattern: Any) -> Expr:
    """Return the paths below a node's data directory that match a pattern."""
    return _observation("files", _per_node, _list_files, target, pattern)


def metric(target: Any, name: Any) -> Expr:
    """Return a sample from a node's /metrics page."""
    return Probe("metric", (AsNodes(target), name))


def is_ready(target: Any) -> Expr:
    """Return whether all given nodes are running and pass their readiness probe now."""
    return Probe("ready", (AsNodes(target),))


def memory(target: Any) -> Expr:
    """Return a node's memory usage in bytes."""
    return Probe("memory", (AsNodes(target),))


def cpu(target: Any) -> Expr:
    """Return the share of one core that a node uses."""
    return Probe("cpu", (AsNodes(target),))


def leader_changes(target: Any) -> Expr:
    """Return how often one of the nodes has taken over as the leader."""
    return Probe("leader_changes", (AsNodes(target),))


def owners(target: Any, key: Any) -> Expr:
    """Select the nodes of a key's shard: its primary and its replicas."""
    return Probe("owners", (AsNodes(target), key))


def open_files(target: Any) -> Expr:
    """Return how many files and sockets a node has open."""
    return Probe("open_files", (AsNodes(target),))


def connections(target: Any) -> Expr:
    """Return how many TCP connections a node holds open, in either direction."""
    return Probe("connections", (AsNodes(target),))


def errors_in_stop(target: Any) -> Expr:
    """Return how many requests a node has answered with 500 during its last graceful stop."""
    return Probe("errors_in_stop", (AsNodes(target),))


def failed_over(target: Any) -> Expr:
    """Return whether a new leader has served since the last fault began."""
    return Probe("failed_over", (AsNodes(target),))


def majority_serves(target: Any, bound: Any) -> Expr:
    """Return whether no absence of a minority has stopped all changes for a number of seconds."""
    return Probe("majority_serves", (AsNodes(target), bound))


def aimed_writes() -> Expr:
    """Return the names of the writes of the aimed loads that are running."""
    return Probe("aimed_writes")


def writes_held() -> Expr:
    """Return true once each write of the aimed loads waits to be sent, or has failed."""
    return Probe("writes_held")


def writes_sent() -> Expr:
    """Send each operation of the aimed loads, and return true."""
    return Probe("writes_sent")


def writes_answered() -> Expr:
    """Return whether all that `writes_sent` has sent is answered or has timed out."""
    return Probe("writes_answered")


def write_held(name: Any) -> Expr:
    """Run one operation of the aimed loads up to its write. Return whether it got that far."""
    return Probe("write_held", (name,))


def write_acknowledged(name: Any) -> Expr:
    """Send one write alone, and return true at the moment of its acknowledgement."""
    return Probe("write_acknowledged", (name,))


def children(target: Any) -> Expr:
    """Return how many processes of a node `crash child` could kill now."""
    return Probe("children", (AsNodes(target),))


def node_field(target: Any, name: str) -> Expr:
    """Build `target.name` for a field that is read by a function, such as `log` or `memory`."""
    functions: Mapping[str, Callable[[Any], Expr]] = {
        "log": log_of,
        "ready": is_ready,
        **{e.__name__: e for e in (cpu, memory, open_files, connections, children, url, endpoint)},
    }
    found = functions[name](target)
    assert isinstance(found, Call | Probe)
    return replace(found, is_field=True)


def url(target: Any, port: Any = None) -> Expr:
    """Return `scheme://host:port` of a node or a mock."""
    return _address("url", url_of, target, port)


def endpoint(target: Any, port: Any = None) -> Expr:
    """Return `host:port` of a node or a mock."""
    return _address("endpoint", endpoint_of, target, port)


@dataclass(frozen=True, eq=False, slots=True)
class Peers(Expr):
    """`{peers "TEXT" join ","}`: a template that is expanded for each node and then joined."""

    template: Any
    separator: Any
    split: bool = False
    when: Any = True

    def value(self, scope: Scope) -> str:
        texts = (as_text(value_of(self.template, each)) for each in self.scopes(scope))
        return as_text(value_of(self.separator, scope)).join(texts)

    def scopes(self, scope: Scope) -> list[Scope]:
        """Return one scope per peer, in which the template is evaluated.

        In a cluster of several services, only nodes that have every port in the template count.
        """
        ports = set(_ports_in(self.template))
        peers = [peer for peer in Var("peers").value(scope) if ports <= set(peer.get("port", ()))]
        scopes = (scope.with_names(**peer) for peer in peers)
        return [each for each in scopes if value_of(self.when, each)]

    @property
    def gives_options(self) -> bool:
        """True if the template yields command options, as in `{peers "--join {ip}" join " "}`.

        Options are split into separate arguments. So is any expansion with `split` and a space as
        its separator. Any other expansion stays a single argument.
        """
        first = self.template.pieces[0] if isinstance(self.template, Text) else self.template
        space_separated = isinstance(self.separator, str) and self.separator.isspace()
        is_option = isinstance(first, str) and first.startswith("-")
        return space_separated and (is_option or self.split)

    def describe(self) -> str:
        return "peers ..."

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.separator)


def _ports_in(operand: Any) -> Iterator[str]:
    """Yield the NAME of each `port.NAME` in an expression."""
    if (
        isinstance(operand, Field)
        and isinstance(operand.owner, Var)
        and operand.owner.name == "port"
    ):
        yield from [operand.key] if isinstance(operand.key, str) else []
    elif isinstance(operand, Expr):
        for part in operand.parts():
            yield from _ports_in(part)


def peers(template: Any, separator: Any = ",", split: bool = False, when: Any = True) -> Expr:
    """Expand a template for each node of the cluster. It can use name, ip, port and index."""
    return Peers(template, separator, split, when)


source_of.register(
    SortedBy, lambda part, scope: list_of(origin_of_item(source_of(part.records, scope)))
)
source_of.register(StatusOf, lambda *_: Source.SYSTEM)
