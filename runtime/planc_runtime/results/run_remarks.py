"""The remarks of all scenarios of a run, each stated once with the places where it applies."""

import re
from collections.abc import Callable, Iterable, Sequence

from planc_runtime.results.progress_messages import ScenarioResult
from planc_vocabulary.phrases import first_few

_MAX_PLACES = 4
_FIGURE = re.compile(r"(?<!\S)\d[\d,.]*")


def notable_remarks(outcome: ScenarioResult) -> list[str]:
    return [each for each in outcome.remarks if each not in outcome.routine_remarks]


def once_each(
    outcomes: Sequence[ScenarioResult],
    texts_of: Callable[[ScenarioResult], Iterable[str]],
    *,
    is_whole: bool = False,
) -> list[str]:
    """Return the first line of each text with its scenarios.

    A repetition adds no text that differs from that of an earlier one only in its figures.
    """
    sources: dict[str, list[ScenarioResult]] = {}
    first_runs: dict[tuple[str, str, str], ScenarioResult] = {}
    for outcome in outcomes:
        for text in (each.partition("\n")[0] for each in texts_of(outcome)):
            subject = outcome.plan, outcome.case, _FIGURE.sub("", text)
            if first_runs.setdefault(subject, outcome) is outcome:
                sources.setdefault(text, []).append(outcome)
    total = _count(outcomes)
    return [text + _places(found, total, is_whole=is_whole) for text, found in sources.items()]


def _count(outcomes: Sequence[ScenarioResult]) -> int:
    return len({(each.plan, each.case) for each in outcomes})


def _places(found: Sequence[ScenarioResult], total: int, *, is_whole: bool) -> str:
    if _count(found) == total:
        return " (in every scenario)" if total > 1 else ""
    lines = list(dict.fromkeys(each.line for each in found))
    if is_whole or len(lines) <= _MAX_PLACES + 1:
        return f" (in {', '.join(lines)})"
    return f" (in {first_few(lines, _MAX_PLACES)}, which `-v` lists)"
