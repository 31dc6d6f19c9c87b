"""Conformance tests for a backend's network: link faults, UDP, IPv6, multicast and TCP
retransmission.

Node n1 reaches n2 over the impaired link and n3 over a healthy one. The client reaches all nodes.
"""

import asyncio
from typing import cast

from planc_runtime.interfaces.backend import FaultHandle, HasLinks
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs
from planc_runtime.testing.cluster_fixture import ClusterFixture
from planc_runtime.testing.conformance.async_test_decorator import scenario

Pair = tuple[str, str]
THERE: Pair = ("n1", "n2")
BACK: Pair = ("n2", "n1")
FORTH: Pairs = frozenset({THERE})
BOTH: Pairs = frozenset({THERE, BACK})
GROUP, EVERYBODY, GROUP6 = "239.77.0.1", "255.255.255.255", "ff15::77"
_ARRIVAL_TIMEOUT = 10.0
"""Seconds after which a datagram counts as lost, even on a busy host."""


async def _impair(cluster: ClusterFixture, pairs: Pairs, rule: LinkRule) -> FaultHandle:
    assert isinstance(cluster.world, HasLinks)
    fault = await cast(HasLinks, cluster.world).impair(pairs, rule)
    assert fault.evidence.hold is not InjectionStatus.SKIPPED
    return fault


async def _only_the_pair_is_hit(cluster: ClusterFixture) -> None:
    assert await cluster.request("n1", "relay n3 a") == "a"
    assert await cluster.request("n2", "relay n3 b") == "b"
    assert await cluster.request("n3", "relay n2 c") == "c"


