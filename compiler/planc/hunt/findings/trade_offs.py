"""The failures under tolerated faults that are choices of design, and so only advisories.

An exit is `exit-without-dependency` if that process started during an outage of a direct or
indirect dependency or of its own links, no new outage began after that one, and it exited soon
after the end. Checks of liveness, unanswered queries, and an `appears` that only misses items
belong to that exit while the node stays down. Once the node runs again, the checks are watched for
their whole bound.
"""

import math
from collections.abc import Collection, Sequence
from dataclasses import replace

from planc.hunt.plans.syntax_node_helpers import words_in
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.fault_model import FaultModel
from planc.hunt.scenarios.statement_filter import is_cross_service_check
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import TrialResult, TrialViolation
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.traversal import walk
from planc.vocabulary.advisories import AdvisoryKind
from planc.vocabulary.functions import ERRORS_IN_STOP
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.summary import ExitSummary
from planc_vocabulary.faults import DOWN_KINDS, FREEZING, PARTITIONS
from planc_vocabulary.result_kinds import ResultKind

_LINK_KINDS = PARTITIONS | {"cut", "cut_silently", "cut_mid_reply"}
"""The faults that break a link. A slow or lossy one keeps nobody from a dependency."""
_OUTAGE_KINDS = _LINK_KINDS | FREEZING | DOWN_KINDS
_GIVING_UP = 5.0
"""The seconds after an outage in which an attempt to connect that began during it may time out."""
_START_UP = 2.0
"""The seconds for which a node that a random schedule has restarted counts as starting."""


def trade_off_of(
    trial: Trial, result: TrialResult, violation: TrialViolation
) -> AdvisoryKind | None:
    """Return the trade-off that a violation shows. `trial` is the round that failed."""
    if kind := _of_added_check(trial.base, violation.check):
        return kind
    exits = [each for each in result.exits if _started_in_outage(trial, result.faults, each)]
    if exits and _follows_from(trial.base, result, violation, exits):
        return AdvisoryKind.EXIT_WITHOUT_DEPENDENCY
    return None


def without_accepted_checks(trial: Trial) -> Trial:
    """Return an episode without the checks of its incident whose failure the plan accepts."""
    return _without_added_checks(trial, dict(trial.base.accepted_advisories))


def unjudged_rest(trial: Trial, result: TrialResult) -> Trial | None:
    """Return an episode to run again, if only a check that its incident adds has failed.

    That check has ended the run before those of the plan, and an advisory must hide no finding.
    """
    kinds = {_of_added_check(trial.base, each.check) for each in result.violations}
    if None in kinds:
        return None
    rest = _without_added_checks(trial, kinds)
    return None if rest == trial else rest


def _without_added_checks(trial: Trial, kinds: Collection[AdvisoryKind | None]) -> Trial:
    if trial.episode is None:
        return trial

    def is_kept(line: str) -> bool:
        tree, _ = parse(from_text(f'plan ""\nscenario "" {{\n{line}\n}}\n', ""))
        checks = (each for each in walk(tree) if isinstance(each, n.Expect))
        return not any(_of_added_check(trial.base, each) in kinds for each in checks)

    after = tuple(filter(is_kept, trial.episode.after)) if kinds else trial.episode.after
    return replace(trial, episode=replace(trial.episode, after=after))


def _of_added_check(base: BaseScenario, check: n.Node | None) -> AdvisoryKind | None:
    """The checks that incidents add are promises only if the plan has them too."""
    if (kind := _kind_of_check(check)) is None:
        return None
    words = words_in(check)
    own = (words_in(e) for e in walk(tuple(base.step_nodes())) if _kind_of_check(e) is kind)
    # A plan may name the same node with or without its cluster.
    return None if any(each <= words or words <= each for each in own) else kind


def _kind_of_check(check: n.Node | None) -> AdvisoryKind | None:
    match check:
        case n.Expect(expectation=n.ExpectLevelsOff()):
            return AdvisoryKind.DESCRIPTOR_GROWTH
        case n.Expect(
            expectation=n.ExpectCondition(condition=n.Unary(operand=n.Attribute(name="killed")))
        ):
            return AdvisoryKind.STOP_NEEDS_SIGKILL
        case n.Expect() if ERRORS_IN_STOP in words_in(check):
            return AdvisoryKind.ERRORS_IN_STOP
    return None


