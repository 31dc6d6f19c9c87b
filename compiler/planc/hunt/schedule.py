"""Faults with their times.

All times are whole milliseconds and stand in the plan as they are, so that a schedule can be read,
changed and run again.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from planc.hunt.fault_model import Arena

CALLS = ("call ", "http ", "exec ", "python ")


@dataclass(frozen=True)
class Strike:
    """A fault with its times, in milliseconds from the beginning of the load."""

    at: int
    lasts: int
    words: str
    """The fault as the plan says it, without its times."""
    targets: frozenset[str] = frozenset()
    """What two faults must not have at the same time."""
    down: int = 0
    """How many nodes lose what they have in memory."""
    chained: bool = False
    """Whether it keeps its distance from the chained one before it, which may have had to wait for
    its target: `at` is then the earliest that it can come."""
    waits: int = 0
    """How long it may well wait for its target."""
    own: bool = False
    """Whether it is a statement of the scenario itself."""

    @property
    def end(self) -> int:
        return self.at + self.lasts

    @property
    def text(self) -> str:
        return self.words + (f" for {duration(self.lasts)}" if self.lasts else "")

    @property
    def is_step(self) -> bool:
        """Say whether it is no fault, but what an operator does."""
        return self.own and self.words.startswith((*CALLS, "start "))

    @property
    def is_background(self) -> bool:
        """Say whether it is there from the beginning to the end of the load."""
        return not self.at and not self.lasts


def duration(milliseconds: int) -> str:
    if milliseconds % 1000:
        return f"{milliseconds}ms"
    return f"{milliseconds // 1000}s"


def in_whole_seconds(milliseconds: int) -> int:
    """Round milliseconds up to those of whole seconds."""
    return -(-milliseconds // 1000) * 1000


def in_order(strikes: Iterable[Strike]) -> tuple[Strike, ...]:
    return tuple(sorted(strikes, key=lambda each: each.at))


def end_of(strikes: Iterable[Strike]) -> int:
    """Return when all of them are likely to be over."""
    last = waited = 0
    for each in strikes:
        waited += each.waits
        last = max(last, each.end + (waited if each.chained else 0))
    return last


def fits(strike: Strike, others: Iterable[Strike], arena: Arena) -> bool:
    beside = [each for each in others if each.at <= strike.end and strike.at <= each.end]
    if any(each.targets & strike.targets for each in beside):
        return False
    return not strike.down or strike.down + sum(each.down for each in beside) <= arena.bearable
