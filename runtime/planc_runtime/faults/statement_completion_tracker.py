"""Tracker of scheduled statements that did not run completely, which make a scenario inconclusive.

A statement gets an entry as soon as it is known to be due. The entry is either completed or given
a reason why it was not. Any entry with a reason makes the scenario inconclusive.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from planc_runtime.plan.location import SourceLocation

SLACK = 0.25
"""Seconds by which a timed statement may fall short because it began late."""


@dataclass(eq=False, slots=True)
class StatementOccurrence:
    """One occurrence of a statement."""

    location: SourceLocation | None
    text: str
    once: bool = False
    """True if another, completed occurrence of the same statement makes up for this one."""
    progress: str = ""
    """The statement's progress, as in "it reached 2 of 5 nodes"."""
    harmless: Callable[[], bool] | None = None
    """A function that returns whether ending the block now would leave nothing untested."""
    reason: str = ""
    """The reason why it was not executed, with a remedy. Empty while it can still be executed."""


class PendingStatements:
    """The entries of one scenario."""

    def __init__(self) -> None:
        self._open: dict[StatementOccurrence, None] = {}
        self._executed: set[tuple[SourceLocation | None, str]] = set()

    def add(
        self, location: SourceLocation | None, text: str, *, once: bool = False
    ) -> StatementOccurrence:
        entry = StatementOccurrence(location, text, once)
        self._open[entry] = None
        return entry

    def complete(self, entry: StatementOccurrence) -> None:
        self._open.pop(entry, None)
        self._executed.add((entry.location, entry.text))

    def discard(self, entry: StatementOccurrence) -> None:
        self._open.pop(entry, None)

    def omit(
        self, location: SourceLocation | None, text: str, reason: str, *, once: bool = False
    ) -> StatementOccurrence:
        """Record that a statement was not executed, or only in part."""
        entry = self.add(location, text, once=once)
        entry.reason = reason
        return entry

    def loop(self, location: SourceLocation | None, text: str, iterations: int) -> None:
        """Record how often a loop runs its body. An inner loop may be empty in some iterations."""
        reason = (
            f"the body of `{text}` was never executed, because the loop was empty; "
            "make the scenario produce the values, or guard the loop with `when`"
        )
        self.at_least_once(location, text, "" if iterations > 0 else reason)

    def at_least_once(self, location: SourceLocation | None, text: str, reason: str) -> None:
        """Record one occurrence of a statement that has to be executed in full at least once."""
        if reason:
            self.omit(location, text, reason, once=True)
        else:
            self._executed.add((location, text))

    def cut_off(self, entries: Iterable[StatementOccurrence], ended: str, advice: str) -> None:
        """Give a reason to the entries that are still open when their block ends."""
        for entry in [each for each in entries if each in self._open and not each.reason]:
            if entry.harmless is not None and entry.harmless():
                self.discard(entry)
            else:
                progress = f" ({entry.progress})" if entry.progress else ""
                entry.reason = f"{ended}, too soon for `{entry.text}`{progress}; {advice}"

    def not_begun(self) -> list[str]:
        """Return the texts of the statements that are due, but have not begun."""
        waiting = (each for each in self._open if not (each.progress or each.reason))
        return list(dict.fromkeys(each.text for each in waiting))

    def omitted(self) -> list[StatementOccurrence]:
        """Return the entries that were not executed, one for each statement."""
        found: dict[tuple[SourceLocation | None, str], StatementOccurrence] = {}
        for entry in self._open:
            key = (entry.location, entry.text)
            if entry.reason and not (entry.once and key in self._executed):
                found.setdefault(key, entry)
        return list(found.values())


def lasted_enough(elapsed: float, wanted: float) -> bool:
    """Return whether a statement that began late ran for practically all of its duration."""
    return wanted - elapsed <= min(SLACK, wanted / 10) + 1e-9
