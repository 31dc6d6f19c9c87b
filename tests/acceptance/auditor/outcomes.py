"""What a rule receives, and what it can answer."""

import operator
import re
from collections.abc import Collection
from dataclasses import dataclass
from itertools import dropwhile
from math import inf
from typing import TYPE_CHECKING

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from .record import Record

COMPARISONS = {
    "<=": operator.le,
    ">=": operator.ge,
    "==": operator.eq,
    "!=": operator.ne,
    "<": operator.lt,
    ">": operator.gt,
}
COMPARISON = "|".join(COMPARISONS)
ROUNDING = 1e-5
"""Seconds. The times of events are rounded, and those of operations are not."""


def printed_excuses(*holders):
    """Return the names of the excuses of some results or summaries. Release 0.10 stored none."""
    return {
        each["name"] for holder in holders for each in holder.get("excuses", ()) if each["text"]
    }


class CannotAudit(Exception):
    """The record does not say whether a line holds, or no rule understands the line."""


@dataclass(frozen=True)
class Contradiction:
    """An observation that a line forbids."""

    text: str
    excuses: Collection[str] = ()
    """The names of the excuses of which any covers it, if it is printed."""


@dataclass(frozen=True)
class Pass:
    """A result of a line that has passed."""

    record: Record
    result: dict
    event: dict | None

    @property
    def text(self):
        return re.sub(r"^at \S+ (?=eventually )", "", " ".join(self.result["text"].split()))

    @property
    def excuses(self):
        return printed_excuses(self.result)

    @property
    def at(self):
        return self.event["t"]

    @property
    def next_step(self):
        """The time at which the plan next does something. Until then, only planc sends requests."""
        later = dropwhile(lambda each: each is not self.event, self.record.events)
        acts = (each for each in later if each["kind"] == "step" or each.get("phase") == "start")
        return next((each["t"] for each in acts), inf)