class TestLinks:
    @scenario("partition")
    async def test_a_cut_link_lets_nothing_through_and_heals(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2", "n3")
        fault = await _impair(cluster, BOTH, LinkRule(cut=True))
        assert await cluster.is_unresponsive("n1", "relay n2 x", within=1.0)
        assert await cluster.is_unresponsive("n2", "relay n1 x", within=1.0)
        await _only_the_pair_is_hit(cluster)
        await fault.heal()
        assert await cluster.request("n1", "relay n2 x") == "x"

    @scenario("partition")
    async def test_an_open_connection_survives_a_short_cut(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "hold n2")
        fault = await _impair(cluster, BOTH, LinkRule(cut=True))
        waiting = asyncio.ensure_future(cluster.request("n1", "held late", within=30.0))
        await asyncio.sleep(0.5)
        assert not waiting.done()
        await fault.heal()
        assert await waiting == "late"

    @scenario("partition")
    async def test_two_cuts_of_a_pair_heal_one_by_one(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        first = await _impair(cluster, BOTH, LinkRule(cut=True))
        second = await _impair(cluster, BOTH, LinkRule(cut=True))
        await first.heal()
        await first.heal()
        assert await cluster.is_unresponsive("n1", "relay n2 x", within=1.0)
        await second.heal()
        assert await cluster.request("n1", "relay n2 x") == "x"

    @scenario("partition")
    async def test_the_client_can_be_cut_off_like_a_node(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        pairs = frozenset({("client", "n1"), ("n1", "client")})
        fault = await _impair(cluster, pairs, LinkRule(cut=True))
        assert await cluster.is_unresponsive("n1", within=1.0)
        assert await cluster.request("n2", "relay n1 x") == "x"
        await fault.heal()
        assert await cluster.request("n1", "echo x") == "x"

    @scenario("slow")
    async def test_a_slow_link_delays_each_way_and_only_its_own(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2", "n3")
        await cluster.request("n1", "hold n2")
        fault = await _impair(cluster, BOTH, LinkRule(delay=0.2))
        assert await cluster.timed("n1", "held x") >= 0.39
        assert await cluster.fastest("n2", "relay n3 x", 0.39) < 0.39
        await fault.heal()
        assert await cluster.fastest("n1", "held x", 0.39) < 0.39

    @scenario("slow")
    async def test_delays_of_one_link_add_up_and_heal_one_by_one(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "hold n2")
        first = await _impair(cluster, FORTH, LinkRule(delay=0.2))
        second = await _impair(cluster, FORTH, LinkRule(delay=0.4))
        assert await cluster.timed("n1", "held x") >= 0.59
        await second.heal()
        assert 0.19 <= await cluster.fastest("n1", "held x", 0.59) < 0.59
        await first.heal()
        assert await cluster.fastest("n1", "held x", 0.19) < 0.19

    @scenario("refuse")
    async def test_new_connections_are_refused_and_open_ones_continue(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2", "n3")
        await cluster.request("n1", "hold n2")
        fault = await _impair(cluster, FORTH, LinkRule(refuse=True))
        assert "ConnectionRefusedError" in await cluster.request("n1", "relay n2 x")
        assert await cluster.request("n1", "held x") == "x"
        await _only_the_pair_is_hit(cluster)
        await fault.heal()
        assert await cluster.request("n1", "relay n2 x") == "x"

    @scenario("cut")
    async def test_cut_connections_break_and_new_ones_work(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "hold n2")
        fault = await _impair(cluster, BOTH, LinkRule(reset=True))
        assert (await cluster.request("n1", "held x")).startswith("error")
        assert await cluster.request("n1", "relay n2 x") == "x"
        await fault.heal()

    @scenario("limit")
    async def test_a_limited_link_takes_its_time(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "hold n2")
        fault = await _impair(cluster, FORTH, LinkRule(rate=80_000.0))
        text = "x" * 10_000
        assert await cluster.timed("n1", f"held {text}") >= 0.8
        await fault.heal()


class TestDatagrams:
    @scenario("partition")
    async def test_a_one_way_cut_is_one_way(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        fault = await _impair(cluster, FORTH, LinkRule(cut=True))
        assert await _arrivals(cluster, THERE, 5, 0) == []
        assert len(await _arrivals(cluster, BACK, 5, 5)) == 5
        await fault.heal()
        assert len(await _arrivals(cluster, THERE, 5, 5)) == 5

    @scenario("drop")
    async def test_some_are_dropped(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        fault = await _impair(cluster, FORTH, LinkRule(loss=0.5))
        assert 50 < len(await _arrivals(cluster, THERE, 200, 51)) < 150
        await fault.heal()
        assert len(await _arrivals(cluster, BACK, 20, 20)) == 20

    @scenario("duplicate")
    async def test_all_are_duplicated(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await _impair(cluster, FORTH, LinkRule(duplicate=1.0))
        arrived = await _arrivals(cluster, THERE, 10, 20)
        assert sorted(arrived) == sorted([f"n1:{number}" for number in range(10)] * 2)

    @scenario("reorder", "slow")
    async def test_some_overtake_others(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await _impair(cluster, FORTH, LinkRule(reorder=0.3, delay=0.02))
        arrived = await _arrivals(cluster, THERE, 50, 50)
        sent = [f"n1:{number}" for number in range(50)]
        assert sorted(arrived) == sorted(sent)
        assert arrived != sent

    @scenario("corrupt")
    async def test_a_corrupted_one_does_not_arrive_as_it_was_sent(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2")
        fault = await _impair(cluster, FORTH, LinkRule(corrupt=1.0))
        arrived = await _arrivals(cluster, THERE, 20, 0)
        assert set(arrived) <= {"damaged"}
        await fault.heal()


class TestIPv6:
    @scenario("ipv6")
    async def test_nodes_reach_each_other_by_both_protocols(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        assert await cluster.request("n1", "relay6 n2 x") == "x"
        assert await cluster.request("n1", "relay n2 x") == "x"
        assert len(await _arrivals(cluster, THERE, 5, 5, "send6")) == 5

    @scenario("ipv6", "partition")
    async def test_a_cut_holds_for_both_protocols(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2", "n3")
        fault = await _impair(cluster, BOTH, LinkRule(cut=True))
        assert await cluster.is_unresponsive("n1", "relay6 n2 x", within=1.0)
        assert await _arrivals(cluster, THERE, 5, 0, "send6") == []
        assert await cluster.request("n1", "relay6 n3 x") == "x"
        await fault.heal()
        assert await cluster.request("n1", "relay6 n2 x") == "x"

    @scenario("ipv6", "slow")
    async def test_a_slow_link_is_slow_for_both_protocols(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2", "n3")
        await cluster.request("n1", "hold6 n2")
        fault = await _impair(cluster, BOTH, LinkRule(delay=0.2))
        assert await cluster.timed("n1", "held x") >= 0.39
        assert await cluster.fastest("n2", "relay6 n3 x", 0.39) < 0.39
        await fault.heal()
        assert await cluster.fastest("n1", "held x", 0.39) < 0.39

    @scenario("ipv6", "drop", "corrupt")
    async def test_datagrams_are_lost_and_damaged_as_well(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        loss = await _impair(cluster, FORTH, LinkRule(loss=0.5))
        assert 50 < len(await _arrivals(cluster, THERE, 200, 51, "send6")) < 150
        await loss.heal()
        damage = await _impair(cluster, FORTH, LinkRule(corrupt=1.0))
        assert set(await _arrivals(cluster, THERE, 20, 0, "send6")) <= {"damaged"}
        await damage.heal()

    @scenario("ipv6", "refuse")
    async def test_connections_are_refused_by_both_protocols(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2", "n3")
        fault = await _impair(cluster, FORTH, LinkRule(refuse=True))
        assert "ConnectionRefusedError" in await cluster.request("n1", "relay6 n2 x")
        assert await cluster.request("n3", "relay6 n2 x") == "x"
        await fault.heal()
        assert await cluster.request("n1", "relay6 n2 x") == "x"

    @scenario("ipv6", "cut")
    async def test_connections_of_both_protocols_break(self, cluster: ClusterFixture) -> None:
        await cluster.start("n1", "n2")
        await cluster.request("n1", "hold6 n2")
        fault = await _impair(cluster, BOTH, LinkRule(reset=True))
        assert (await cluster.request("n1", "held x")).startswith("error")
        await fault.heal()
        assert await cluster.request("n1", "relay6 n2 x") == "x"


class TestMulticast:
    """Node n1 sends to a group. Its link to n2 is faulty, and its link to n3 is healthy."""

    @scenario("multicast")
    async def test_a_group_and_a_broadcast_reach_all_who_listen(
        self, cluster: ClusterFixture
    ) -> None:
        await cluster.start("n1", "n2", "n3")
        await cluster.request("n2", f"listen {GROUP}")
        assert await _group_arrivals(cluster, GROUP, (5, 0)) == (5, 0)
        for name in ("n2", "n3"):
            await cluster.request(name, f"listen {EVERYBODY}")
        assert await _group_arrivals(cluster, EVERYBODY, (5, 5)) == (5, 5)

    @scenario("multicast", "partition")
    async def test_only_the_partitioned_receiver_gets_nothing(
        self, cluster: ClusterFixture
    ) -> None:
        await _listening(cluster, GROUP)
        fault = await _impair(cluster, FORTH, LinkRule(cut=True))
        assert await _group_arrivals(cluster, GROUP, (0, 5)) == (0, 5)
        await fault.heal()
        assert await _group_arrivals(cluster, GROUP, (5, 5)) == (5, 5)

    @scenario("multicast", "slow")
    async def test_it_comes_late_over_a_slow_link_and_only_there(
        self, cluster: ClusterFixture
    ) -> None:
        await _listening(cluster, EVERYBODY)
        fault = await _impair(cluster, FORTH, LinkRule(delay=1.5))
        started_at = cluster.world.now()
        await cluster.request("n1", f"shout {EVERYBODY} 5")
        await _received(cluster, "n3", 5)
        early = len(await _received(cluster, "n2", 0))
        assert early == 0 or cluster.world.now() - started_at >= 1.5
        await _received(cluster, "n2", 5)
        assert cluster.world.now() - started_at >= 1.5
        await fault.heal()
        assert await _group_arrivals(cluster, EVERYBODY, (5, 5)) == (5, 5)

    @scenario("multicast", "drop", "duplicate")
    async def test_it_is_lost_and_doubled_for_one_receiver_alone(
        self, cluster: ClusterFixture
    ) -> None:
        await _listening(cluster, GROUP)
        loss = await _impair(cluster, FORTH, LinkRule(loss=0.5))
        some, all_of_them = await _group_arrivals(cluster, GROUP, (51, 200), 200)
        assert 50 < some < 150
        assert all_of_them == 200
        await loss.heal()
        twice = await _impair(cluster, FORTH, LinkRule(duplicate=1.0))
        assert await _group_arrivals(cluster, GROUP, (20, 10), 10) == (20, 10)
        await twice.heal()

    @scenario("multicast", "partition", "slow")
    async def test_a_slow_link_that_is_cut_is_cut_until_healed(
        self, cluster: ClusterFixture
    ) -> None:
        await _listening(cluster, GROUP)
        await _impair(cluster, FORTH, LinkRule(delay=0.1))
        cut = await _impair(cluster, FORTH, LinkRule(cut=True))
        assert await _group_arrivals(cluster, GROUP, (0, 5)) == (0, 5)
        await cut.heal()
        assert await _group_arrivals(cluster, GROUP, (5, 5)) == (5, 5)

    @scenario("multicast", "ipv6", "partition", "slow")
    async def test_groups_of_ipv6_are_no_different(self, cluster: ClusterFixture) -> None:
        await _listening(cluster, GROUP6)
        slow = await _impair(cluster, FORTH, LinkRule(delay=0.1))
        assert await _group_arrivals(cluster, GROUP6, (5, 5)) == (5, 5)
        await slow.heal()
        cut = await _impair(cluster, FORTH, LinkRule(cut=True))
        assert await _group_arrivals(cluster, GROUP6, (0, 5)) == (0, 5)
        await cut.heal()


async def _listening(cluster: ClusterFixture, group: str) -> None:
    await cluster.start("n1", "n2", "n3")
    for name in ("n2", "n3"):
        await cluster.request(name, f"listen {group}")


async def _group_arrivals(
    cluster: ClusterFixture, group: str, expected: tuple[int, int], sent: int = 5
) -> tuple[int, int]:
    """Send from n1 to a group, and return how many datagrams n2 and n3 received.

    Wait for the `expected` counts first and then a little longer, so that any excess shows up too.
    """
    names = ("n2", "n3")
    before = [len(await _received(cluster, name, 0)) for name in names]
    await cluster.request("n1", f"shout {group} {sent}")
    for name, already, more in zip(names, before, expected, strict=True):
        await _received(cluster, name, already + more)
    await cluster.settle()
    after = [len(await _received(cluster, name, 0)) for name in names]
    return after[0] - before[0], after[1] - before[1]


async def _received(cluster: ClusterFixture, name: str, count: int) -> list[str]:
    """Return the datagrams that a node received, once there are `count` or the time is up."""
    deadline = cluster.world.now() + _ARRIVAL_TIMEOUT
    while True:
        late = cluster.world.now() > deadline
        received = (await cluster.request(name, "received")).split()
        if late or len(received) >= count:
            return received
        await asyncio.sleep(0.05)


class TestRetransmission:
    @scenario("retransmit", "partition")
    async def test_a_limited_back_off_ends_soon_after_the_cut(
        self, cluster: ClusterFixture
    ) -> None:
        """By default, TCP retransmits 0.2, 0.6, 1.4, 3.0 and 6.2 seconds after the first
        attempt.
        """
        await cluster.start("n1", "n2")
        limit = await _impair(cluster, BOTH, LinkRule(retransmit=1.0))
        assert limit.evidence.hold is InjectionStatus.INSTALLED
        await cluster.request("n1", "hold n2")
        cut = await _impair(cluster, BOTH, LinkRule(cut=True))
        waiting = asyncio.ensure_future(cluster.request("n1", "held late", within=30.0))
        await asyncio.sleep(3.2)
        await cut.heal()
        healed = cluster.world.now()
        assert await waiting == "late"
        # At most a second plus scheduling delays. Without the limit, it would take at least three.
        assert cluster.world.now() - healed < 2.9
        await limit.heal()


async def _arrivals(
    cluster: ClusterFixture, pair: Pair, sent: int, expected: int, verb: str = "send"
) -> list[str]:
    """Send datagrams and return those that arrived. Wait for `expected`, then a little longer."""
    sender, receiver = pair
    before = len(await _received(cluster, receiver, 0))
    await cluster.request(sender, f"{verb} {receiver} {sent}")
    await _received(cluster, receiver, before + expected)
    await cluster.settle()
    return (await _received(cluster, receiver, 0))[before:]
