"""Data types for one change that `planc diff` reports: its kind, its location, and whether it
weakens or strengthens the test.

*Weaker* means that some system passes now that did not pass before, and *stronger* is the reverse.
A change that is both, or whose direction is unknown, is *different*. A change that affects no
verdict is *neutral*.
"""

from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from enum import StrEnum

from planc.model import Suppression
from planc.source.span import Span


class Verdict(StrEnum):
    """The direction of a change, in order of importance for a reviewer."""

    WEAKER = "weaker"
    DIFFERENT = "different"
    STRONGER = "stronger"
    NEUTRAL = "neutral"

    @property
    def mirrored(self) -> Verdict:
        """The verdict of the reverse change."""
        return _MIRROR.get(self, self)


_MIRROR = {Verdict.WEAKER: Verdict.STRONGER, Verdict.STRONGER: Verdict.WEAKER}

WEAKER, DIFFERENT, STRONGER, NEUTRAL = Verdict
CODE = "code"
"""The label of a *different* change that is in the tested system, and not in its tests."""
LABELS = (WEAKER, DIFFERENT, CODE, STRONGER, NEUTRAL)
_MEANINGS: dict[str, str] = {
    WEAKER: "a system can pass that did not pass before",
    DIFFERENT: "planc cannot prove that the test still catches every bug that it caught before",
}
UNPROVEN = "unproven"
"""The value of `--fail-on` for every change of the tests that is not proven equal or stronger."""


def combine_verdicts(verdicts: Iterable[Verdict]) -> Verdict:
    """Return the combined verdict of several changes."""
    found = set(verdicts) - {NEUTRAL}
    if not found:
        return NEUTRAL
    return found.pop() if len(found) == 1 else DIFFERENT


def by_size(old: float, new: float, more: Verdict) -> Verdict | None:
    """Return `more` if the number grew, its mirror if it shrank, and None if it is unchanged."""
    if old == new:
        return None
    return more if new > old else more.mirrored


def by_set(old: Iterable[object], new: Iterable[object], more: Verdict) -> Verdict | None:
    """Return `more` if the set only gained members, and its mirror if it only lost members."""
    before, after = set(old), set(new)
    if before == after:
        return None
    if before < after:
        return more
    return more.mirrored if after < before else DIFFERENT


@dataclass(frozen=True, slots=True)
class ScenarioRef:
    """A scenario, identified by its plan and title."""

    plan: str
    scenario: str


@dataclass(frozen=True, slots=True)
class Change:
    """One entry of a diff. For an addition or removal, the other revision has no text and no
    span.
    """

    verdict: Verdict
    kind: str
    """A key of `KINDS`."""
    subject: str
    """A description of the changed element."""
    old: str = ""
    new: str = ""
    old_span: Span | None = None
    new_span: Span | None = None
    plan: str = ""
    """The plan or library under which it is listed: its current path, or its last one."""
    scenario: str | None = None
    head: Span | None = None
    """The current location of the scenario's title."""
    reaches: tuple[ScenarioRef, ...] = ()
    """For a change to a shared declaration, the scenarios that use it."""
    allowed: Suppression | None = None
    """The line that accepts it."""
    caveat: str = ""
    """For a stricter edit that is nevertheless *different*, how it can hide a defect."""
    is_tested_code: bool = False
    content: str = ""
    """A digest of whatever `text` leaves out."""
    stable_text: str = ""
    """What stands for `text` in its name, if a harmless edit can change `text`."""
    name: str = ""
    """The name by which a line accepts it, if it may weaken the tests."""
    reason: str = ""
    """Why it may weaken the tests, if that is more than its label says."""

    @property
    def explanation(self) -> str:
        """The reason why a gate stops it."""
        return self.reason or _MEANINGS.get(self.label, "")

    @property
    def label(self) -> str:
        return CODE if self.is_tested_code and self.verdict is DIFFERENT else self.verdict

    @property
    def is_unproven(self) -> bool:
        """Whether the change may weaken the tests, and no annotation accepts it."""
        return self.label in (WEAKER, DIFFERENT) and self.allowed is None

    def fails(self, gate: Collection[str]) -> bool:
        """Return whether `--fail-on` stops it. An annotation has no effect on `different`."""
        if UNPROVEN in gate and self.is_unproven:
            return True
        is_accepted = self.verdict is WEAKER and self.allowed is not None
        return not is_accepted and (self.verdict in gate or self.label in gate)

    @property
    def span(self) -> Span:
        """The current location, or the previous one for a removal."""
        found = self.new_span or self.old_span
        assert found is not None
        return found

    @property
    def text(self) -> str:
        """The description of the change, without its location."""
        if self.old and self.old == self.new:
            return f"{self.subject}: {self.new}"
        if self.old and self.new:
            return f"{self.subject}: {self.old} -> {self.new}"
        if self.old or self.new:
            return f"{self.subject}: {'removed' if self.old else 'added'} {self.old or self.new}"
        return self.subject

    @property
    def plans(self) -> tuple[str, ...]:
        """The plans that the change affects."""
        return tuple(sorted({each.plan for each in self.reaches}))

    @property
    def is_unaccepted(self) -> bool:
        """Whether the change is a weakening that no annotation accepts."""
        return self.verdict is WEAKER and self.allowed is None

    def changed(self, **values: object) -> Change:
        return replace(self, **values)  # type: ignore[arg-type]


KINDS = {
    "scenario": "a scenario was added or removed",
    "threshold": "the limit of an expectation",
    "condition": "the requirement of a condition",
    "window": "a deadline, or the part of the run that is checked",
    "expectation": "an expectation was added, removed or replaced",
    "fault": "a fault was added, removed or replaced",
    "fault-amount": "the intensity of a fault",
    "fault-duration": "the duration of a fault",
    "fault-rhythm": "the timing or frequency of a fault",
    "target": "the target nodes of a fault",
    "nodes": "the number of nodes",
    "load": "the amount of load",
    "duration": "the duration of a run",
    "step": "a step of a scenario",
    "order": "the order of the steps",
    "cases": "the rows of a table or the values of a loop",
    "covers": "the requirements that a scenario claims to cover",
    "catches": "the planted bugs that a scenario claims to catch",
    "timeout": "a timeout",
    "xfail": "whether a scenario or a check is a known bug, whose failure is accepted",
    "mortal": "whether nodes may exit on their own",
    "allowance": "whether an outage or stopped flows are accepted",
    "advisory": "whether a hunt accepts an advisory",
    "backends": "the backends on which a scenario runs",
    "tags": "the tags that select a scenario",
    "severity": "the severity of a failure",
    "stress": "whether a stress run provokes races",
    "seed": "the random seed",
    "service": "the definition of a service",
    "cluster": "the definition of a cluster",
    "client": "the definition of a client",
    "workload": "the definition of a workload",
    "mock": "the responses of a mock",
    "machine": "the transitions of a state machine",
    "schedule": "the steps of a transaction schedule",
    "python": "code that a plan names, or a file that its checks read",
    "pytest": "a setting or a hook of pytest that applies to the scenarios",
    "coverage": "a setting of coverage.py that the gate `code-coverage` depends on",
    "container-input": "a build context, an env file or a mounted file",
    "let": "a named value",
    "header": "the header of a plan",
    "settings": "a setting in planc.yaml",
    "allow": "an acceptance was added or removed",
}
"""The description of each kind of change. The keys are stable identifiers for other tools."""