def _follows_from(
    base: BaseScenario,
    result: TrialResult,
    violation: TrialViolation,
    excused: Sequence[ExitSummary],
) -> bool:
    """Return whether a violation is one of the excused exits, or fails only because of them."""
    unexcused = {each.node for each in result.exits if each not in excused and not each.cause}
    if violation.kind is ResultKind.UNEXPECTED_EXIT:
        return violation.node in {each.node for each in excused} - unexcused
    down = {each.node for each in excused if _stays_down(base, result.faults, each)}
    if unexcused or not down or violation.is_runaway:
        return False
    if violation.kind is ResultKind.NOT_SERVING and (model := _model_of(base, violation.node)):
        needed = _dependencies(base, model)
        return violation.node in down or any(e.spelling_of(node) for e in needed for node in down)
    if violation.check is not None and is_cross_service_check(violation.check):
        # Work waits while its worker is down. The opening starts the worker again, and so finds a
        # real loss.
        return violation.has_only_missing_items or violation.kind is ResultKind.NOT_SERVING
    return violation.concern == "liveness"


def _stays_down(base: BaseScenario, faults: Sequence[FaultSummary], exited: ExitSummary) -> bool:
    """Return whether neither a restart policy nor the plan has started a node after its exit."""
    model = _model_of(base, exited.node)
    if exited.cause and model is not None and model.has_restart_policy:
        return False
    starts = (each for each in faults if each.kind == "start" and each.hold != "skipped")
    return not any(exited.node in each.targets and each.start >= exited.at for each in starts)


def _started_in_outage(trial: Trial, faults: Sequence[FaultSummary], exited: ExitSummary) -> bool:
    """Return whether a node exited in the outage of a dependency during which it was started."""
    model = _model_of(trial.base, exited.node)
    if model is None or exited.started is None:
        return False
    injected = [each for each in faults if each.hold != "skipped" and each.start <= exited.at]
    outages = [each for each in injected if _cuts_off(trial.base, model, exited.node, each)]
    is_random = trial.episode is None and not trial.is_at_points
    is_restart = any(each.kind in DOWN_KINDS and exited.node in each.targets for each in injected)
    starting_until = exited.started + (_START_UP if is_random and is_restart else 0.0)
    if _has_fault_in_start(trial):
        # The fault waited for a step of the start, however long that took.
        later = (each.start for each in outages if each.start >= exited.started)
        starting_until = min(later, default=starting_until)
    end = -math.inf
    for outage in sorted(outages, key=lambda each: each.start):
        if outage.start > max(starting_until, end):
            # The node had survived its start, and exits because it loses the dependency again.
            return False
        own_end = math.inf if outage.end is None else outage.end
        # A dependency that has been started is not yet ready.
        warm_up = _START_UP if is_random and outage.kind in DOWN_KINDS else 0.0
        if own_end + warm_up >= exited.started:
            end = max(end, own_end + warm_up)
    return exited.at <= end + _GIVING_UP


def _has_fault_in_start(trial: Trial) -> bool:
    if trial.script is None:
        return False
    blocks = (each.body for each in walk(tuple(trial.script)) if isinstance(each, n.Together))
    starts = (e for body in blocks for e in body if isinstance(e, n.Fault) and e.kind == "start")
    return bool(trial.script.at_start) or any(starts)


def _cuts_off(base: BaseScenario, model: FaultModel, node: str, fault: FaultSummary) -> bool:
    """Return whether a fault keeps a node from one of its dependencies."""
    needed = _dependencies(base, model)
    if not needed or fault.kind not in _OUTAGE_KINDS:
        return False
    hits_dependency = any(each.spelling_of(target) for each in needed for target in fault.targets)
    return hits_dependency or (fault.kind in _LINK_KINDS and node in fault.targets)


def _dependencies(base: BaseScenario, model: FaultModel) -> list[FaultModel]:
    """Return the clusters that one needs, directly or not."""
    others = [each for each in base.fault_models if each is not model]
    if not base.is_stack:
        # Without `depends on`, a cluster that no workload calls may serve any other.
        return [each for each in others if not each.is_called]
    names = set(model.dependencies)
    for _ in others:
        names.update(*(each.dependencies for each in others if each.cluster in names))
    return [each for each in others if each.cluster in names]


def _model_of(base: BaseScenario, node: str) -> FaultModel | None:
    return next((each for each in base.fault_models if each.spelling_of(node)), None)
