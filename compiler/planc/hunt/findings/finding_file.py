"""The file of one finding of this hunt: one symptom, with one scenario for each cause.

A scenario whose declarations contradict those of the others is kept in a further part, until a run
has shown that it still fails with declarations that fit.
"""

import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from pathlib import PurePosixPath

from planc.hunt.findings import signature_comments
from planc.hunt.findings.advisories import Advisory
from planc.hunt.findings.failure_confirmation import NOT_REPLAYED
from planc.hunt.findings.failure_grouping import Failure
from planc.hunt.findings.failure_signature import Signature
from planc.hunt.findings.finding_store import Finding, FindingStore
from planc.hunt.findings.finding_text import ScenarioPlan, can_join, fit_beside, join
from planc.hunt.findings.finding_titles import as_title, occasion_of, promise_of
from planc.hunt.plans.plan_printer import IDLE_FAULTS, print_plan
from planc.hunt.trials.trial import Episode, PlanFile
from planc_host.text_sanitizer import strip_escapes
from planc_runtime.results.failure_text import row_lines
from planc_vocabulary.failure_rates import FailureRate
from planc_vocabulary.hunt_faults import FINDING_TITLE_PREFIX, HUNT_ADVISORY

_COMMENT_WIDTH = 96
_UNRELIABLE = "It does not fail every time."
_TIMED = (
    "Timing varies, so one pass proves no fix. Mark a scenario with `xfail` only if it fails in "
    "each of several runs, and delete the others."
)
_OTHER_CAUSES = "The scenarios below have shown the same failure with other causes."


class State(Enum):
    UNCONFIRMED = auto()
    """No confirmation is planned, except for a replay."""
    QUEUED = auto()
    CONFIRMED = auto()


@dataclass(eq=False)
class Scenario:
    failure: Failure
    signature: Signature
    state: State
    notes: Sequence[str] = (NOT_REPLAYED,)
    catches: bool = False
    rate: FailureRate | None = None
    """How often the saved text has failed in its replays, or None if one run is conclusive."""
    episodes: list[Episode] = field(default_factory=list)
    """The episodes of this hunt that it explains."""
    number: int = 0
    """It is unique in its finding, and names the folder of its report."""
    plan: ScenarioPlan | None = None
    """None until it is printed. It may have been fitted to the other scenarios since."""
    needs_own_file: bool = False
    """Whether it does not compile beside the others."""
    passed_as: set[str] = field(default_factory=set)
    """The fitted texts with which it did not fail."""

    @property
    def has_passed(self) -> bool:
        """Whether a replay of the saved text did not show the failure."""
        return self.rate is not None and self.rate.failures < self.rate.runs

    @property
    def is_unconfirmed(self) -> bool:
        return self.rate is not None and not self.rate.failures

    @property
    def occasion(self) -> str:
        return occasion_of(self.failure.trial, self.failure.culprit)

    @property
    def complexity(self) -> tuple[int, ...]:
        """A file leads with the scenario that fails reliably after the fewest steps."""
        trial = self.failure.trial
        repeats = trial.episode.repeats if trial.episode else 1
        preparations = len(trial.script.before_load) if trial.script else 0
        steps = repeats * len(trial.schedule) + preparations
        return self.is_unconfirmed, self.has_passed, len(trial.earlier), steps

    @property
    def details(self) -> tuple[str, ...]:
        others = (f"`{e.text}` did not hold either: {e.measured}" for e in self.failure.others)
        return *others, *self.notes


