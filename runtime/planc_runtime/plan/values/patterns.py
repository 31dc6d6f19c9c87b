"""Matcher for the regular expressions of plans and schemas, which stops one that takes too long.

A search blocks the event loop, so no timer can end it. The `regex` package has Python's syntax and
a timeout of its own.
"""

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import lru_cache
from math import inf
from time import thread_time
from typing import Any

lazy import regex

from planc_runtime.errors import CannotRun
from planc_vocabulary.limits import PATTERN_TIME
lazy from planc_formats.json_schema.pattern_translation import invalid_pattern, translated

_LEAST_SECONDS, _SECONDS_PER_CHARACTER = 0.005, 1e-7
"""What every search gets, so that one in linear time never stops."""
_BRACE = r"(?s)(\\N\{|\\.|\{[\d,]*\})|\{"


class PatternStopped(CannotRun):
    """A search was stopped, so it is unknown whether the pattern matches."""

    has_known_cause = True

    def __init__(self, pattern: str, length: int, seconds: float) -> None:
        super().__init__(
            f"the pattern {pattern!r} was stopped after {seconds:.1f} s"
            f" on a text of {length:,} characters",
            help=PATTERN_TIME.fix,
        )
        self.pattern = pattern


@dataclass(slots=True)
class _Budget:
    remaining: Callable[[float], float] = lambda spent: inf
    spent: float = 0.0
    stopped: PatternStopped | None = None


_budget = _Budget()


@contextmanager
def limited(remaining: Callable[[float], float]) -> Iterator[None]:
    """Bound the searches of a scenario. `remaining` gets the seconds that they have taken."""
    global _budget
    outer, _budget = _budget, _Budget(remaining)
    try:
        yield
    finally:
        _budget = outer


def require_none_stopped() -> None:
    """Raise the first PatternStopped of the scenario, which a load or a mock may have caught."""
    if _budget.stopped is not None:
        raise _budget.stopped


@dataclass(frozen=True, slots=True)
class Pattern:
    """A compiled pattern. Its searches raise PatternStopped."""

    written: str
    _compiled: Any

    def find(self, text: str) -> int | None:
        """Return the position of the first match."""
        found = self._run(text, lambda seconds: self._compiled.search(text, timeout=seconds))
        return None if found is None else int(found.start())

    def captures(self, text: str) -> list[str]:
        """Return the first group, or else the whole text, of each match."""
        group = min(self._compiled.groups, 1)
        found = self._run(
            text, lambda seconds: [e[group] for e in self._compiled.finditer(text, timeout=seconds)]
        )
        return [each for each in found if each is not None]

    def _run(self, text: str, search: Callable[[float], Any]) -> Any:
        budget = _budget
        if budget.stopped is not None and budget.stopped.pattern == self.written:
            # A load, or the account of the error, would take as long again.
            raise budget.stopped.with_traceback(None)
        seconds = max(_LEAST_SECONDS, min(PATTERN_TIME.most, budget.remaining(budget.spent)))
        began = thread_time()
        try:
            return search(seconds + _SECONDS_PER_CHARACTER * len(text))
        except TimeoutError, MemoryError:
            error = PatternStopped(self.written, len(text), thread_time() - began)
            budget.stopped = budget.stopped or error
            raise error from None
        finally:
            budget.spent += thread_time() - began


@lru_cache(maxsize=512)
def python_pattern(pattern: str, *, ignore_case: bool = False, multiline: bool = False) -> Pattern:
    """Compile a pattern in the syntax of Python's `re`. Raises ValueError."""
    flags = (regex.IGNORECASE if ignore_case else 0) | (regex.MULTILINE if multiline else 0)
    try:
        # `re` defines what is valid, as it does for `planc check`.
        re.compile(pattern)
        # `regex` would take the literal text `{e}` for the start of a fuzzy match.
        exact = re.sub(_BRACE, lambda found: found[1] or r"\{", pattern)
        return Pattern(pattern, regex.compile(exact, flags | regex.VERSION0))
    except (re.error, regex.error, OverflowError, RecursionError) as error:
        raise ValueError(
            f"the pattern {pattern!r} is not a valid regular expression: {error}"
        ) from None


@lru_cache(maxsize=512)
def schema_pattern(pattern: str) -> Pattern:
    """Compile the `pattern` of a JSON Schema. Raises BadSchema."""
    try:
        return Pattern(pattern, regex.compile(translated(pattern), regex.VERSION0))
    except (regex.error, OverflowError, RecursionError) as error:
        raise invalid_pattern(pattern, error) from None
