"""The statements of an episode that awaits an event, so that its load has no fixed duration."""

from collections.abc import Callable

from planc.hunt.incidents.recreated_keys import recreation_steps
from planc.hunt.plans.syntax_node_helpers import names_in
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.schedules.shared_clusters import is_repeatable
from planc.hunt.trials.trial import Episode, Trial
from planc.syntax import nodes as n
from planc.vocabulary.functions import MAJORITY_SERVES
from planc.vocabulary.incident_definition import Peer, duration_text
from planc.vocabulary.incident_steps import steps_in_turn
from planc.vocabulary.succession_steps import leaderless_steps, succession_steps


def can_await(base: BaseScenario) -> bool:
    """Return whether a load can last as long as its faults. A test command would run only once."""
    return is_repeatable(base) and bool(base.target_load.workloads) and not base.suites


def open_ended_steps(trial: Trial, episode: Episode, text: Callable[[n.Node], str]) -> list[str]:
    """Return the statements in their order, or none if the trial's fixed times are to be used."""
    faults, cluster = episode.incident.faults, episode.victim
    statements = [e for each in trial.schedule for e in each.statements if isinstance(e, n.Fault)]
    if not can_await(trial.base) or episode.incident.has_action or not statements:
        return []
    first = faults[0]
    [model] = (each for each in trial.base.fault_models if each.cluster == cluster)
    if episode.incident.expects_no_errors:
        # The load goes on for as long as the node takes to stop.
        return [text(statements[-1]), f"wait {duration_text(faults[-1].length)}"]
    if episode.incident.recreates_keys:
        return [*recreation_steps(trial.base, model, first.length, [*map(text, statements)])]
    if first.peer is Peer.SUCCESSOR:
        if model.has_leader:
            return [*succession_steps(first, statements[0].kind, cluster)]
        middle = model.nodes[(len(model.nodes) - 1) // 2]
        return [*leaderless_steps(first, statements[0].kind, cluster, middle)]
    # Only a `heal`, unlike the end of a duration, waits until the majority has served.
    awaits_majority = MAJORITY_SERVES in names_in(trial.invariants)
    awaits_majority &= first.peer not in (None, Peer.ALL)
    if first.peer is Peer.EACH and awaits_majority:
        turns = ([(first, each.kind, text(each))] for each in statements)
        return [*steps_in_turn(turn, cluster) for turn in turns]
    # A `restart` without a duration ends at once.
    is_whole = len(faults) == len(statements) and all(e.kind != "restart" for e in statements)
    if is_whole and (awaits_majority or any(each.ends_at_failover for each in faults)):
        pairs = zip(faults, statements, strict=True)
        return [*steps_in_turn(((fault, e.kind, text(e)) for fault, e in pairs), cluster)]
    return []
