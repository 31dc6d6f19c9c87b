"""The times of a run that a reader looks at first, around which its logs and messages are kept."""

from planc_runtime.results.failure_text import ReportedStory, stories_of
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.result_kinds import ResultKind
lazy from planc_runtime.interfaces.message_selection import Focus
lazy from planc_runtime.results.story_builder import period_of


def failed_at(summary: ScenarioSummary, length: float) -> float | None:
    """Return when the first failure of a run showed, or None if it has none."""
    if (reported := _first_failure(summary)) is None:
        return None
    failure, witness = reported.rounds[0], reported.story.witness
    if witness and failure.kind is not ResultKind.UNEXPECTED_EXIT:
        return witness.read_at or (witness.wrong_at if witness.wrong_at < length else witness.sent)
    if period := period_of(failure):
        return period[0]
    return length if failure.at is None else failure.at


def focus_of(summary: ScenarioSummary, length: float) -> Focus:
    """Return the times in the story of the first failure, and then all others of interest."""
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
