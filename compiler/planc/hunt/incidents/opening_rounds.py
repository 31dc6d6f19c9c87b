"""Reader of the result of each episode, or random schedule, in a run that has several."""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from enum import Enum
from pathlib import PurePosixPath

from planc.hunt.trials.trial import PlanFile, Trial
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc_runtime.results.events import DecidedEvent, Event, RoundEvent
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.progress_messages import RoundPassed
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary
from planc_vocabulary.faults import DOWN_KINDS
from planc_vocabulary.result_kinds import ROUND, ResultKind

_MAY_PRECEDE_RECOVERY = (ResultKind.CHECK, ResultKind.FLOWS_STOPPED)
_ADDED_AT_END = (ResultKind.UNEXPECTED_EXIT, ResultKind.CRASH_LOOP)


class EpisodeOutcome(Enum):
    """If several episodes are shown as one, the outcome that is listed first is shown."""

    FAILED = "FAILED"
    INCONCLUSIVE = "inconclusive"
    NOT_TRIED = "not tried"
    INDETERMINATE = "indeterminate"
    PASSED = "passed"
    NO_EFFECT = "no effect"
    ACCEPTED = "accepted"
    UNSUPPORTED = "unsupported"
    NO_TARGET = "-"


PASSES = (
    EpisodeOutcome.PASSED,
    EpisodeOutcome.NO_EFFECT,
    EpisodeOutcome.INDETERMINATE,
    EpisodeOutcome.NO_TARGET,
)
"""The outcomes of a round whose checks have all held."""


@dataclass(frozen=True)
class Round:
    outcome: EpisodeOutcome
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
        is_early = each.kind in _MAY_PRECEDE_RECOVERY and each.line in passes_next
        has_later_pass = each.kind is ResultKind.VACUOUS and each.text in passed
        if each.result == "passed":
            passed.add(each.text)
            passes_next.add(each.line)
        elif each.result == "failed" or not (is_early or has_later_pass):
            undecided[position] = each
        elif each.kind is ResultKind.FLOWS_STOPPED:
            # Flows that stop in two loads in a row show lasting damage.
            passes_next.discard(each.line)
    return dict(sorted(undecided.items()))


def read_rounds(
    plan: PlanFile, summary: ScenarioSummary, events: Sequence[Event], *, has_failed: bool
) -> tuple[Round, ...]:
    """Return a result for each round that began. Only one whose checks are all decided passes."""
    finished = [each for each in events if isinstance(each, RoundEvent)]
    if not (finished or summary.faults or has_failed):
        return ()
    ends, own = round_ends(plan), PurePosixPath(plan.path).name
    began = min(len(finished) + 1, len(ends))
    decided = max((e.rounds for e in events if isinstance(e, DecidedEvent)), default=0)

    def rounds_of(faults: Iterable[FaultSummary]) -> set[int]:
        places = (PurePosixPath(each.line).name.partition(":") for each in faults)
        return {bisect_left(ends, int(line)) for file, _, line in places if file == own}

    faults = summary.faults
    applied = rounds_of(each for each in faults if each.hold != "skipped")
    candidates = {
        EpisodeOutcome.FAILED: {_culprit(summary, applied, began - 1)} if has_failed else set(),
        EpisodeOutcome.INCONCLUSIVE: _inconclusive(summary, finished),
        EpisodeOutcome.NOT_TRIED: {
            *range(len(finished), began),
            *(e for e in applied if e >= decided),
        },
        **{outcome: rounds_of(filter(test, faults)) for outcome, test in _BY_FAULTS.items()},
        # A run that was killed has not stored its faults.
        EpisodeOutcome.NO_TARGET: set(range(began if summary.duration else 0)),
    }
    times = [*((each.recovery, each.t) for each in finished), (0.0, summary.duration)]
    return tuple(
        Round(
            next((e for e, some in candidates.items() if at in some), EpisodeOutcome.NOT_TRIED),
            *time,
        )
        for at, time in enumerate(times[:began])
    )


def is_proven(fault: FaultSummary) -> bool:
    """Return whether a fault is known to have been applied, and may have had an effect."""
    return fault.hold == "installed" and (fault.met != 0 or fault.kind in DOWN_KINDS)


_BY_FAULTS: dict[EpisodeOutcome, Callable[[FaultSummary], bool]] = {
    EpisodeOutcome.INDETERMINATE: lambda fault: fault.hold == "indeterminate",
    EpisodeOutcome.PASSED: is_proven,
    EpisodeOutcome.NO_EFFECT: lambda _: True,
}
"""A round whose checks have held gets the first of these that applies to one of its faults."""


def reported_rounds(passes: Sequence[RoundPassed], total: int) -> tuple[Round, ...]:
    """Return the rounds of a run that has stored nothing, up to the one after its last pass."""
    rounds = {each.index: Round(_outcome_of(each), each.recovery, each.end) for each in passes}
    began = min(max(rounds) + 2, total) if rounds else 0
    return tuple(rounds.get(at, Round(EpisodeOutcome.NOT_TRIED)) for at in range(began))


def _outcome_of(passed: RoundPassed) -> EpisodeOutcome:
    faults = [
        FaultSummary.model_validate(
            {"name": "", "start": 0, "kind": kind, "hold": hold, "met": met}
        )
        for kind, hold, met in passed.faults
    ]
    outcomes = (outcome for outcome, test in _BY_FAULTS.items() if any(map(test, faults)))
    return next(outcomes, EpisodeOutcome.NO_TARGET)


def _culprit(summary: ScenarioSummary, with_faults: set[int], last: int) -> int:
    """Return the round that the run blames for a late failure, or else that of the last fault."""
    first = next((each.data for each in summary.expectations if each.result == "failed"), {})
    return int(first.get(ROUND, max(with_faults, default=last)))


def _inconclusive(summary: ScenarioSummary, finished: Sequence[RoundEvent]) -> set[int]:
    """Return the finished rounds that have an undecided result."""
    # These are put first when the run ends, after the rounds have counted their results.
    shift = sum(each.kind in _ADDED_AT_END for each in summary.expectations)
    rounds = {
        bisect_right(finished, position - shift, key=lambda each: each.checks)
        for position, each in undecided_in_rounds(summary).items()
        if each.result != "failed"
    }
    return rounds - {len(finished)}
