"""Reader for a project's catalogue of test requirements, and mapping of each requirement to the
scenarios that cover it.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

lazy import yaml

from planc.errors import UsageError
from planc_host.text_files import SAVE_AS_UTF8, NotText, decode_text
lazy from planc.config import coverage_catalogue_reader
lazy from planc.project.project import CompiledPlan, Project


@dataclass(frozen=True)
class CoveringScenario:
    plan: str
    line: int
    scenario: str
    catches: tuple[str, ...]
    system: str = ""
    known_bug: str = ""


@dataclass(frozen=True)
class CatalogueRow:
    id: str
    says: str
    """The row's description in the catalogue, if it has one."""
    covered_by: tuple[CoveringScenario, ...]


def rows_with_scenarios(
    plans: Iterable[CompiledPlan], rows: Mapping[str, str] | None
) -> list[CatalogueRow]:
    """Return the rows of the catalogue, or without one the rows that scenarios name."""
    entries: dict[str, list[CoveringScenario]] = {row: [] for row in rows or ()}
    for plan in plans:
        for each in plan.scenarios:
            for row in each.covers:
                if rows is None or row in entries:
                    covering = CoveringScenario(
                        plan.source,
                        each.line,
                        each.title,
                        each.catches,
                        each.system,
                        each.known_bug,
                    )
                    entries.setdefault(row, []).append(covering)
    descriptions = rows or {}
    return [CatalogueRow(row, descriptions.get(row, ""), tuple(by)) for row, by in entries.items()]


def markdown(rows: Iterable[CatalogueRow]) -> Iterator[str]:
    """Yield a Markdown table with one line for each row and system."""
    yield "| row | what | plans | system | planted bugs that they catch |"
    yield "| --- | --- | --- | --- | --- |"
    for row in rows:
        description = row.says
        for system in dict.fromkeys(by.system for by in row.covered_by) or [""]:
            system_scenarios = [by for by in row.covered_by if by.system == system]
            plans = dict.fromkeys(
                f"`{by.plan}`" + " (known bug)" * bool(by.known_bug) for by in system_scenarios
            )
            bugs = dict.fromkeys(f"`{bug}`" for by in system_scenarios for bug in by.catches)
            cells = (f"`{row.id}`", description, ", ".join(plans), system, ", ".join(bugs))
            yield f"| {' | '.join(cell.replace('|', chr(92) + '|') for cell in cells)} |"
            description = ""


def read_catalogue(project: Project) -> dict[str, str] | None:
    """Return the description of each catalogue row, or None if planc.yaml names no catalogue."""
    name = project.config.catalogue
    if name is None:
        return None
    try:
        text = decode_text((project.root / name).read_bytes())
    except NotText as error:
        raise UsageError(f"{name}:{error.line}: the file {error}", SAVE_AS_UTF8) from None
    except OSError as error:
        raise UsageError(
            f"planc.yaml: `catalogue`: {name} cannot be read: {error.strerror}",
            "name a file below the project's root that lists the rows",
        ) from error
    return parse_catalogue(text, name)


def parse_catalogue(text: str, name: str) -> dict[str, str]:
    """Parse the text of a catalogue. Raises UsageError if it is invalid or has no rows."""
    try:
        entries = coverage_catalogue_reader.rows_in(text)
    except yaml.YAMLError as error:
        raise UsageError(f"{name} is not YAML: {getattr(error, 'problem', error)}") from error
    if not entries:
        raise UsageError(
            f"{name} lists no row", "write a list of ids, or ids with a sentence each below `rows:`"
        )
    return entries
