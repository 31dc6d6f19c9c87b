"""The fault kinds, measurements and user code that must be available before a scenario runs."""

from collections.abc import Sequence
from dataclasses import dataclass

from planc_runtime.plan.declarations.entities import Client
from planc_vocabulary.faults import ON_PORT
from planc_vocabulary.io_steps import AT_STEP
from planc_vocabulary.measures import MEASURES
from planc_vocabulary.scenario_facts import Facts, Feature


@dataclass(frozen=True, slots=True)
class ScenarioRequirements:
    words: tuple[str, ...] = ()
    """Functions of `planc_runtime.api`: faults, and measures that are read from the nodes."""
    functions: tuple[str, ...] = ()
    """User functions, as "module:function"."""
    clients: tuple[Client, ...] = ()
    """Clients that are declared `over python`."""


def requirements(facts: Facts, user_code: Sequence[str | Client]) -> ScenarioRequirements:
    distinct = dict.fromkeys(user_code)
    functions = tuple(each for each in distinct if isinstance(each, str))
    clients = tuple(each for each in distinct if isinstance(each, Client))
    return ScenarioRequirements(needs_of(facts), functions, clients)


def needs_of(facts: Facts) -> tuple[str, ...]:
    """Return the faults, and the measures that are sampled from nodes, sorted."""
    options = {Feature.ON_PORT: ON_PORT, Feature.AT_STEP: AT_STEP}
    words = [word for feature, word in options.items() if feature in facts.features]
    words += (MEASURES[each].identifier for each in facts.measures if MEASURES[each].of_nodes)
    return tuple(sorted((*facts.faults, *words)))
