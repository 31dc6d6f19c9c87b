"""One entry in the results of a hunt, as the terminal, `hunt.md` and JUnit show it."""

from collections.abc import Sequence
from typing import NamedTuple

from planc.hunt.findings.standing import Standing
from planc_runtime.results.damage import Damage


class ListedEntry(NamedTuple):
    standing: Standing
    damage: Damage
    headline: str
    details: Sequence[str]
    """Its evidence, unless the hunt has printed that, and what the user has said or can do."""
    id: str = ""
    """A race that the plan marks as a known bug has none."""
    report: str = ""
    """The address of its page, relative to the working directory. An earlier finding has none."""
