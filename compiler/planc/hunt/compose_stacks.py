"""Adapters that carry a plan's Compose stacks over to the trials of `planc hunt`."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from planc.analysis.project_loader import SourceTree
from planc.analysis.stack_loader import UsedStack
from planc.hunt.base_scenario import LibraryUse
from planc.hunt.fault_model import FaultModel
from planc_vocabulary.compose.service_links import service_links
from planc_vocabulary.compose.stack import plan_name


def stack_use(used: UsedStack) -> LibraryUse:
    """Return a `use` of the same stack, with paths that are valid in any folder."""
    node = used.node
    clauses = {
        "with": [f'"{path}"' for path in used.files[1:]],
        "profiles": [each.id for each in node.profiles],
        "without": [each.id for each in node.without],
    }
    options = "".join(f" {word} {', '.join(items)}" for word, items in clauses.items() if items)
    alias = node.alias.id if node.alias else None
    return LibraryUse(used.files[0], alias, frozenset(), options, is_required=True)


def with_compose_links(models: Iterable[FaultModel], file: SourceTree) -> Iterator[FaultModel]:
    """Add the dependencies that a service names only in its settings, and qualify all names."""
    links = {
        plan_name(name): tuple(map(plan_name, others))
        for each in file.reach()
        for used in each.stacks
        if used.stack is not None
        for name, others in service_links(used.stack).items()
    }
    qualified = dict(_qualified_names(file))
    for model in models:
        found = dict.fromkeys((*model.dependencies, *links.get(model.cluster, ())))
        model = replace(model, dependencies=tuple(qualified.get(each, each) for each in found))
        if group := qualified.get(model.cluster):
            nodes = tuple(f"{group}.{node.rpartition('.')[2]}" for node in model.nodes)
            model = replace(model, cluster=group, nodes=nodes)
        yield model


def _qualified_names(file: SourceTree) -> Iterator[tuple[str, str]]:
    """Yield the groups that a plan can name only through an alias, as in `shop.api`."""
    aliased = [(used.node.alias, used) for used in file.stacks]
    for use in file.uses:
        aliased += [(use.node.alias, used) for each in use.file.reach() for used in each.stacks]
    for alias, used in aliased:
        if alias and used.stack:
            yield from ((e, f"{alias.id}.{e}") for e in map(plan_name, used.stack.services))
