"""The incidents that a recorded plan has in its `explore together`, from the table of incidents."""

from collections.abc import Collection

from planc.vocabulary.faults import FAULTS
from planc.vocabulary.incident_definition import Incident, Part
from planc.vocabulary.incidents import INCIDENTS


def race_statements(part: Part, missing: Collection[str]) -> list[str]:
    """Return the templates for one service, except those that need a missing capability."""
    possible = (each.in_races for each in INCIDENTS if _is_possible(each, missing))
    own = (each for each in possible if each is not None and part in each.parts)
    return [each.statement for each in sorted(own, key=lambda each: each.turn)]


def _is_possible(incident: Incident, missing: Collection[str]) -> bool:
    return all(FAULTS[each.kinds[0]].capability not in missing for each in incident.faults)
