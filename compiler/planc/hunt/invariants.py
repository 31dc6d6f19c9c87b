"""What plans promise of a service at all times, whatever happens: each hunt holds it to all of it.

`always` and `never` of scenarios with faults, as far as they speak of nothing but the cluster. So a
load that was written to see whether writes get lost also shows whether two nodes lead in one term.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping

from planc import model as m
from planc.source.span import Span

CLUSTER = "\0"
"""Stands where a promise names the cluster."""
Promises = Mapping[frozenset[str], tuple[str, ...]]
"""By the keys of a cluster's services."""


def promised(plans: Iterable[m.Plan], source: Callable[[str], str]) -> Promises:
    found: dict[frozenset[str], dict[str, None]] = defaultdict(dict)
    for plan in plans:
        text = source(plan.path)
        for scenario in plan.scenarios:
            if is_troubled(plan, scenario):
                clusters = {each.key: each for each in clusters_of(plan, scenario)}
                for key, words in _held(scenario, text):
                    if key in clusters:
                        found[frozenset(clusters[key].node_services)][words] = None
    return {services: tuple(words) for services, words in found.items()}


def is_troubled(plan: m.Plan, scenario: m.Scenario) -> bool:
    return any(isinstance(each, m.FaultInjection) for each in m.walk_scenario(plan, scenario))


def clusters_of(plan: m.Plan, scenario: m.Scenario) -> list[m.Cluster]:
    shared = [plan.declaration(key) for key in scenario.clusters]
    return [*(each for each in shared if isinstance(each, m.Cluster)), *scenario.own_clusters]


def _held(scenario: m.Scenario, text: str) -> Iterator[tuple[str, str]]:
    """Yield what must hold at all times of one cluster alone, with the cluster's key."""
    for each in m.walk(scenario):
        if isinstance(each, m.Always | m.Never):
            parts = list(m.walk(each.condition))
            named = [part for part in parts if isinstance(part, m.Reference)]
            keys = {part.key for part in named if part.means == "cluster"}
            others = [part for part in named if part.means not in ("cluster", "word")]
            if (
                len(keys) == 1
                and not others
                and not any(isinstance(part, m.NodeReference | m.Measure) for part in parts)
            ):
                yield keys.pop(), _without_names(each.span, named, text)


def _without_names(span: Span, named: Iterable[m.Reference], text: str) -> str:
    """Return the words of a promise, spaced in one way, with no name of a cluster in it."""
    words, at = [], span.start
    for each in sorted(named, key=lambda part: part.span.start):
        if each.means == "cluster":
            words += [text[at : each.span.start], CLUSTER]
            at = each.span.end
    return " ".join("".join([*words, text[at : span.end]]).split())
