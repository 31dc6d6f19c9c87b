"""The findings of a scenario: each violation that has failed it, with a rank and a stable id.

They are derived from the stored results, so the runs of earlier releases have them too.
"""

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from hashlib import sha256
from urllib.parse import quote

from planc_runtime.history.verdict import Result
from planc_runtime.results.damage import Damage, damage_of
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.reported_stories import ReportedStory, stories_of
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, ScenarioVerdict
from planc_vocabulary.phrases import plural, shorten
from planc_vocabulary.result_kinds import FINDING_ID, ResultKind

_ID_LENGTH = 7
_HEADLINE = 240
_WITH_FINDINGS = (ScenarioVerdict.FAILED, ScenarioVerdict.INTERRUPTED)
"""Under any other verdict, a failed check is a known bug, or its run is not representative."""
_SELF_EXPLAINING = (ResultKind.RACE, ResultKind.UNEXPECTED_EXIT)


@dataclass(frozen=True, slots=True)
class Finding:
    id: str
    """It is the same for each seed, backend and row of a table, and if the plan's lines move."""
    reported: ReportedStory

    @property
    def damage(self) -> Damage:
        return damage_of(self.reported.worst)

    @property
    def line(self) -> str:
        return self.reported.worst.line

    @property
    def lines(self) -> list[str]:
        """`line`, and then those of the other checks or calls that show it."""
        return list(dict.fromkeys((self.line, *(each.line for each in self.reported.checks))))

    @property
    def is_race(self) -> bool:
        return self.reported.worst.kind is ResultKind.RACE

    @property
    def headline(self) -> str:
        """One line on its worst damage."""
        worst = self.reported.worst
        promise = "" if worst.kind in _SELF_EXPLAINING else worst.text
        measured = worst.measured.partition("\n")[0].removesuffix(":")
        return shorten(": ".join(filter(None, (promise, measured))), _HEADLINE)

    def link(self, plan: str) -> str:
        """Return its address relative to the report directory, given the key of its plan."""
        return f"{quote(plan)}/index.html#{self.id}"


def findings_of(summary: ScenarioSummary) -> list[Finding]:
    """Return the findings, the most harmful first."""
    if summary.verdict not in _WITH_FINDINGS:
        return []
    scenario = summary.plan, ScenarioResult(summary.test).function
    findings, seen = [], Counter[tuple[object, ...]]()
    for reported in stories_of(summary):
        first = reported.rounds[0]
        if first.result is Result.FAILED and first.kind is not ResultKind.KNOWN_SYMPTOM:
            subject = _subject(first, summary.expectations)
            seen[subject] += 1
            given = (e.data[FINDING_ID] for e in reported.checks if FINDING_ID in e.data)
            findings.append(Finding(next(given, id_of(scenario, subject, seen[subject])), reported))
    return findings


def id_of(*facts: object) -> str:
    return sha256(repr(facts).encode()).hexdigest()[:_ID_LENGTH]


def _subject(
    failure: ExpectationSummary, results: Iterable[ExpectationSummary]
) -> tuple[object, ...]:
    """Return what has failed, without anything that differs between two runs of one bug."""
    text = " ".join(failure.text.split())
    if failure.kind is ResultKind.RACE:
        # These are what its `xfail` line names. The other call of the trial may vary.
        return text, failure.symptom, *failure.data.get("tables", ())[:1]
    equal_lines = dict.fromkeys(each.line for each in results if each.text == failure.text)
    return text, list(equal_lines).index(failure.line)


def list_heading(count: int) -> str:
    return plural(count, "finding") + (", the most harmful first" if count > 1 else "")
