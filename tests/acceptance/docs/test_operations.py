"""The manual's tables of operations and parameters are those of the vocabulary."""

from pathlib import Path

from planc_vocabulary.operation_verbs import VERBS
from planc_vocabulary.parameter_roles import ROLES

PAGE = Path(__file__).parents[3] / "docs/reference/operations.md"


def rows() -> dict[str, list[str]]:
    _, tables = PAGE.read_text("utf-8").split("\n## Operations\n")
    lines = (line for line in tables.splitlines() if line.startswith("| `"))
    cells = ([cell.strip() for cell in line.strip("|").split("|")] for line in lines)
    return {first.strip("`"): rest for first, *rest in cells}


def quoted(names: object) -> str:
    return ", ".join(f"`{name}`" for name in names)


def test_every_operation_and_parameter_role_is_documented() -> None:
    wanted = {v.name: [quoted(v.synonyms), v.meaning, ", ".join(v.roles)] for v in VERBS.values()}
    wanted |= {r.name: [r.meaning, quoted(sorted(r.names))] for r in ROLES.values()}
    assert rows() == wanted
