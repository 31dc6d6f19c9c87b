"""The times of a run that a reader looks at first, around which its logs and messages are kept."""

from typing import NamedTuple

from planc_runtime.results.reported_stories import ReportedStory, stories_of
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.result_kinds import DIFFERENCES, VIOLATED_AT, ResultKind
lazy from planc_runtime.interfaces.message_selection import Focus
lazy from planc_runtime.results.story_builder import period_of

FURTHER_STACK = "further_stack"
"""The key of a `FurtherStack` in the data of a race."""


class FurtherStack(NamedTuple):
    """Where a race showed, if the run's own nodes have not seen it."""

    folder: str
    """That of its logs, in the scenario's folder."""
    at: float
    """The seconds since its own start."""


def further_stack_of(reported: ReportedStory) -> FurtherStack | None:
    failure = reported.rounds[0]
    stored = failure.data.get(FURTHER_STACK)
    return FurtherStack(*stored) if stored and failure.run is None else None


def failed_at(summary: ScenarioSummary, length: float) -> float | None:
    """Return when the worst failure of a run showed, or None if it has none with a time."""
    reported = _first_failure(summary)
    return None if reported is None else shown_at(reported, length)


def shown_at(reported: ReportedStory, length: float) -> float | None:
    """Return when a failure showed, or None if the run's timeline has no such time."""
    failure, witness = reported.rounds[0], reported.story.witness
    if failure.run is not None:
        return None
    if failure.kind is ResultKind.RACE or DIFFERENCES in failure.data:
        # Such a result is recorded after the last trial, so its own time says nothing.
        return failure.data.get(VIOLATED_AT)
    if witness and failure.kind is not ResultKind.UNEXPECTED_EXIT:
        return witness.read_at or (witness.wrong_at if witness.wrong_at < length else witness.sent)
    if period := period_of(failure):
        return period[0]
    moment: float | None = failure.data.get(VIOLATED_AT, failure.at)
    return length if moment is None else moment


def focus_of(summary: ScenarioSummary, length: float) -> Focus:
    """Return the times in the story of the worst failure, and then all others of interest."""
    first = [failed_at(summary, length)]
    if reported := _first_failure(summary):
        story = reported.story
        first += [each.start for each in story.faults]
        if story.witness:
            first.append(story.witness.sent)
    others = [length, *(each.start for each in summary.faults)]
    return [[each for each in first if each is not None], others]


def _first_failure(summary: ScenarioSummary) -> ReportedStory | None:
    """The results of a scenario's other run have another clock."""
    return next((each for each in stories_of(summary) if each.rounds[0].run is None), None)
