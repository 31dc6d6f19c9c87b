"""Evaluation of `-k` and `-m` expressions against scenarios that pytest did not collect."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence

from planc.execution.runner.selection import UnaffectedScenario


def matches_any(
    scenarios: Sequence[UnaffectedScenario], names: str | None, tags: str | None
) -> bool:
    """Return whether `-k` and `-m` select one of these scenarios, which rules out a typo."""

    def matches(each: UnaffectedScenario, of_row: Sequence[str]) -> bool:
        marks = {*each.plan.tags, *each.scenario.tags, *of_row}
        identifiers = (each.scenario.title, each.scenario.test, each.plan.module.name)
        words = " ".join((*identifiers, *marks)).lower()
        return _evaluate(tags, marks.__contains__) and _evaluate(
            names, lambda w: w.lower() in words
        )

    return any(matches(each, row) for each in scenarios for row in each.scenario.row_tags or [()])


def _evaluate(expression: str | None, matches_term: Callable[[str], bool]) -> bool:
    """Evaluate an expression that pytest has already accepted."""
    words = re.findall(r"[()]|[^\s()]+", expression or "")[::-1]

    def joined(word: str, part: Callable[[], bool]) -> list[bool]:
        found = [part()]
        while words and words[-1] == word:
            words.pop()
            found.append(part())
        return found

    def either() -> bool:
        return any(joined("or", lambda: all(joined("and", one))))

    def one() -> bool:
        word = words.pop() if words else ""
        if word == "(":
            found = either()
            del words[-1:]
            return found
        return not one() if word == "not" else matches_term(word)

    return not words or either()
