"""Data types for the verdict on one expectation (passed, failed or inconclusive) and for fault
intervals.

Inconclusive is never a pass.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from itertools import islice
from typing import Any

from planc_runtime.history.witness import Witness
from planc_runtime.interfaces.exchange import EXAMPLES, Exchange
from planc_vocabulary.result_kinds import Excused, ResultKind


class Result(StrEnum):
    PASSED = "passed"
    FAILED = "failed"
    INCONCLUSIVE = "inconclusive"
    XFAILED = "xfailed"
    """A stored failure of a check that is marked as a known bug. No checker returns it."""


class Concern(StrEnum):
    """The class of property that an expectation states (Alpern and Schneider, 1985)."""

    SAFETY = "safety"
    """Something bad never happens, such as a stale read, a lost write or two leaders."""
    LIVENESS = "liveness"
    """Something good eventually happens, such as a new leader or equal replicas."""
    SERVICE = "service"
    """A service level, such as latency, availability, recovery time or memory use."""
    STEP = "step"
    """A statement that could not be executed, such as a failed call or a request without a
    response.
    """


@dataclass(frozen=True, slots=True)
class Verdict:
    result: Result
    measured: str
    """The observation with its unit, such as 'p99 latency was 143 ms over 2,913 operations'."""
    wanted: str = ""
    """The plan's requirement, such as '< 100ms'."""
    evidence: Sequence[str] = ()
    """The lines of the minimal evidence. It is empty for a pass."""
    data: dict[str, Any] = field(default_factory=dict)
    """Machine-readable details, such as numbers and operation indices."""
    kind: ResultKind = ResultKind.CHECK
    symptom: str = ""
    """How a check failed, such as "lost" or "G1c". It does not vary between runs of one bug."""
    examples: Sequence[Exchange] = ()
    further: Sequence[str] = ()
    """The lines of the evidence that are only further examples. The report alone shows them."""
    remarks: Sequence[str] = ()
    """What a pass does not cover. The scenario prints them."""
    witness: Witness | None = None
    excuses: Sequence[Excused] = ()
    """The excuses without which it would not have passed."""

    def excused_by(self, *excuses: Excused) -> Verdict:
        """Add to a pass the excuses that have covered something."""
        used = [each for each in excuses if each.count]
        is_excused = used and self.result is Result.PASSED
        return replace(self, excuses=[*self.excuses, *used]) if is_excused else self

    def leading_with(self, examples: Iterable[Sequence[str]]) -> Verdict:
        """Mark all evidence as further, except for the lines of the first of these examples."""
        shown = {line for lines in islice(examples, EXAMPLES) for line in lines}
        return replace(self, further=[line for line in self.evidence if line not in shown])


@dataclass(frozen=True, slots=True)
class FaultWindow:
    """The interval in which a fault was active, in seconds on the controller's clock."""

    name: str
    start: float
    end: float | None
    """None until the fault is healed."""
    targets: tuple[str, ...] = ()
    line: str = ""
    clusters: tuple[str, ...] = ()
    """The clusters of its targets. It is empty if they are not known."""
    restarts: bool = False
    """Whether it replaces a process of its targets by a new one."""
    may_stop_shard: bool = True
    """False if it hits requests at random, or hits only mocks."""
