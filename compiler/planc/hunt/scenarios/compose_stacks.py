"""Adapters that carry a plan's Compose stacks over to the trials of `planc hunt`."""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from planc.analysis.loading.project_loader import SourceTree
from planc.analysis.loading.used_stack import UsedStack
from planc.hunt.scenarios.base_scenario import LibraryUse
from planc.hunt.scenarios.fault_model import FaultModel
from planc.syntax.printer import literal
from planc_formats.compose.service_links import service_links
from planc_formats.compose.stack import Stack, plan_name


def stack_use(used: UsedStack) -> LibraryUse:
    """Return a `use` of the same stack, with paths that are valid in any folder."""
    node = used.node
    clauses = {
        "with": [literal(path) for path in used.files[1:]],
        "profiles": [each.id for each in node.profiles],
        "without": [each.id for each in node.without],
    }
    options = "".join(f" {word} {', '.join(items)}" for word, items in clauses.items() if items)
    alias = node.alias.id if node.alias else None
    return LibraryUse(used.files[0], alias, frozenset(), options, is_required=True)


def with_compose_links(models: Iterable[FaultModel], file: SourceTree) -> Iterator[FaultModel]:
    """Add the dependencies that a service names only in its settings."""
    links = {
        plan_name(name): tuple(map(plan_name, others))
        for each in file.reach()
        for used in each.stacks
        if isinstance(used.stack, Stack)
        for name, others in service_links(used.stack).items()
    }
    for model in models:
        found = dict.fromkeys((*model.dependencies, *links.get(model.cluster, ())))
        yield replace(model, dependencies=tuple(found))
