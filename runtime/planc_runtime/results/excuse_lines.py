"""The lines that say which excuses a scenario's passes rest on."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from planc_vocabulary.result_kinds import Excused

if TYPE_CHECKING:
    from planc_runtime.results.summary import ScenarioSummary


def excuse_lines(summary: ScenarioSummary) -> Iterator[str]:
    """Yield one line for each excuse of a check, however many rounds have used it."""
    uses: dict[tuple[str, str], list[Excused]] = {}
    for result in summary.expectations:
        for each in result.excuses:
            uses.setdefault((result.line, each.name), []).append(each)
    for (line, _), (first, *others) in uses.items():
        more = f" (and likewise in {len(others):,} more of its results)" if others else ""
        yield f"{line} passed with an excuse: {first.text}{more}"
    yield from (each.text for each in summary.excuses)
