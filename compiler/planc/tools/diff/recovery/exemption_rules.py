"""For each row of the table of exemptions, the rule that finds it in the text of a scenario."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cached_property
from math import inf

from planc import model as m
from planc.tools.diff.normalization.canonical_form import Form, contains
from planc.tools.diff.recovery.scenario_trace import Fault, Lines, Trace
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc_vocabulary import recovery_exemptions as table
from planc_vocabulary.allowances import OUTAGE
from planc_vocabulary.hunt_faults import HUNTED
from planc_vocabulary.recovery_exemptions import Checked, Exemption

_ANY_FAULT: Form = ("any fault",)
_REPEAT: Form = ("repeat",)
"""No revision contains it, because the last of several equal faults is still checked."""


@dataclass(frozen=True)
class Cause:
    """Something in a scenario that can trigger an exemption."""

    subject: Form
    """What is exempt, such as a node."""
    lines: Lines = ()
    needs: Form = _ANY_FAULT
    """What the previous revision must have had for the exemption to switch a check off."""
    adds_up: bool = False
    """Whether a second one with this subject exempts more, as with two random targets."""


@dataclass(frozen=True)
class TracedTest:
    """One test of a scenario in one revision."""

    side: Revision
    plan: m.Plan
    scenario: m.Scenario
    trace: Trace

    @cached_property
    def workloads(self) -> list[m.Workload | m.Suite]:
        return [*load.workloads for load in self.trace.loads]

    @cached_property
    def checked(self) -> set[Checked]:
        found = set()
        for each in self.workloads:
            if isinstance(each, m.Suite):
                found.add(Checked.COMMAND)
                continue
            found.add(Checked.LOAD)
            client = self.side.declarations.get(each.client.key)
            if any(isinstance(part, m.Flow) for part in m.walk(client)):
                found.add(Checked.FLOW)
        return found

    @cached_property
    def contents(self) -> set[Form]:
        """The things that `Cause.needs` can name."""
        found: set[Form] = {self.side.identity(each.key) for each in self.workloads}
        found |= {(each.kind, each.target) for each in self.trace.faults}
        return found | ({_ANY_FAULT} if self.trace.faults else set())

    def is_left(self, fault: Fault) -> bool:
        """Return whether a fault lasts until the last load or the scenario ends."""
        return fault.end == inf or fault.start < self.trace.loads[-1].end <= fault.end

    def services(self, cluster: str) -> list[m.Service]:
        parts = m.walk(self.side.declarations.get(cluster))
        found = (self.side.declarations.get(e.service.key) for e in parts if isinstance(e, m.Nodes))
        return [each for each in found if isinstance(each, m.Service)]


def _faults(test: TracedTest, exemption: Exemption) -> list[Fault]:
    return [each for each in test.trace.faults if each.kind in exemption.faults]


def _on_target(fault: Fault, needs: Form = _ANY_FAULT) -> Cause:
    return Cause(fault.target, fault.lines, needs, adds_up=fault.target[0] != "node")


def _never_healed(test: TracedTest, exemption: Exemption) -> Iterator[Cause]:
    return (_on_target(e) for e in _faults(test, exemption) if e.is_permanent and e.end == inf)


def _injected(test: TracedTest, exemption: Exemption) -> Iterator[Cause]:
    return map(_on_target, _faults(test, exemption))


def _sync_in_doubt(test: TracedTest, exemption: Exemption) -> Iterator[Cause]:
    restarts = _faults(test, table.RESTARTED)
    for each in _faults(test, exemption):
        if not any(
            restart.start > each.start
            and contains(each.target, restart.target)
            and each.branch[: len(restart.branch)] == restart.branch
            for restart in restarts
        ):
            yield _on_target(each)


def _exited(test: TracedTest, exemption: Exemption) -> Iterator[Cause]:
    clusters = (*test.scenario.clusters, *(each.key for each in test.scenario.own_clusters))
    if test.scenario.mortal:
        yield Cause(None)
    for service in (each for cluster in clusters for each in test.services(cluster)):
        if service.mortal:
            yield Cause(test.side.identity(service.key))


def _allowed(test: TracedTest, exemption: Exemption) -> Iterator[Cause]:
    for each in test.scenario.allows:
        if each.rule == OUTAGE:
            yield Cause(None, (each.span,))


def _restarted(test: TracedTest, exemption: Exemption) -> Iterator[Cause]:
    earliest: dict[Form, Fault] = {}
    for each in sorted(test.trace.faults, key=lambda each: each.start):
        earliest.setdefault((each.kind, each.target, each.all_targets), each)
    for restart in _faults(test, exemption):
        for each in earliest.values():
            is_repeat = (each.kind, each.all_targets) == (restart.kind, restart.all_targets)
            if each.start < restart.start and is_repeat:
                yield Cause(_REPEAT, restart.lines, _REPEAT)
            elif each.start < restart.start:
                earlier = (each.kind, each.target)
                yield Cause((earlier, restart.target), restart.lines, earlier)


def _follower(test: TracedTest, exemption: Exemption) -> Iterator[Cause]:
    if test.trace.faults:
        for each in test.workloads:
            has_roles = any(service.roles for service in test.services(each.cluster.key))
            if isinstance(each, m.Workload) and each.nodes is not None and has_roles:
                identity = test.side.identity(each.key)
                yield Cause(identity, (each.nodes.span,), identity)


def _fails_without_fault(test: TracedTest, exemption: Exemption) -> Iterator[Cause]:
    if HUNTED in (*test.plan.tags, *test.scenario.tags):
        for each in test.workloads:
            if isinstance(each, m.Suite):
                yield Cause(test.side.identity(each.key), needs=test.side.identity(each.key))


@dataclass(frozen=True)
class Rule:
    find: Callable[[TracedTest, Exemption], Iterator[Cause]]
    kinds: frozenset[str]
    """The kinds of the changes that can introduce a cause."""


_OF_TIMELINE = frozenset(
    {
        *("fault", "fault-amount", "fault-duration", "fault-rhythm", "target", "nodes"),
        *("load", "duration", "window", "step", "order", "cases", "let"),
    }
)

RULES = {
    table.NEVER_HEALED: Rule(_never_healed, _OF_TIMELINE),
    table.DAMAGED_FILES: Rule(_injected, _OF_TIMELINE),
    table.SYNC_IN_DOUBT: Rule(_sync_in_doubt, _OF_TIMELINE),
    table.EXITED: Rule(_exited, frozenset({"mortal", "service", "cluster", "nodes"})),
    table.ALLOWED: Rule(_allowed, frozenset({"allowance"})),
    table.RESTARTED: Rule(_restarted, _OF_TIMELINE),
    table.FOLLOWER: Rule(_follower, frozenset({"workload", "load", "nodes", "service"})),
    table.FAILS_WITHOUT_FAULT: Rule(_fails_without_fault, frozenset({"load", "workload"})),
}