class FindingFile:
    def __init__(self, store: FindingStore, first: Failure, remark: str = "") -> None:
        self.scenarios: list[Scenario] = []
        self.advisory: Advisory | None = first.advisory
        self.path = store.reserve_path(first.trial, promise_of(first.violation))
        self._store = store
        self._title = as_title(FINDING_TITLE_PREFIX + promise_of(first.violation))
        self._remark = remark
        self._folder = store.folder_of(first.trial)
        self._paths = [self.path]
        self._parts: list[list[Scenario]] = []
        self._saved: dict[str, tuple[str, PlanFile]] = {}
        """For each path, its text before the lint rules were allowed, and its whole plan."""
        self._added = 0

    def accepts(self, failure: Failure) -> bool:
        """Return whether the scenario of a failure belongs in this file."""
        own, other = (each and each.name for each in (self.advisory, failure.advisory))
        signatures = (each.signature for each in self.scenarios)
        services = failure.signature.services
        has_symptom = any(
            e.services == services and failure.symptom in e.symptoms for e in signatures
        )
        return own == other and has_symptom and self._store.folder_of(failure.trial) == self._folder

    def add(self, scenario: Scenario) -> None:
        self._added += 1
        scenario.number, scenario.plan = self._added, None
        self.scenarios.append(scenario)

    def path_of(self, scenario: Scenario) -> str:
        return next(
            p for p, part in zip(self._paths, self._parts, strict=False) if scenario in part
        )

    def replay_command(self, scenario: Scenario) -> str:
        path, bug = self.path_of(scenario), scenario.failure.trial.planted_bug
        return self._store.replay_command(path, bug, is_advisory=self.advisory is not None)

    def entry(self) -> Finding:
        first = self.scenarios[0]
        return Finding(
            self._saved[self.path][1],
            first.failure.violation,
            first.failure.trial,
            (*first.details, *filter(None, [self._remark])),
            first.failure.result,
            self.advisory,
            episodes=tuple(e for each in self.scenarios for e in each.episodes),
            occasions=tuple(each.occasion for each in self.scenarios),
            replay=self.replay_command(first),
            report=self._store.report_folder(self.path, first.number) / "index.html",
        )

    def fitted(self, scenario: Scenario) -> ScenarioPlan | None:
        """Return the plan of a scenario in a further part, changed so that it fits the first."""
        if scenario in self._parts[0] or scenario.needs_own_file:
            return None
        others, library = [*map(self._plan_of, self._parts[0])], self._store.library
        plan = fit_beside(self._plan_of(scenario), others, library)
        return plan if can_join([*others, plan], library) else None

    def save(self) -> None:
        """Bring the files up to date. Without scenarios, they are removed."""
        while not self._save_parts():
            pass
        for path in self._paths[len(self._parts) :]:
            self._saved.pop(path, None)
            self._store.remove(path)

    def _save_parts(self) -> bool:
        """Return False if some scenarios have turned out not to compile together."""
        self._parts = self._divide()
        while len(self._paths) < len(self._parts):
            name = f"{PurePosixPath(self.path).stem} part {len(self._paths) + 1}"
            self._paths.append(self._store.reserve_path(self.scenarios[0].failure.trial, name))
        # A scenario that moves to a further part is written there before it leaves the first.
        for path, part in reversed([*zip(self._paths, self._parts, strict=False)]):
            plan = PlanFile(path, text := self._text(path, part))
            if path in self._saved and self._saved[path][0] == text:
                continue
            rules = self._store.rules_to_allow(plan, part[0].failure.trial.base.plan)
            if rules is None and part[1:]:
                part[-1].needs_own_file = True
                return False
            if rules:
                plan = PlanFile(path, self._text(path, part, rules))
            self._store.save(plan)
            self._saved[path] = text, plan
        return True

    def _divide(self) -> list[list[Scenario]]:
        parts: list[list[Scenario]] = []
        for scenario in sorted(self.scenarios, key=lambda each: each.complexity):
            part = next((each for each in parts if self._can_share([*each, scenario])), None)
            if part is None:
                parts.append(part := [])
            part.append(scenario)
        return parts

    def _can_share(self, scenarios: Sequence[Scenario]) -> bool:
        if any(each.needs_own_file for each in scenarios):
            return False
        return can_join([*map(self._plan_of, scenarios)], self._store.library)

    def _plan_of(self, scenario: Scenario) -> ScenarioPlan:
        if scenario.plan is None:
            trial = scenario.failure.trial
            allowed = []
            has_missed_fault = scenario.failure.result.has_missed_fault
            if (trial.earlier or has_missed_fault) and trial.base.has_checks:
                allowed.append(IDLE_FAULTS)
            tags = [HUNT_ADVISORY] if self.advisory else []
            tags += [] if scenario.rate is None else [scenario.rate.tag]
            text = print_plan(
                trial,
                allowed_rules=allowed,
                title=self._title_of(scenario),
                catches=scenario.catches,
                tags=tags,
            )
            scenario.plan = ScenarioPlan.parse(text)
        return scenario.plan

    def _title_of(self, scenario: Scenario) -> str:
        title = f"{promise_of(scenario.failure.violation)} {scenario.occasion}"
        others = (each for each in self.scenarios if each is not scenario and each.plan is not None)
        is_taken = any(each.occasion == scenario.occasion for each in others)
        return f"{title} ({scenario.number})" if is_taken else title

    def _text(self, path: str, part: Sequence[Scenario], rules: Sequence[str] = ()) -> str:
        further = self._paths[1 : len(self._parts)] if path == self.path else []
        remarks = [self._remark] if self._remark else []
        if self.advisory is not None:
            remarks += [f"This is an advisory: {self.advisory.description}."]
            remarks += self.advisory.advice()
        remarks += (f"More scenarios, with other declarations, are in {e}." for e in further)
        if any(map(self._depends_on_timing, part)):
            remarks.append(_TIMED)
        lead, violation = part[0], part[0].failure.violation
        heading = [
            *_wrap(f"`{violation.text}` did not hold: {violation.measured}"),
            *row_lines(violation.evidence, _COMMENT_WIDTH),
            *_wrap(*lead.details, *remarks),
            "",
            f"Found by: {self._store.command}",
            f"Replay with: {self.replay_command(lead)}",
            "",
            *signature_comments.heading_lines(lead.signature),
        ]
        comments = [list(_comments_on(each, part)) for each in part]
        allowed = [
            ("fixed-seed", "the hunt found it with this seed"),
            *((rule, "as it was found") for rule in rules),
        ]
        plans = [*map(self._plan_of, part)]
        return join(plans, comments, self._store.library, self._title, heading, allowed)

    def _depends_on_timing(self, scenario: Scenario) -> bool:
        is_exact = self._store.is_deterministic or scenario.failure.trial.script is not None
        return scenario.has_passed or not is_exact


def _comments_on(scenario: Scenario, part: Sequence[Scenario]) -> Iterator[str]:
    """The heading tells the first failure. Each other scenario has only what sets it apart."""
    if scenario in part[1:2]:
        yield from (_OTHER_CAUSES, "")
    if scenario is not part[0]:
        common = {*each.notes for each in part if each is not scenario}
        yield from _wrap(*(each for each in scenario.notes if each not in common))
    if scenario.has_passed:
        yield _UNRELIABLE
    yield from signature_comments.scenario_lines(scenario.signature, part[0].signature)


def _wrap(*lines: str) -> Iterator[str]:
    for line in lines:
        yield from textwrap.wrap(
            strip_escapes(line), _COMMENT_WIDTH, subsequent_indent="  ", break_on_hyphens=False
        )
