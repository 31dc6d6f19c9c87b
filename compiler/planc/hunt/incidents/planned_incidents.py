"""The episodes that only repeat what a scenario of the plan does. A hunt tries them last."""

from collections.abc import Sequence

from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.trials.trial import Episode, Trial
from planc.syntax import nodes as n
from planc.vocabulary.incident_definition import Incident, Peer


def is_in_plan(trial: Trial, episode: Episode, bases: Sequence[BaseScenario]) -> bool:
    """Return whether a scenario with the same services and workloads has an episode's faults."""
    if episode.incident.has_action:
        # An action runs alone first, so that its own failure is not blamed on an interruption.
        return False
    load = trial.base.services, trial.base.target_load.workloads
    alike = (each for each in bases if (each.services, each.target_load.workloads) == load)
    return any(
        _calls_library(each, trial, episode) or _spells_out(each, trial, episode) for each in alike
    )


def _calls_library(base: BaseScenario, trial: Trial, episode: Episode) -> bool:
    called = (each for each, cluster in base.library_incidents if cluster == episode.victim)
    return any(e == episode.incident or _is_same_outage(e, trial) for e in called)


def _is_same_outage(called: Incident, trial: Trial) -> bool:
    """An incident such as "crashes" hits all nodes at once if the plans tolerate that."""
    match called.faults, [*fault.statements for fault in trial.schedule]:
        case (fault,), [n.Fault(kind=kind, targets=(n.AllOf(),))]:
            return fault.peer is Peer.ALL and kind in fault.kinds
    return False


def _spells_out(base: BaseScenario, trial: Trial, episode: Episode) -> bool:
    """Return whether an episode is one fault, which the scenario injects for at least as long."""
    incident = episode.incident
    if len(trial.schedule) > 1 or incident.is_idle or episode.is_late:
        return False
    [fault] = trial.schedule
    shortest = 0 if incident.faults[0].ends_at_failover else fault.duration
    return any(
        each.statements == fault.statements and each.duration >= shortest
        for each in base.own_schedule
    )
