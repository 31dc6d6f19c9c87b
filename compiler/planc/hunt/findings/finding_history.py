"""The scenarios that earlier hunts have saved, and the failures of this hunt that they explain."""

from collections.abc import Iterator
from dataclasses import dataclass, field

from planc.hunt.findings.failure_grouping import Failure
from planc.hunt.findings.failure_signature import (
    OUTAGE,
    Signature,
    Symptom,
    is_exit,
    kinds_in,
)
from planc.hunt.findings.finding_store import FindingStore
from planc.hunt.findings.finding_text import literal, with_one_scenario
from planc.hunt.findings.signature_comments import read_signature
from planc.hunt.findings.signature_migration import (
    derived_kinds,
    derived_signature,
    signature_in_json,
)
from planc.hunt.plans.syntax_node_helpers import words_in
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.trials.trial import PlanFile
from planc.hunt.trials.trial_result import TrialViolation
from planc.syntax import nodes as n
from planc.syntax.traversal import walk, with_fields
from planc_vocabulary.faults import HEALING_FAULTS
from planc_vocabulary.hunt_faults import HUNT_ADVISORY
from planc_vocabulary.result_kinds import ResultKind

_BY_HARSHNESS = ("cut", "restart", "stop", "crash")
"""Each of these kinds of faults does to a cluster what those before it do."""


@dataclass(eq=False)
class EarlierScenario:
    file: PlanFile
    tree: n.File
    node: n.Scenario
    signature: Signature | None
    """None if no scenario of its file has one."""
    refuted: set[Symptom] = field(default_factory=set)
    """The symptoms that its replay did not have."""
    confirmed: set[Symptom] = field(default_factory=set)
    """The symptoms that its replay had."""

    @property
    def plan(self) -> PlanFile:
        """The file with this scenario alone."""
        return PlanFile(self.file.path, with_one_scenario(self.file.text, self.tree, self.node))

    @property
    def is_advisory(self) -> bool:
        tags = (e.ids for e in self.node.body if isinstance(e, n.Ids) and e.word == "tags")
        return any(name.id == HUNT_ADVISORY for each in tags for name in each)

    @property
    def kinds(self) -> tuple[str, ...]:
        return self.signature.cause.kinds if self.signature else derived_kinds(self.node)

    def _signature_for(self, failure: Failure) -> Signature:
        return self.signature or derived_signature(self.file, self.tree, self.node, failure)

    def has_symptom_of(self, failure: Failure) -> bool:
        if failure.symptom in self.refuted:
            return False
        own = self._signature_for(failure)
        return own.services == failure.signature.services and failure.symptom in own.symptoms

    def explains(self, failure: Failure) -> bool:
        if not self._may_explain(failure):
            return False
        # The cause of a random schedule names no cluster.
        is_excused = not failure.signature.cause.place and self.known_bug(failure)
        if is_excused and self._faults(failure) and not self._has_faults_within(failure):
            return False
        return self._signature_for(failure).covers(failure.signature)

    def probably_explains(self, failure: Failure) -> bool:
        """Return whether this is a known bug, and a failure has the same or harsher faults."""
        if not (self._may_explain(failure) and self.known_bug(failure) and self._faults(failure)):
            return False
        symptoms = set(failure.signature.symptoms)
        has_symptoms = symptoms <= set(self._signature_for(failure).symptoms)
        return has_symptoms and self._has_faults_within(failure)

    def _may_explain(self, failure: Failure) -> bool:
        return self.has_symptom_of(failure) and not (self.is_advisory and failure.advisory is None)

    def _faults(self, failure: Failure) -> list[tuple[n.Fault, str]]:
        """Return the saved cause's faults with their clusters, or none if one is unknown."""
        faults = _faults_with_clusters(self.node, failure.trial.base)
        own = [(fault, at) for fault, at in faults if set(kinds_in(fault)) <= set(self.kinds)]
        return own if kinds_in(tuple(fault for fault, _ in own)) == self.kinds else []

    def _has_faults_within(self, failure: Failure) -> bool:
        is_schedule = not failure.signature.cause.place
        # The other episodes of a shared cluster have had faults at every cluster.
        rounds = failure.rounds if is_schedule else (failure.culprit,)
        statements = tuple(each.statements for one in rounds for each in one.schedule)
        injected = [*_faults_with_clusters(statements, failure.trial.base)]
        own = self._faults(failure)
        reset = {cluster for fault, cluster in own if fault.kind == "cut"}

        def includes(other: n.Fault, fault: n.Fault, cluster: str) -> bool:
            if other.kind in _with_harsher(fault.kind):
                return True
            # The isolation only makes a reset lose messages, as a node that goes down does.
            is_of_reset = fault.kind == "isolate" and cluster in reset
            if is_of_reset and other.kind in _with_harsher("restart"):
                return True
            return is_schedule and kinds_in(other) == kinds_in(fault)

        return all(
            any(at == cluster and includes(other, fault, cluster) for other, at in injected)
            for fault, cluster in own
        )

    def harsher_kinds(self, failure: Failure) -> tuple[str, ...]:
        """Return this scenario's kinds of faults, and the kinds that are harsher than those."""
        harsher = (e for fault, _ in self._faults(failure) for e in _with_harsher(fault.kind))
        return (*self.kinds, *harsher)

    def known_bug(self, failure: Failure) -> str:
        """Return the reason of the `xfail` that excuses a failure in this scenario, or ""."""
        for item in self.node.body:
            match item:
                case n.Setting(word="xfail", arguments=(n.Text() as reason,)):
                    return " ".join(literal(reason).split())
        shared = (each for each in self.tree.declarations if not isinstance(each, n.Scenario))
        statements = [each for each in walk((self.node, *shared)) if hasattr(each, "xfail")]
        checks = [with_fields(each, xfail=None) for each in statements]
        marks = [
            (check, " ".join(literal(mark.reason).split()))
            for check, each in zip(checks, statements, strict=True)
            if (mark := getattr(each, "xfail", None))
        ]
        # A file need not have all the checks that fail on one history.
        violations = [failure.violation, *(e for e in failure.of_history if e.check in checks)]
        reasons = [
            next((reason for check, reason in marks if _is_about(check, each, failure)), "")
            for each in violations
        ]
        return reasons[0] if all(reasons) else ""


