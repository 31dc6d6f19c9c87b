"""The operations that a scenario's workloads send, as the text of workloads that send only one.

The operations use the workload's first keys in turn, so that a write replaces a value. With `values
size A..B`, it replaces the largest.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from planc import model as m
from planc.analysis.clients.operation_checks import uses_keys, writes_values
from planc.analysis.names.symbol_tables import FileSymbols, Symbol
from planc.hunt.plans.syntax_node_helpers import printable
from planc.pipeline.build import Build
from planc.syntax import nodes as n
from planc.syntax.printer import SyntaxPrinter
from planc_vocabulary.operation_semantics import (
    GENERATED_ROLES,
    Meaning,
    infer_from_names,
    parse_meaning,
)

Translate = Callable[[n.Node, FileSymbols], n.Node]
"""Rewrites a part of a file's declaration with the names of a generated plan."""
_COMMON_SETTINGS = ("client", "timeout", "nodes")
_DEFAULT_KEYS = "10"


@dataclass(frozen=True)
class SentOperation:
    name: str
    verb: str
    workload: str
    cluster: str
    key_name: str
    uses_keys: bool
    key_count: int | None
    """None if it is not written as a number."""
    settings: tuple[str, ...]
    """The lines of its workload that concern neither the amount of load nor the mix."""
    large_settings: tuple[str, ...]
    """The same with the largest values that the workload sends."""
    checks_itself: bool = False
    """Whether it is a flow with an `expect`."""
    sends: tuple[str, ...] = ()
    """The operations that it calls if it is a flow, also through other flows."""
    client: str = ""
    """The name of its client in a generated plan."""
    roles: tuple[str, ...] = ()
    """What each of its parameters is, such as "key"."""


def sent_operations(
    build: Build, plan: m.Plan, run: n.Run, translate: Translate
) -> Iterator[SentOperation]:
    for reference in run.workloads:
        symbol = build.analyzer.files[plan.path].find(reference.id, "workload")
        assert symbol is not None
        if isinstance(symbol.model, m.Workload):
            yield from _of_workload(build, plan, symbol, reference.id, translate)


def _of_workload(
    build: Build, plan: m.Plan, symbol: Symbol, written: str, translate: Translate
) -> Iterator[SentOperation]:
    node, workload, own_name = printable(symbol), symbol.model, symbol.name
    assert isinstance(node, n.Workload)
    assert isinstance(workload, m.Workload)
    client = plan.declaration(workload.client.key)
    assert isinstance(client, m.Client)
    printer = SyntaxPrinter({symbol.file.path: build.source(symbol.file.path).text})

    def text(part: n.Node) -> str:
        return printer.text(translate(part, symbol.file))

    keys = next((each for each in node.body if isinstance(each, n.Keys)), None)
    count = text(keys.count) if keys else _DEFAULT_KEYS
    key_name = keys.name.id if keys and keys.name else own_name
    values = next((each for each in node.body if isinstance(each, n.Values)), None)
    common = [text(each) for each in node.body if _is_common(each)]
    clients = (e for e in node.body if isinstance(e, n.Setting) and e.word == "client")
    client_name = next((text(each.arguments[0]) for each in clients), "")
    shares = dict(workload.mix)
    for operation in (each for each in client.operations if not shares or shares.get(each.name)):
        meaning = infer_from_names(operation.name, operation.parameters)
        meaning = parse_meaning(operation.means) if operation.means else meaning
        # Each run begins with the first key, so an operation meets the data of the run before it.
        own = [f"keys {count} sequential as {key_name}"] if uses_keys(meaning) else []
        usual = large = [text(values)] if values and _takes(values, meaning) else []
        if usual and values and isinstance(values.size, n.Range):
            large = [f"values size {text(values.size.high)}"]
        yield SentOperation(
            operation.name,
            meaning.verb,
            written,
            text(node.cluster) if node.cluster else workload.cluster.name,
            key_name,
            uses_keys(meaning),
            int(count) if count.isdecimal() else None,
            (*common, *own, *usual),
            (*common, *own, *large),
            operation.has_check,
            _called(client, operation.name),
            client_name,
            meaning.roles,
        )


def _called(client: m.Client, flow: str) -> tuple[str, ...]:
    calls, found = {each.name: each.calls for each in client.operations}, [flow]
    for each in found:
        found += (name for name in calls.get(each, ()) if name not in found)
    return tuple(found[1:])


def _is_common(setting: n.Node) -> bool:
    if isinstance(setting, n.Setting):
        return setting.word in _COMMON_SETTINGS
    return not isinstance(setting, n.Rate | n.Mix | n.Keys | n.Values)


def _takes(values: n.Values, meaning: Meaning) -> bool:
    if values.described is not None:
        return not GENERATED_ROLES.isdisjoint(meaning.roles)
    return writes_values(meaning)
