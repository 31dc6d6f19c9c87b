"""The rows of a project's catalogue, and which scenarios cover each of them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING

from planc.errors import UsageError

if TYPE_CHECKING:
    from planc.project.project import CompiledPlan, Project


@dataclass(frozen=True)
class CoveringScenario:
    """A scenario that covers a row."""

    plan: str
    line: int
    scenario: str
    catches: tuple[str, ...]
    system: str = ""


@dataclass(frozen=True)
class CatalogueRow:
    id: str
    says: str
    """What the catalogue says of it; empty where it says nothing."""
    covered_by: tuple[CoveringScenario, ...]


def rows_with_scenarios(
    plans: Iterable[CompiledPlan], rows: Mapping[str, str] | None
) -> list[CatalogueRow]:
    """Return the rows of the catalogue, or without one those that scenarios name."""
    found: dict[str, list[CoveringScenario]] = {row: [] for row in rows or ()}
    for plan in plans:
        for each in plan.scenarios:
            for row in each.covers:
                if rows is None or row in found:
                    covering = CoveringScenario(
                        plan.source, each.line, each.title, each.catches, each.system
                    )
                    found.setdefault(row, []).append(covering)
    said = rows or {}
    return [CatalogueRow(row, said.get(row, ""), tuple(by)) for row, by in found.items()]


def markdown(rows: Iterable[CatalogueRow]) -> Iterator[str]:
    """Yield a table for people: a line for each row and system, with plans and what they catch."""
    yield "| row | what | plans | system | planted bugs that they catch |"
    yield "| --- | --- | --- | --- | --- |"
    for row in rows:
        says = row.says
        for system in dict.fromkeys(by.system for by in row.covered_by) or [""]:
            on_it = [by for by in row.covered_by if by.system == system]
            plans = dict.fromkeys(f"`{by.plan}`" for by in on_it)
            bugs = dict.fromkeys(f"`{bug}`" for by in on_it for bug in by.catches)
            cells = (f"`{row.id}`", says, ", ".join(plans), system, ", ".join(bugs))
            yield f"| {' | '.join(cell.replace('|', chr(92) + '|') for cell in cells)} |"
            says = ""


def read_catalogue(project: Project) -> dict[str, str] | None:
    """Return the rows of the project's catalogue, each with what is said of it.

    None where planc.yaml names none.
    """
    name = project.config.catalogue
    if name is None:
        return None
    try:
        text = (project.root / name).read_text(encoding="utf-8")
    except (OSError, UnicodeDecodeError) as error:
        reason = getattr(error, "strerror", None) or "it is no text"
        raise UsageError(
            f"planc.yaml: `catalogue`: {name} cannot be read: {reason}",
            "name a file below the project's root that lists the rows",
        ) from error
    return parse_catalogue(text, name)


def parse_catalogue(text: str, name: str) -> dict[str, str]:
    """Return the rows of a catalogue that was read; raises UsageError where there is none."""
    import yaml

    from planc.config import catalogue

    try:
        found = catalogue.rows_in(text)
    except yaml.YAMLError as error:
        raise UsageError(f"{name} is not YAML: {getattr(error, 'problem', error)}") from error
    if not found:
        raise UsageError(
            f"{name} lists no row", "write a list of ids, or ids with a sentence each below `rows:`"
        )
    return found
