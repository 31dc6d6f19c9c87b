"""Which declarations make a GET a write."""

from types import SimpleNamespace

import pytest

import planc_runtime.api as planc
from planc_runtime.engine.clients.sent_operations import is_read, only_reads


@pytest.mark.parametrize(
    ("role", "doubt", "reads"), [("other", True, False), ("other", None, True), ("key", True, True)]
)
def test_a_link_with_a_unique_value_and_an_unknown_outcome_is_a_write(role, doubt, reads) -> None:
    request = planc.http("GET", "/close")
    link = planc.operation("close", ["n"], request, unknown_when=doubt, means=f"close({role})")
    client = SimpleNamespace(operations={"close": link})

    assert is_read(client, "close") == only_reads(client, "close") == reads
