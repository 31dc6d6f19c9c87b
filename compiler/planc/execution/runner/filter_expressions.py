"""Evaluation of `-k` and `-m` expressions against scenarios that pytest did not collect."""

import re
from collections.abc import Callable, Sequence

from planc.project.project import CompiledPlan, CompiledScenario


def may_select(
    plan: CompiledPlan, scenario: CompiledScenario, names: str | None, tags: str | None
) -> bool:
    """Return whether `-k` and `-m` select a scenario, or one of its rows."""

    def matches(of_row: Sequence[str]) -> bool:
        marks = {*plan.tags, *scenario.tags, *of_row}
        titles = (scenario.title, *scenario.parts)
        words = " ".join((*titles, scenario.test, plan.module.name, *marks)).lower()
        return _evaluate(tags, marks.__contains__) and _evaluate(
            names, lambda w: w.lower() in words
        )

    return any(map(matches, scenario.row_tags or [()]))


def _evaluate(expression: str | None, matches_term: Callable[[str], bool]) -> bool:
    """Evaluate an expression. One that is malformed has some value, and pytest refuses it."""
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
