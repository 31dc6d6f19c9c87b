"""The incidents that a scenario injects by calling the library `planc/incidents`."""

from collections.abc import Iterator

from planc import model as m
from planc.vocabulary import incident_library
from planc.vocabulary.incident_definition import Incident
from planc_host import bundled_libraries


def library_incidents(plan: m.Plan, scenario: m.Scenario) -> Iterator[tuple[Incident, str]]:
    """Yield each incident with the name of its cluster, unless a variable stands for that."""
    for use in m.walk_scenario(plan, scenario):
        if not isinstance(use, m.FaultUse):
            continue
        path, _, block = use.key.rpartition("#")
        incident = incident_library.TIMED.get(block)
        if bundled_libraries.written(path) != incident_library.PATH or incident is None:
            continue
        match use.arguments[0]:
            case m.Reference(means="cluster", name=cluster):
                yield incident, cluster
