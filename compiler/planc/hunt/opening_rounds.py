"""Reader of the result of each episode in a run that has several."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum
from pathlib import PurePosixPath

from planc.hunt.fault_model import DOWN_KINDS
from planc.hunt.trial import PlanFile, Trial
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc_runtime.results.events import Event, RoundEvent
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary
from planc_vocabulary.result_kinds import ResultKind

_OF_SHORT_LOADS = (ResultKind.CHECK, ResultKind.FLOWS_STOPPED)


class Outcome(Enum):
    """In the order in which they stand for several episodes."""

    FAILED = "FAILED"
    INCONCLUSIVE = "inconclusive"
    NOT_TRIED = "not tried"
    INDETERMINATE = "indeterminate"
    PASSED = "passed"
    NO_EFFECT = "no effect"
    ACCEPTED = "accepted"
    UNSUPPORTED = "unsupported"
    NO_TARGET = "-"


@dataclass(frozen=True)
class Round:
    outcome: Outcome
    recovery: float = 0.0
    end: float = 0.0
    """Seconds since the scenario began."""


def is_in_rounds(trial: Trial) -> bool:
    """Return whether a trial's plan has the tag `in-rounds`, and a `heal` after each round."""
    return trial.episode is not None or bool(trial.earlier)


def round_ends(plan: PlanFile) -> list[int]:
    """Return the last line of each round."""
    scenario = parse(from_text(plan.text, plan.path))[0].declarations[-1]
    assert isinstance(scenario, n.Scenario)
    return [each.span.line for each in scenario.body if isinstance(each, n.Heal)]


def undecided_in_rounds(summary: ScenarioSummary) -> dict[int, ExpectationSummary]:
    """Return the results that did not pass, by their position.

    Each round checks the whole history, so a pass makes up for an earlier history that was too
    short. The `expect` of a flow is judged after each load, which may end before the recovery.
    """
    passed, undecided = set[str](), {}
    passes_next: set[str] = set()
    for position, each in reversed(list(enumerate(summary.expectations))):
        is_early = each.kind in _OF_SHORT_LOADS and each.line in passes_next
        is_thin = each.kind is ResultKind.VACUOUS and each.text in passed
        if each.result == "passed":
            passed.add(each.text)
            passes_next.add(each.line)
        elif each.result == "failed" or not (is_early or is_thin):
            undecided[position] = each
        elif each.kind is ResultKind.FLOWS_STOPPED:
            # Flows that stop in two loads in a row show lasting damage.
            passes_next.discard(each.line)
    return dict(sorted(undecided.items()))


def read_rounds(
    plan: PlanFile, summary: ScenarioSummary, events: Iterable[Event]
) -> tuple[Round, ...]:
    """Return the rounds that have run to their end."""
    if not (finished := [each for each in events if isinstance(each, RoundEvent)]):
        return ()
    ends, own = round_ends(plan), PurePosixPath(plan.path).name

    def rounds_of(locations: Iterable[str]) -> set[int]:
        places = (PurePosixPath(each).name.partition(":") for each in locations)
        return {bisect_left(ends, int(line)) for file, _, line in places if file == own}

    faults = summary.faults
    candidates = {
        Outcome.INCONCLUSIVE: {
            bisect_right(finished, position, key=lambda each: each.checks)
            for position, each in undecided_in_rounds(summary).items()
            if each.result != "failed"
        },
        Outcome.INDETERMINATE: rounds_of(e.line for e in faults if e.hold == "indeterminate"),
        Outcome.PASSED: rounds_of(
            e.line for e in faults if e.hold == "installed" and (e.met != 0 or e.kind in DOWN_KINDS)
        ),
        Outcome.NO_EFFECT: rounds_of(each.line for each in faults),
    }
    # A run that was killed has not stored its faults.
    rest = Outcome.NO_TARGET if summary.duration else Outcome.NOT_TRIED
    return tuple(
        Round(
            next((key for key, some in candidates.items() if index in some), rest), e.recovery, e.t
        )
        for index, e in enumerate(finished)
    )
