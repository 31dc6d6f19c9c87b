"""The names that a line can refer to, which tell its targets from its other words."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import TypeVar

from planc import model as m
from planc.analysis.symbol_tables import FileSymbols
from planc.syntax.foreign_syntax_rewrites import Line

D = TypeVar("D", bound=m.Declaration)

_DECLARATION = re.compile(r"^(?:scenario|fault)\b", re.MULTILINE)
_VARIABLE = re.compile(r"\b(?:let|for) +(\w+) +(?:=|in\b)")
_PARAMETERS = re.compile(r"fault +\w+\(([^)]*)\)")
_OWN_CLUSTER = re.compile(r"\bcluster +(\w+) *\{")


@dataclass(frozen=True, slots=True)
class PlanNames:
    clusters: tuple[str, ...] = ()
    """The clusters that the line's scenario uses, or all of them if it uses none yet."""
    groups: frozenset[str] = frozenset()
    """All clusters and mocks."""
    nodes: tuple[str, ...] = ()
    workloads: frozenset[str] = frozenset()
    operations: frozenset[str] = frozenset()
    variables: frozenset[str] = frozenset()


def _models(symbols: FileSymbols, names: list[str], kind: str, model: type[D]) -> dict[str, D]:
    found = {name: symbols.find(name, kind) for name in names}
    return {name: e.model for name, e in found.items() if e and isinstance(e.model, model)}


def names_at(line: Line, symbols: FileSymbols) -> PlanNames:
    """Collect the names. Local ones come from the text, since the tree lacks the invalid lines."""
    text = line.source.text
    starts = [each.start() for each in _DECLARATION.finditer(text)]
    start = max((each for each in starts if each <= line.start), default=0)
    block = text[start : min((each for each in starts if each > line.start), default=len(text))]
    mentioned = set(re.findall(r"[\w.]+", block))
    implied = (each.name for each in symbols.clusters if each.is_implied)
    clusters = _models(symbols, [*symbols.of_kind("cluster"), *implied], "cluster", m.Cluster)
    runnable = symbols.of_kind("workload") or symbols.of_kind("client")
    workloads = _models(symbols, runnable, "workload", m.Workload)
    clients = _models(symbols, symbols.of_kind("client"), "client", m.Client)
    loaded = {each.cluster.key for name, each in workloads.items() if name in mentioned}
    own = _OWN_CLUSTER.findall(block)
    used = [name for name, each in clusters.items() if name in mentioned or each.key in loaded]
    chosen = tuple(dict.fromkeys([*own, *used])) or tuple(clusters)
    ordered = sorted(clusters, key=lambda name: name not in chosen)
    parameters = re.findall(r"\w+", " ".join(_PARAMETERS.findall(block)))
    return PlanNames(
        chosen,
        frozenset({*clusters, *own, *symbols.of_kind("mock")}),
        tuple(node for name in ordered for node in clusters[name].node_names),
        frozenset(runnable),
        frozenset(operation.name for each in clients.values() for operation in each.operations),
        frozenset({*_VARIABLE.findall(block), *parameters, *symbols.of_kind("let")}),
    )
