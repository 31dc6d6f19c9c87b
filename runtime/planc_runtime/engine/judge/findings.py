"""A claim with its present verdict."""

from dataclasses import dataclass
from functools import cached_property

from planc_runtime.engine.record.claims import Heading
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.results.summary import ExpectationSummary


@dataclass(frozen=True)
class Finding:
    number: int
    heading: Heading
    verdict: Verdict
    at: float | None
    """None stands for the end of the run."""
    label: str = ""
    """Names the trial that it comes from."""

    @property
    def result(self) -> Result:
        """A mark excuses a failure as a known bug."""
        is_known = self.heading.known_bug and self.verdict.result is Result.FAILED
        return Result.XFAILED if is_known else self.verdict.result

    @cached_property
    def shown(self) -> ExpectationSummary:
        """The form that a summary has, without the account of a failure."""
        heading, verdict, further = self.heading, self.verdict, set(self.verdict.further)
        has_passed = verdict.result is Result.PASSED
        return ExpectationSummary(
            line=heading.line,
            text=heading.text,
            result=self.result,
            known_bug=heading.known_bug,
            concern=heading.concern,
            kind=verdict.kind,
            symptom=verdict.symptom if verdict.result is Result.FAILED else "",
            measured=self.label + verdict.measured,
            wanted=verdict.wanted,
            evidence=list(verdict.evidence),
            data=verdict.data,
            examples=list(verdict.examples),
            further=[at for at, each in enumerate(verdict.evidence) if each in further],
            at=None if has_passed else self.at,
            witness=verdict.witness,
            excuses=list(verdict.excuses) if has_passed else [],
            part=heading.part,
        )
