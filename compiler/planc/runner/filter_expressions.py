"""What `--changed-since` has left out: in the reports, and where nothing is left to run."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence

from planc.runner.selection import UnaffectedScenario


def matches_any(
    left_out: Sequence[UnaffectedScenario], names: str | None, tags: str | None
) -> bool:
    """Say whether `-k` and `-m` choose one that was left out: then they are no slip of the pen."""

    def is_meant(each: UnaffectedScenario) -> bool:
        marks = {*each.plan.tags, *each.scenario.tags}
        called = (each.scenario.title, each.scenario.test, each.plan.module.name)
        words = " ".join((*called, *marks)).lower()
        return _holds(tags, marks.__contains__) and _holds(names, lambda w: w.lower() in words)

    return any(map(is_meant, left_out))


def _holds(expression: str | None, fits: Callable[[str], bool]) -> bool:
    """Evaluate what pytest has accepted for `-k` or `-m`."""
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
        return not one() if word == "not" else fits(word)

    return not words or either()
