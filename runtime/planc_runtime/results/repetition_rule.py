"""The rule that decides whether a scenario gets another run, and of which kind.

The engine, the dispatchers of pytest and a hunt each observe something that may have distorted a
run. They report it as a doubt, and none of them decides what it excuses. No verdict is a doubt in
itself: a run is never repeated in the hope of a better result.
"""

from __future__ import annotations

from collections.abc import Collection
from enum import Enum, auto
from typing import NamedTuple

from planc_runtime.results.summary import ScenarioVerdict
from planc_runtime.results.verdict_rule import JUDGED


class Doubt(Enum):
    """An observation because of which a run may not stand. The first that applies decides."""

    NEEDS_HOST = auto()
    """The guard stopped the run before it wrote a file that others may use."""
    SHARED_HOST = auto()
    """The guard stopped the run, because it could not keep it apart from others."""
    FAILED_START = auto()
    """The cluster did not start, although it has started in other runs."""
    STARVED = auto()
    """It lacked CPU time beside other runs."""
    TURNED_AWAY = auto()
    """The result of a stress run may rest on requests that the service shed."""
    LEFT_OPEN = auto()
    """A stress run has checks that only the declared load can decide."""
    LEFTOVERS = auto()
    """The declared run found data of the stress run."""
    DEFERRED_OUTAGE = auto()
    """The stress run did not wait for the end of an outage."""
    ONLY_REFUSALS = auto()
    """Each failure is a refusal, which the load may also cause without faults."""
    MISSED_STEP = auto()
    """The I/O step of a fault never came, but neighbouring steps did."""
    UNAWAITED_JOBS = auto()
    """`explore together` has not waited after each write, and then saw a sign of a job."""


class NextRun(Enum):
    ALONE_AND_GUARDED = auto()
    ALONE = auto()
    WITH_PAIRS = auto()
    DECLARED = auto()
    WITH_FRESH_KEYS = auto()
    WITH_PATIENCE = auto()
    WITHOUT_FAULTS = auto()
    AT_NEIGHBOURING_STEPS = auto()
    FOLLOWING_EACH_WRITE = auto()


class Finished(NamedTuple):
    verdict: ScenarioVerdict
    doubts: Collection[Doubt]
    is_certain: bool = False
    """It has a violation that no other run on the host can have caused, such as a lost write."""
    is_known_bug: bool = False
    """The plan or pytest expects it to fail."""
    is_trial: bool = False
    """It belongs to a search, which has better uses for its time than to repeat a pass."""


_REMEDIES = {
    Doubt.NEEDS_HOST: NextRun.ALONE_AND_GUARDED,
    Doubt.SHARED_HOST: NextRun.ALONE,
    Doubt.FAILED_START: NextRun.ALONE,
    Doubt.STARVED: NextRun.ALONE,
    Doubt.TURNED_AWAY: NextRun.WITH_PAIRS,
    Doubt.LEFT_OPEN: NextRun.DECLARED,
    Doubt.LEFTOVERS: NextRun.WITH_FRESH_KEYS,
    Doubt.DEFERRED_OUTAGE: NextRun.WITH_PATIENCE,
    Doubt.ONLY_REFUSALS: NextRun.WITHOUT_FAULTS,
    Doubt.MISSED_STEP: NextRun.AT_NEIGHBOURING_STEPS,
    Doubt.UNAWAITED_JOBS: NextRun.FOLLOWING_EACH_WRITE,
}


def next_run(finished: Finished) -> NextRun | None:
    """Return the run that has to follow, or None if the result stands."""
    for doubt in Doubt:
        if doubt in finished.doubts and not _stands_despite(doubt, finished):
            return _REMEDIES[doubt]
    return None


def _stands_despite(doubt: Doubt, finished: Finished) -> bool:
    verdict = finished.verdict
    match doubt:
        case Doubt.NEEDS_HOST | Doubt.SHARED_HOST:
            has_failed = verdict in (ScenarioVerdict.FAILED, ScenarioVerdict.ERROR)
            # A known bug is repeated, because later scenarios need its data in order to pass.
            return has_failed and finished.is_certain and not finished.is_known_bug
        case Doubt.STARVED:
            # Otherwise a pass is repeated too, so that a rare bug gets no second chance to hide.
            if finished.is_trial and verdict is ScenarioVerdict.PASSED:
                return True
            return finished.is_certain or verdict not in (*JUDGED, ScenarioVerdict.ERROR)
        case Doubt.TURNED_AWAY | Doubt.LEFT_OPEN | Doubt.UNAWAITED_JOBS:
            return verdict not in JUDGED
        case Doubt.LEFTOVERS:
            return verdict is ScenarioVerdict.PASSED
        case Doubt.DEFERRED_OUTAGE:
            return verdict is ScenarioVerdict.FAILED
        case Doubt.ONLY_REFUSALS:
            return verdict is not ScenarioVerdict.FAILED
        case Doubt.MISSED_STEP:
            return verdict is not ScenarioVerdict.INCONCLUSIVE
        case Doubt.FAILED_START:
            return False
