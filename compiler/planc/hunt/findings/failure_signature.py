"""The signature of a failure: its symptom and its cause.

The symptom decides which finding a failure belongs to, and the cause decides whether that finding
needs another scenario. A saved scenario records its signature, so that later hunts recognize it.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.statement_filter import is_recovery_check
from planc.hunt.schedules.fault_schedule import Schedule
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import TrialViolation
from planc.syntax import nodes as n
from planc.syntax.printer import SyntaxPrinter
from planc.syntax.traversal import walk
from planc_vocabulary.faults import HEALING_FAULTS
from planc_vocabulary.hunt_faults import DELAY_KINDS, DELAYS
from planc_vocabulary.result_kinds import LATE, ResultKind

_EXITS = (ResultKind.UNEXPECTED_EXIT, ResultKind.CRASH_LOOP)


class Symptom(NamedTuple):
    check: str
    manner: str = ""
    """How the check failed, such as with a lost item or with the type of an exception."""
    cluster: str = ""
    """The cluster of a node that has exited."""


OUTAGE = Symptom("outage")
"""An outage fails whichever check ends first, so all those checks have one symptom."""


@dataclass(frozen=True)
class Cause:
    kinds: tuple[str, ...]
    """The sorted kinds of its faults."""
    place: str = ""
    """The incident at a cluster, or the fault at a step. A random schedule has none."""
    activity: str = ""
    """What the node was doing at that step. Several operations can have steps of the same name."""

    def explains(self, other: Cause) -> bool:
        if not self.kinds or not other.place:
            return set(self.kinds) <= set(other.kinds)
        return (self.place, self.activity) == (other.place, other.activity)


@dataclass(frozen=True)
class Signature:
    services: tuple[str, ...]
    symptoms: tuple[Symptom, ...]
    """Its own symptom, and then those of the other checks that fail on the same history."""
    cause: Cause

    def covers(self, other: Signature) -> bool:
        """Return whether a scenario with this signature makes one with the other unnecessary."""
        has_symptoms = set(other.symptoms) <= set(self.symptoms)
        return self.services == other.services and has_symptoms and self.cause.explains(other.cause)


def symptom_of(violation: TrialViolation, base: BaseScenario) -> Symptom:
    if is_exit(violation):
        return Symptom("exit", violation.symptom, _cluster_of(violation.node, base))
    if is_outage(violation):
        return OUTAGE
    # Only some runs keep watching a missed bound, so lateness cannot tell two failures apart.
    manner = "" if violation.symptom == LATE else violation.symptom
    return Symptom(violation.text.removeprefix("invariant "), manner)


def _cluster_of(node: str, base: BaseScenario) -> str:
    models = (each for each in base.fault_models if each.spelling_of(node) is not None)
    return next((each.cluster for each in models), node)


def is_exit(violation: TrialViolation) -> bool:
    return violation.kind in _EXITS


def is_outage(violation: TrialViolation) -> bool:
    """Return whether a violation says that a service does not answer, and nothing about data."""
    if violation.kind is ResultKind.NOT_SERVING or is_exit(violation):
        return True
    if violation.check is None:
        # The implicit check that the nodes start after a fault has no kind of its own.
        is_plain = violation.kind is ResultKind.CHECK and not violation.symptom
        return is_plain and violation.concern == "liveness"
    if not isinstance(check := violation.check, n.Eventually):
        return False
    # The condition of an `eventually` with the plain kind could not be evaluated.
    return violation.kind is ResultKind.CHECK or is_recovery_check(check) or _awaits_status(check)


def _awaits_status(check: n.Eventually) -> bool:
    if not isinstance(check.condition, n.CallOutcome) or check.condition.has is None:
        return False
    names = {each.id for each in walk(check.condition.has) if isinstance(each, n.Name)}
    return names <= {"code", "status"}


def cause_of(trial: Trial, culprit: Trial) -> Cause:
    """`culprit` is the round of the trial to which its failure is attributed."""
    kinds = kinds_in(tuple(e.statements for one in (*trial.earlier, trial) for e in one.schedule))
    if culprit.schedule == culprit.operator_actions:
        return Cause(kinds)
    if culprit.episode is not None:
        return Cause(kinds, f"{culprit.episode.victim} {culprit.episode.incident.name}")
    steps = steps_in(trial.schedule[0].statements, SyntaxPrinter(trial.base.sources))
    if trial.script is None or not (step := next(steps, "")):
        return Cause(kinds)
    workloads = ", ".join(each.id for each in trial.base.target_load.workloads)
    return Cause(kinds, step, workloads if trial.script.during_load else "")


def kinds_in(statements: object) -> tuple[str, ...]:
    """Return the kinds of the faults in a syntax tree, or in a tuple of them.

    The delays count as one kind, as in `tolerates`: a bug that one of them shows at a random time
    also responds to most others.
    """
    kinds = set()
    for node in walk(statements):
        if isinstance(node, n.Fault) and node.kind not in HEALING_FAULTS:
            kinds.add(DELAYS if node.kind in DELAY_KINDS else node.kind)
        elif isinstance(node, n.FaultCall):
            kinds.add(node.name.id if isinstance(node.name, n.Name) else node.name.name)
    return tuple(sorted(kinds))


def steps_in(statements: object, printer: SyntaxPrinter) -> Iterator[str]:
    """Yield each triggered fault with its step, but without its amounts and its occurrence."""
    for fault in walk(statements):
        if isinstance(fault, n.Fault) and (step := fault.trigger) is not None:
            node = [*map(printer.one_line, [step.subject] if step.subject else fault.targets[:1])]
            peer = [printer.one_line(step.peer)] if step.peer else []
            label = printer.one_line(step.label).strip('"')
            yield " ".join((fault.kind, step.moment, *node, step.verb, label, *peer))


def without_kinds(schedule: Schedule, kinds: set[str]) -> Schedule:
    return tuple(each for each in schedule if kinds.isdisjoint(kinds_in(each.statements)))
