"""The episodes of a team's own actions: each alone, and then with a fault in the middle."""

from collections.abc import Collection, Iterator
from dataclasses import replace

from planc.hunt.incidents.changes_of_leader import changes_of_leader
from planc.hunt.incidents.opening import EpisodeBuilder
from planc.hunt.plans.syntax_node_helpers import names_in, words_in
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.fault_model import FaultModel
from planc.hunt.scenarios.team_actions import TeamAction
from planc.hunt.schedules.fault_schedule import Schedule, expected_end, sort_by_time
from planc.hunt.trials.trial import Episode, Trial
from planc.vocabulary.functions import MAJORITY_SERVES
from planc.vocabulary.incident_definition import Incident, Peer
from planc.vocabulary.incidents import DURING_ACTIONS

_TAIL = 1000


def action_episodes(base: BaseScenario, unsupported: Collection[str]) -> Iterator[Trial]:
    """Yield a trial without a seed for each episode, in the order in which they should run."""
    for template in DURING_ACTIONS:
        for action in base.actions:
            model = _subject(base, action)
            incident = replace(template, name=template.name.format(action.name))
            builder = EpisodeBuilder(base, _for_roles_of(model, incident), model, unsupported)
            faults = builder.faults_from(action.entry.at)
            if faults or not incident.faults:
                has_crash = any(each.nodes_down for each in faults)
                closing = changes_of_leader(base, model, unsupported) if has_crash else ()
                yield _trial(base, action, incident, model, faults, closing)


def _subject(base: BaseScenario, action: TeamAction) -> FaultModel:
    """Return the cluster that an action names, and otherwise the largest."""
    words = words_in(action.entry.statements)
    return max(base.fault_models, key=lambda e: (bool(words & {e.cluster, *e.nodes}), len(e.nodes)))


def _for_roles_of(model: FaultModel, incident: Incident) -> Incident:
    """Without roles, the first node takes the place of the leader."""
    if model.has_leader:
        return incident
    faults = (replace(e, peer=Peer.ANY) if e.peer is Peer.LEADER else e for e in incident.faults)
    return replace(incident, faults=tuple(faults))


def _trial(
    base: BaseScenario,
    action: TeamAction,
    incident: Incident,
    model: FaultModel,
    faults: Schedule,
    closing: tuple[str, ...],
) -> Trial:
    # The action may have taken another node down at that moment.
    down = max((each.nodes_down for each in faults), default=0)
    down = down and min(down + action.entry.nodes_down, len(model.nodes))
    faults = tuple(replace(each, nodes_down=each.nodes_down and down) for each in faults)
    schedule = sort_by_time([action.entry, *faults])
    is_unclaimed = down > model.max_down or (down > 0 and "crash" not in model.tolerated.kinds)
    is_late = incident.is_variation or base.acts_in_every_trial or is_unclaimed
    return Trial(
        _without_promise_of_majority(base) if closing else base,
        schedule,
        expected_end(schedule) + _TAIL,
        0,
        extra_kind="crash" if is_unclaimed else "",
        episode=Episode(incident, model.cluster, is_late=is_late, closing=closing),
    )


def _without_promise_of_majority(base: BaseScenario) -> BaseScenario:
    """An interrupted change of members may leave too few for a failover, which planc cannot see."""
    invariants = (each for each in base.invariants if MAJORITY_SERVES not in names_in(each))
    return replace(base, invariants=tuple(invariants))
