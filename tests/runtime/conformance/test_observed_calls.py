"""Tests of the backends that see which nodes use which others."""

import pytest

from planc_runtime.interfaces.backend import HasLinks, HasPortFaults, ObservesCalls
from planc_runtime.interfaces.fault_rules import LinkRule
from planc_runtime.testing.cluster_fixture import ClusterFixture
from planc_runtime.testing.conformance.async_test_decorator import scenario

pytestmark = pytest.mark.system

NODES = ("n1", "n2", "n3")
ALL_LINKS = frozenset((a, b) for a in NODES for b in NODES if a != b)


def _calls(cluster: ClusterFixture) -> set[tuple[str, str]]:
    calls = cluster.world.calls() if isinstance(cluster.world, ObservesCalls) else None
    if calls is None:
        pytest.skip("the backend does not see the traffic between its nodes")
    return set(calls) & ALL_LINKS


class TestObservedCalls:
    @scenario("partition", "on_port")
    async def test_every_attempt_counts_but_no_reply_or_probe(
        self, cluster: ClusterFixture
    ) -> None:
        world = cluster.world
        assert isinstance(world, HasLinks)
        assert isinstance(world, HasPortFaults)
        _calls(cluster)
        await cluster.start(*NODES)
        for rule in (LinkRule(cut=True), LinkRule(refuse=True), LinkRule(delay=0.001)):
            await (await world.impair(ALL_LINKS, rule)).heal()
            await (await world.impair_port(ALL_LINKS, rule, {"n1": 7101})).heal()
        assert _calls(cluster) == set()

        await cluster.request("n1", "relay n2 x")
        assert _calls(cluster) == {("n1", "n2")}

        await world.impair(frozenset({("n1", "n3")}), LinkRule(cut=True))
        await cluster.request("n1", "send n3 1")
        await world.impair(frozenset({("n2", "n3")}), LinkRule(delay=0.001))
        await cluster.request("n2", "relay n3 x")
        await world.impair(frozenset({("n3", "n2")}), LinkRule(refuse=True))
        await cluster.request("n3", "relay n2 x")
        await world.impair_port(frozenset({("n2", "n1")}), LinkRule(cut=True), {"n1": 7101})
        assert await cluster.is_unresponsive("n2", "relay n1 x")
        assert _calls(cluster) == ALL_LINKS - {("n3", "n1")}
