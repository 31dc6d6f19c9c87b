"""Clusters as plans set them up: a load meets other mistakes on small ones, or with short logs."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from planc import model as m

if TYPE_CHECKING:
    from planc.hunt.base_scenario import Start

_FEWEST = 3
"""Nodes of a cluster that shows most of what goes wrong between nodes."""


@dataclass(frozen=True)
class Form:
    """A cluster of some plan, without its name."""

    services: frozenset[str]
    called: frozenset[str]
    """The services, as the plan names them."""
    nodes: tuple[str, ...]
    text: str


def forms_of(plans: Iterable[m.Plan], source: Callable[[str], str]) -> list[Form]:
    """Return the clusters that can stand for another one of the same services, each once."""
    found: dict[tuple[frozenset[str], str], Form] = {}
    for plan in plans:
        for each in plan.declarations:
            if isinstance(each, m.Cluster) and each.span.path == plan.path and _tunes(each):
                text = source(plan.path)[each.span.start : each.span.end].partition("{")[2]
                called = frozenset(re.findall(r"^\s*nodes\s+\d+\s+of\s+(\S+)", text, re.MULTILINE))
                services = frozenset(each.node_services)
                form = Form(services, called, each.node_names, "{" + text)
                found.setdefault((services, " ".join(text.split())), form)
    return list(found.values())


def _tunes(cluster: m.Cluster) -> bool:
    """Say whether a cluster only has another size and other amounts.

    A setting that is a word, or yes or no, may make another system of it, with other guarantees.
    """
    return (
        cluster.counted
        and not any(each.spare or each.zone or each.label for each in cluster.members)
        and all(
            isinstance(value, m.Constant) and type(value.value) in (int, float)
            for _, value in cluster.settings
        )
    )


def elsewhere(start: Start, forms: Iterable[Form]) -> Iterator[Start]:
    """Yield a start with each other cluster that its load can run on."""
    if len(start.arenas) != 1:
        return
    [arena] = start.arenas
    head = f"cluster {arena.name} "
    own = [at for at, each in enumerate(start.declarations) if each.startswith(head)]
    steps = (each if isinstance(each, str) else " ".join((each.names, each.rate, *each.checks))
             for each in start.steps)  # fmt: skip
    words = set(re.findall(r"\w+", " ".join((*steps, *start.declarations[: own[0] if own else 0]))))
    words.update(re.findall(r"\w+", " ".join(each.words for each in start.own if each.is_step)))
    if len(own) != 1 or words & {*arena.nodes, "spares", "zone"}:
        return
    text = start.declarations[own[0]]
    for form in forms:
        if (
            form.services == start.services
            and all(f"of {each}" in text for each in form.called)
            and len(form.nodes) >= min(_FEWEST, len(arena.nodes))
            and text.split() != (head + form.text).split()
        ):
            declarations = list(start.declarations)
            declarations[own[0]] = head + form.text
            yield replace(
                start,
                # Set up for another cluster, it waits as long as that one needs.
                steps=tuple(re.sub(r"within \w+$", "within 60s", each) if isinstance(each, str)
                            and each.startswith("wait until") else each for each in start.steps),
                declarations=tuple(declarations),
                own=tuple(each for each in start.own if each.is_step),
                arenas=(replace(arena, nodes=form.nodes),),
            )  # fmt: skip
