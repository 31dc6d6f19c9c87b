"""The incidents that the table gives to the `explore together` of a first plan."""

import pytest

from planc.init.recorded_plan.race_incidents import race_statements
from planc.vocabulary.incident_definition import Part


@pytest.mark.parametrize(
    ("part", "missing", "verbs"),
    [
        (Part.ENTRY_POINT, [], "crash"),
        (Part.WORKER, [], "restart crash"),
        (Part.RELAY, [], "pause restart crash"),
        (Part.SQL_SERVER, ["pause"], "restart crash"),
        (Part.END, [], "pause restart isolate"),
        (Part.END, ["cut"], "pause restart"),
        (Part.CONTAINER_WITH_DATA, [], "upgrade"),
    ],
)
def test_a_service_gets_what_suits_it_and_the_host(
    part: Part, missing: list[str], verbs: str
) -> None:
    assert [each.split()[0] for each in race_statements(part, missing)] == verbs.split()
