"""The operations that a scenario's workloads send, as the text of workloads that send only one."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from planc import model as m
from planc.analysis.operation_checks import uses_keys, writes_values
from planc.hunt.syntax_node_helpers import declared_name, name
from planc.hunt.syntax_printer import SyntaxPrinter
from planc.pipeline.build import Build
from planc.syntax import nodes as n
from planc.syntax.traversal import substitute
from planc_vocabulary.operation_semantics import (
    GENERATED_ROLES,
    Meaning,
    infer_from_names,
    parse_meaning,
)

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
    settings: tuple[str, ...]
    """The lines of its workload that concern neither the amount of load nor the mix."""
    large_settings: tuple[str, ...]
    """The same with the largest values that the workload sends."""
    libraries: tuple[str, ...]
    """The libraries whose names those lines need, besides those that the plan uses."""


def sent_operations(
    build: Build, plan: m.Plan, run: n.Run, workloads: Sequence[m.Workload]
) -> Iterator[SentOperation]:
    """`workloads` are the models of all workloads of the scenario."""
    for reference in run.workloads:
        alias, _, own_name = reference.id.rpartition(".")
        workload = next(each for each in workloads if each.key.rpartition("#")[2] == own_name)
        yield from _of_workload(build, plan, workload, alias, own_name)


def _of_workload(
    build: Build, plan: m.Plan, workload: m.Workload, alias: str, own_name: str
) -> Iterator[SentOperation]:
    file = build.project.load(workload.span.path)
    declared = {declared_name(each): each for each in file.tree.declarations}
    node, client = declared[own_name], plan.declaration(workload.client.key)
    assert isinstance(node, n.Workload)
    assert isinstance(client, m.Client)
    printer = SyntaxPrinter({file.path: build.source(file.path).text})

    def qualified(part: n.Node) -> n.Node | None:
        is_local = alias and isinstance(part, n.Name) and part.id in declared
        return name(f"{alias}.{printer.text(part)}") if is_local else None

    def text(part: n.Node) -> str:
        return printer.text(qualified(part) or substitute(part, qualified))

    keys = next((each for each in node.body if isinstance(each, n.Keys)), None)
    count = text(keys.count) if keys else _DEFAULT_KEYS
    key_name = keys.name.id if keys and keys.name else own_name
    values = next((each for each in node.body if isinstance(each, n.Values)), None)
    common = [text(each) for each in node.body if _is_common(each)]
    uses = () if file.path == plan.path else file.uses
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
            f"{alias}.{own_name}" if alias else own_name,
            text(node.cluster),
            key_name,
            uses_keys(meaning),
            (*common, *own, *usual),
            (*common, *own, *large),
            tuple(each.file.path for each in uses if not each.node.alias),
        )


def _is_common(setting: n.Node) -> bool:
    if isinstance(setting, n.Setting):
        return setting.word in _COMMON_SETTINGS
    return not isinstance(setting, n.Rate | n.Mix | n.Keys | n.Values)


def _takes(values: n.Values, meaning: Meaning) -> bool:
    if values.described is not None:
        return not GENERATED_ROLES.isdisjoint(meaning.roles)
    return writes_values(meaning)
