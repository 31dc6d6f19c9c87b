"""The runs of a scenario. One run cannot both measure a load and bend it to provoke races."""

from enum import StrEnum

from planc_vocabulary.faults import CRASHES, FAULTS, FREEZING
from planc_vocabulary.measures import ERROR_MEASURES, MEASURES
from planc_vocabulary.scenario_facts import Facts, Feature

_FEWEST_CLIENTS = 4
"""One client cannot race with itself."""


class Run(StrEnum):
    DECLARED = "declared"
    """Sends the load as written, and judges everything."""
    STRESS = "stress"
    """Sends the same requests at other times and on other keys, and judges no measure."""


def default_clients(nodes: int, *, is_counted: bool) -> int:
    """Return the clients that each run gives to a workload without a `clients` line.

    A load with a number of `operations` is a script, which may rely on the order of its requests.
    """
    return 1 if is_counted else max(_FEWEST_CLIENTS, nodes)


def default_clients_of_running_system(facts: Facts, run: Run, *, is_counted: bool) -> int:
    """Such a system gets more than one client only for races, and never more for more nodes."""
    provokes_races = run is Run.STRESS and bool(facts.properties)
    return default_clients(1, is_counted=is_counted) if provokes_races else 1


def has_sides(facts: Facts) -> bool:
    """Return whether a scenario checks its history under a fault that may divide a cluster."""
    is_checked = bool(facts.properties) or Feature.DURABILITY in facts.features
    kinds = (FAULTS[each] for each in facts.faults if each in FAULTS)
    divides = any(e.kind in FREEZING or (e.category == "link" and e.lasts) for e in kinds)
    return is_checked and divides and bool(facts.workloads)


def may_go_side_by_side(facts: Facts, *, stress: bool) -> bool:
    """Return whether a scenario has two runs, and no measure that a neighbour would distort."""
    has_two = len(runs_for(facts, stress=stress)) > 1
    return has_two and not any(MEASURES[each].is_of_speed for each in facts.measures)


def runs_for(facts: Facts, *, stress: bool) -> tuple[Run, ...]:
    """Return the runs that a scenario needs, in order.

    A declared run also follows a stress run that could not decide an expectation.
    """
    # A node must start and serve again after a crash, whatever it has interrupted.
    has_invariants = Feature.CHECK in facts.features or not CRASHES.isdisjoint(facts.faults)
    # Without a fault, a limit on errors asks whether requests can break each other.
    has_invariants |= not facts.faults and not ERROR_MEASURES.isdisjoint(facts.measures)
    # The loads of `find largest` depend on its measures.
    has_fixed_load = bool(facts.workloads) and Feature.FIND_LARGEST not in facts.features
    if not (stress and has_invariants and has_fixed_load):
        return (Run.DECLARED,)
    return (Run.STRESS, Run.DECLARED) if facts.measures else (Run.STRESS,)