class History:
    def __init__(self, store: FindingStore) -> None:
        self._store = store
        self._folders: set[str] = set()
        self._scenarios: dict[str, list[EarlierScenario]] = {}

    def with_symptom_of(self, failure: Failure) -> list[EarlierScenario]:
        if (folder := self._store.folder_of(failure.trial)) not in self._folders:
            self._folders.add(folder)
            for plan, tree in self._store.earlier_files(failure.trial):
                self._scenarios.setdefault(plan.path, _scenarios_in(plan, tree))
        scenarios = (each for some in self._scenarios.values() for each in some)
        return [each for each in scenarios if each.has_symptom_of(failure)]


def _scenarios_in(file: PlanFile, tree: n.File) -> list[EarlierScenario]:
    def comments(start: int, end: int) -> list[str]:
        return [each.text for each in tree.comments if start <= each.span.start < end]

    start = tree.header.span.start if tree.header else 0
    heading, scenarios = comments(0, start), []
    for node in tree.declarations:
        if isinstance(node, n.Scenario):
            own = comments(start, node.span.end)
            signature = read_signature(own, heading) or signature_in_json(own)
            scenarios.append(EarlierScenario(file, tree, node, signature))
        start = node.span.end
    # A scenario that the user has added has no signature, and explains nothing.
    return [each for each in scenarios if each.signature] or scenarios


def _is_about(marked: n.Node, violation: TrialViolation, failure: Failure) -> bool:
    if violation.kind is ResultKind.SUITE_FAILED:
        return isinstance(marked, n.Run)
    if failure.symptom == OUTAGE and isinstance(marked, n.Eventually):
        return True
    return not is_exit(violation) and marked == violation.check


def _with_harsher(kind: str) -> tuple[str, ...]:
    return _BY_HARSHNESS[_BY_HARSHNESS.index(kind) :] if kind in _BY_HARSHNESS else (kind,)


def _faults_with_clusters(statements: object, base: BaseScenario) -> Iterator[tuple[n.Fault, str]]:
    """Yield each fault with each cluster that its targets name."""
    models = base.fault_models
    for fault in walk(statements):
        if not isinstance(fault, n.Fault) or fault.kind in HEALING_FAULTS:
            continue
        words = {*words_in(target) for target in fault.targets}
        for model in models:
            if len(models) == 1 or words & {model.cluster.rpartition(".")[2], *model.nodes}:
                yield fault, model.cluster
