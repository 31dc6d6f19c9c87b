"""Writer of the tables in docs/performance.md."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

PAGE = Path(__file__).parents[2] / "docs" / "performance.md"


def put(program: str, table: Sequence[str], page: Path = PAGE) -> None:
    """Replace the first table after the mention of a program.

    Raises ValueError if the page does not mention the program, or has no table after it.
    """
    lines = page.read_text("utf-8").splitlines()
    named = next((n for n, line in enumerate(lines) if program in line), len(lines))
    first = next((n for n in range(named, len(lines)) if lines[n].startswith("|")), None)
    if first is None:
        raise ValueError(f"{page} has no table behind the name of {program}")
    last = next((n for n in range(first, len(lines)) if not lines[n].startswith("|")), len(lines))
    page.write_text("\n".join([*lines[:first], *table, *lines[last:]]) + "\n", "utf-8")
