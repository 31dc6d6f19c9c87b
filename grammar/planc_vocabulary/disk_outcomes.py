"""The partial outcomes that a disk fault can name after `with`."""

import re
from collections.abc import Sequence
from enum import StrEnum
from typing import NamedTuple

from planc_vocabulary.rolled_back import FileChange, RolledBack


class DiskOutcome(StrEnum):
    TORN_WRITE = "torn write"
    NO_DATA = "no data"
    ZEROS = "zeros"
    ZEROED_TAIL = "zeroed tail"
    REORDERED_WRITES = "reordered writes"
    NO_NAMES = "no names"
    RANDOM = "random"
    SHORT_WRITE = "short write"
    ONE_FAILURE = "one failure"


OUTCOMES: dict[str, tuple[DiskOutcome, ...]] = {
    "lose_unsynced": (
        DiskOutcome.TORN_WRITE,
        DiskOutcome.NO_DATA,
        DiskOutcome.ZEROS,
        DiskOutcome.ZEROED_TAIL,
        DiskOutcome.REORDERED_WRITES,
        DiskOutcome.NO_NAMES,
        DiskOutcome.RANDOM,
    ),
    "fill_disk": (DiskOutcome.SHORT_WRITE, DiskOutcome.ONE_FAILURE),
    "fail_fsync": (DiskOutcome.ONE_FAILURE,),
}
"""The outcomes of each kind of fault, the most telling first."""


class ChosenOutcome(NamedTuple):
    outcome: DiskOutcome
    number: int | None = None
    """Selects one of the random states."""

    def __str__(self) -> str:
        return str(self.outcome) if self.number is None else f"{self.outcome} {self.number}"


def parse_outcome(kind: str, text: str) -> ChosenOutcome | None:
    """Return the outcome that a text names, or None if this kind of fault has no such outcome."""
    numbered = re.fullmatch(rf"({DiskOutcome.RANDOM}) ([0-9]{{1,20}})", text)
    name, number = (numbered[1], int(numbered[2])) if numbered else (text, None)
    return ChosenOutcome(DiskOutcome(name), number) if name in OUTCOMES[kind] else None


def list_outcomes(kind: str) -> str:
    """Return the fix for an unknown outcome."""
    return "write " + " or ".join(f'"{each}"' for each in OUTCOMES[kind])


def telling_outcomes(changes: Sequence[RolledBack]) -> list[DiskOutcome]:
    """Return the outcomes that are worth a trial where a plain power cut rolled back `changes`.

    Each leaves another state than a crash, that power cut and the others do.
    """
    has_names = any(each.change is not FileChange.WRITTEN for each in changes)
    has_data = any(each.sectors or each.grew for each in changes)
    tearable = [each for each in changes if each.sectors > 1]
    differs = {
        DiskOutcome.TORN_WRITE: bool(tearable),
        DiskOutcome.NO_DATA: has_data and (has_names or any(each.truncated for each in changes)),
        DiskOutcome.ZEROS: any(e.grew for e in changes) and any(e.sectors for e in changes),
        DiskOutcome.ZEROED_TAIL: any(each.grew for each in tearable),
        DiskOutcome.REORDERED_WRITES: bool(tearable),
        DiskOutcome.NO_NAMES: has_names and any(e.change is FileChange.WRITTEN for e in changes),
    }
    return [each for each in OUTCOMES["lose_unsynced"] if differs.get(each)]
