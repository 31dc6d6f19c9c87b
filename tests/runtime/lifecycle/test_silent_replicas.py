"""The advice for a replica that cannot be read depends on whether it runs."""

import pytest

from .test_wait_failover import STORE

pytestmark = pytest.mark.process


@pytest.mark.parametrize(
    ("faults", "is_running"),
    [("stop n3", False), ("pause n3", False), ("stop n3; start n3", True)],
)
def test_only_a_node_under_a_fault_needs_a_start(project, faults, is_running):
    text = STORE.replace(":replica", ":store_that_starts_once") + "\nworkload w on c { client kv }"
    summary = project.run(text, f"run w for 100ms; {faults}; expect history is replicas-equal")
    [measured] = [each.measured for each in summary.expectations if "replicas-equal" in each.text]
    assert ("n3 is running, but" in measured) == is_running, measured
    assert ("`start` or `heal` n3" in measured) != is_running, measured
