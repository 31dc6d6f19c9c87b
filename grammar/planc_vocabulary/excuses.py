"""Table of the excuses: the rules by which planc passes a line that an observation contradicts.

A healthy system needs each of them, but each can also hide a bug. A result that passes only because
of one therefore stores an `Excused`, which every report prints. `planc explain` and the manual
describe the rows. The check of the recovery has its own rows in `recovery_exemptions`.
"""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Excused:
    """The use of an excuse in one result."""

    name: str
    """The name of a row of `EXCUSES` or of `recovery_exemptions.EXEMPTIONS`."""
    count: int
    """The number of observations that it has covered."""
    text: str
    """The line that the reports print."""


@dataclass(frozen=True, slots=True, eq=False)
class ExcuseRule:
    name: str
    """Its name in `summary.json` and in `planc explain`."""
    rule: str
    """What it lets pass, and why a healthy system needs that."""
    stricter: str
    """What a plan can write to do without it."""
    noun: str
    """What it counts, in the singular."""
    line: str
    """The printed line. `{count}` stands for a number of that noun, such as "212 answers"."""

    def used(self, count: int, **details: object) -> Excused:
        """Return the record of a use. `details` fill the other fields of its line."""
        counted = f"{count:,} {self.noun}{'s' * (count != 1)}"
        return Excused(self.name, count, self.line.format(count=counted, **details))


ABSENT_KEY = ExcuseRule(
    "absent key",
    "A 404 or 410 counts as served if the request names a key, and its operation has also "
    "succeeded. A load asks for keys that nobody has written yet.",
    "`fail on 404` in the client",
    "answer",
    "{count} with 404 counted as absent keys",
)
CATCH_UP = ExcuseRule(
    "catch-up",
    "Final reads that lack acknowledged data are repeated for 10 s, or 2 s on a single node. A "
    "replica may lag, and a restarted node may still be loading its data.",
    "`expect history is linearizable`",
    "round",
    "acknowledged data was missing from {count} of final reads, for {seconds:.1f} s",
)
LATE_WAIT = ExcuseRule(
    "late wait",
    "On a busy host, `wait until` and `ready` get back the time that the nodes lost. They prepare "
    "a test, and promise nothing.",
    "`eventually`",
    "wait",
    "{subject} took {seconds:.1f} s instead of at most {bound:g} s, but {cause}",
)

EXCUSES = (ABSENT_KEY, CATCH_UP, LATE_WAIT)
