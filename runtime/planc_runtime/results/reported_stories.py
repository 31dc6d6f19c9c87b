"""The stories of a scenario: one for each violation, in the order in which outputs tell them."""

from collections.abc import Iterable
from dataclasses import dataclass, field

from planc_runtime.history.verdict import Result
from planc_runtime.results.story import Story
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, ScenarioVerdict
from planc_vocabulary.result_kinds import CAUSE, DIFFERENCES, ResultKind
lazy from planc_runtime.results.damage import damage_of
lazy from planc_runtime.results.failure_order import in_order_seen
lazy from planc_runtime.results.story_builder import stories_of_differences, story_of

_SUFFIXES = {Result.INCONCLUSIVE: " [inconclusive]", Result.XFAILED: " [known bug]"}


@dataclass(eq=False, slots=True)
class ReportedStory:
    """A story, with the results that it stands for."""

    story: Story
    rounds: list[ExpectationSummary]
    """The results of its own statement."""
    also: list[ReportedStory] = field(default_factory=list)
    """The other checks that have seen the same violation."""

    @property
    def heading(self) -> str:
        if self.rounds[0].kind is ResultKind.KNOWN_SYMPTOM:
            return f"{self.story.promise}  (again)"
        count = f"  ({len(self.rounds):,} times)" if self.rounds[1:] else ""
        return self.story.promise + _SUFFIXES.get(self.rounds[0].result, "") + count

    @property
    def checks(self) -> list[ExpectationSummary]:
        """The first result of each statement that has seen the violation."""
        return [each.rounds[0] for each in (self, *self.also)]

    @property
    def results(self) -> list[ExpectationSummary]:
        """All that have seen the violation, each of which is a row of the report's table."""
        return [*each.rounds for each in (self, *self.also)]

    @property
    def worst(self) -> ExpectationSummary:
        """The one of `checks` that shows the most damage."""
        return min(self.checks, key=lambda each: damage_of(each).rank)


def failures_of(summary: ScenarioSummary) -> list[ExpectationSummary]:
    """Return the failed expectations in the order in which planc saw them, then the undecided.

    A known bug is among them only if the verdict rests on it.
    """
    known = [Result.XFAILED] if summary.verdict is ScenarioVerdict.XFAILED else []
    results = (Result.FAILED, *known, Result.INCONCLUSIVE)
    groups = [[e for e in summary.expectations if e.result is result] for result in results]
    if not any(groups):
        return []
    return [*in_order_seen(group) for group in groups]


def by_statement(failures: Iterable[ExpectationSummary]) -> list[list[ExpectationSummary]]:
    rounds: dict[tuple[str, str, Result], list[ExpectationSummary]] = {}
    for each in failures:
        # One call can be the cause of several races, and several nodes can exit.
        is_distinct = each.kind in (ResultKind.RACE, ResultKind.UNEXPECTED_EXIT)
        text = str(each.data.get("node", each.measured)) if is_distinct else each.text
        rounds.setdefault((each.line, text, each.result), []).append(each)
    return list(rounds.values())


def stories_of(summary: ScenarioSummary) -> list[ReportedStory]:
    """Return one story for each violation, however many checks have seen it.

    The most harmful failure comes first. Those of equal harm stay in the order seen.
    """
    reported: list[ReportedStory] = []
    for rounds in by_statement(failures_of(summary)):
        first = rounds[0]
        if DIFFERENCES in first.data:
            reported += (ReportedStory(each, rounds) for each in stories_of_differences(first))
            continue
        # The faults and the errors of a scenario's other run are not stored.
        faults, errors = ([], []) if first.run else (summary.faults, summary.errors)
        story = first.story or story_of(first, faults, errors)
        new = ReportedStory(story, rounds)
        if same := next((each for each in reported if _has_cause_of(new, each)), None):
            same.also.append(new)
        else:
            reported.append(new)
    return sorted(map(_led_by_worst_race, reported), key=_place)


def _has_cause_of(new: ReportedStory, earlier: ReportedStory) -> bool:
    own, other = new.rounds[0], earlier.rounds[0]
    if (own.run, own.result) != (other.run, other.result):
        return False
    if CAUSE in own.data:
        return bool(own.data[CAUSE] == other.data.get(CAUSE))
    return new.story.has_cause_of(earlier.story)


def _led_by_worst_race(reported: ReportedStory) -> ReportedStory:
    """Each trial of a race has its own picture, which must be that of the headline."""
    if reported.rounds[0].kind is not ResultKind.RACE:
        return reported
    trials = [ReportedStory(reported.story, reported.rounds), *reported.also]
    worst, *others = sorted(trials, key=lambda each: damage_of(each.rounds[0]).rank)
    return ReportedStory(worst.story, worst.rounds, others)


def _place(reported: ReportedStory) -> tuple[int, int]:
    first = reported.rounds[0]
    if first.result is not Result.FAILED:
        return 2, 0
    if first.kind is ResultKind.KNOWN_SYMPTOM:
        return 1, 0
    return 0, damage_of(reported.worst).rank
