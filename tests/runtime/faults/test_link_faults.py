"""Tests of the links that a fault affects, and of a cluster's baseline network."""

import asyncio
import json
from typing import Any
from unittest.mock import Mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc_runtime.backend_support.fault_handles import CallbackHandle
from planc_runtime.backends.sim.faults.fault_handles import impair_links
from planc_runtime.backends.sim.networking.network import Network
from planc_runtime.backends.sim.networking.network_link import RTO_MAX, next_attempt
from planc_runtime.faults.link_faults import both_ways, one_way
from planc_runtime.faults.link_faults_for_new_clients import ExtendableHandle
from planc_runtime.interfaces.fault_evidence import Evidence, installed
from planc_runtime.interfaces.fault_rules import LinkRule, LinkSet

names = st.lists(st.sampled_from("abcdef"), unique=True)


@given(names, names)
def test_links_between_hosts(left: list[str], right: list[str]) -> None:
    there = one_way(left, right)
    assert there == {(a, b) for a in left for b in right} - {(a, a) for a in left}
    assert both_ways(left, right) == there | {(b, a) for a, b in there}


@given(st.floats(0.0, 20.0), st.floats(0.0, 20.0), st.floats(0.01, 2.0))
def test_a_limited_back_off_never_waits_longer(since: float, cut: float, longest: float) -> None:
    healed = since + cut
    attempt = next_attempt(since, healed, longest)
    assert healed <= attempt <= healed + longest + 1e-9
    assert next_attempt(since, healed) <= healed + RTO_MAX + 1e-9


def test_a_cluster_has_the_links_that_its_plan_gives_it(
    project: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    laid: list[tuple[list[tuple[str, str]], LinkRule]] = []
    impair = Network.impair

    def spy(self: Network, links: Any, rule: LinkRule, ports: Any = None) -> Any:
        laid.append((sorted(links), rule))
        return impair(self, links, rule, ports)

    monkeypatch.setattr(Network, "impair", spy)
    path = project.scenario("await s.wait(0.1)")
    text = path.read_text()
    more = "planc.nodes(2, tiny), links=planc.links(0.02, 0.005, 0.01, 1e6), retransmit=0.5"
    path.write_text(text.replace("planc.nodes(3, tiny)", more))
    assert project.run(path).verdict.value == "passed"
    rule = LinkRule(delay=0.02, jitter=0.005, loss=0.01, rate=1e6, retransmit=0.5)
    assert laid == [([("n1", "n2"), ("n2", "n1")], rule)]


@pytest.mark.parametrize(
    ("fault", "reached"),
    [
        ('planc.isolate(planc.node(store, "n1"))', False),
        ('planc.refuse(planc.node(store, "n1"))', False),
        ('planc.partition(planc.node(store, "n1"), planc.others())', True),
    ],
)
def test_link_faults_extend_to_later_clients(project: Any, fault: str, reached: bool) -> None:
    """Only n1 responds. A partition separates the nodes that it names, and no clients."""
    path = project.scenario(
        f"""
        await s.do({fault})
        async with s.run(load, seconds=3.0) as run:
            pass
        """
    )
    summary = project.run(path)
    events = (project.folder / "events.jsonl").read_text().splitlines()
    fault_events = [event for event in map(json.loads, events) if event["kind"] == "fault"]
    assert [event["phase"] for event in fault_events] == [
        "start",
        *([] if reached else ["reach"]),
        "end",
    ]
    assert summary.faults[0].healed
    history = map(json.loads, (project.folder / "history.jsonl").read_text().splitlines())
    assert any(each["outcome"] == "ok" for each in history if each["workload"]) == reached
    assert ("; later: " in summary.faults[0].proof) != reached


def test_link_faults_extend_to_the_host_of_steps(project: Any) -> None:
    path = project.scenario(
        """
        n1 = planc.node(store, "n1")
        await s.do(planc.slow(planc.links_of(n1), 0.2))
        reply = await s.http("GET", planc.text(planc.url(n1, "http"), "/health"))
        await s.expect(reply["latency"] >= 0.4)
        await s.do(planc.heal())
        reply = await s.http("GET", planc.text(planc.url(n1, "http"), "/health"))
        await s.expect(reply["latency"] < 0.1)
        """
    )
    summary = project.run(path)
    assert summary.verdict.value == "passed", summary.because


def test_a_fault_that_is_healed_during_its_extension_is_healed_there_too() -> None:
    laid, healed = [], []

    def lease(name: str) -> CallbackHandle:
        async def heal() -> Evidence:
            healed.append(name)
            return installed(f"{name} is free")

        return CallbackHandle(installed(name), heal)

    async def lay(pairs: Any) -> CallbackHandle:
        laid.append(sorted(pairs))
        await asyncio.sleep(0)
        return lease("late")

    async def play() -> None:
        links = ExtendableHandle(
            lease("early"), ["old"], lambda new: frozenset(("n1", n) for n in new), lay
        )
        assert not links.misses(["old"])
        _, healing = await asyncio.gather(links.extend(["old", "new"]), links.heal())
        assert healing.proof == "early is free"
        assert await links.extend(["newer"]) is None

    asyncio.run(play())
    assert laid == [[("n1", "new")]]
    assert healed == ["early", "late"]


def test_silence_is_not_called_a_refusal(project: Any) -> None:
    path = project.scenario(
        """
        n1 = planc.node(store, "n1")
        await s.do(planc.isolate(n1))
        reply = await s.call(kv, "read", "a", on=n1)
        await s.expect(reply["outcome"] == "fail")
        await s.expect(reply["error"] == "no connection")
        await s.do(planc.heal())
        await s.do(planc.refuse(n1))
        reply = await s.call(kv, "read", "a", on=n1)
        await s.expect(reply["outcome"] == "fail")
        await s.expect(reply["error"] == "connection refused")
        """
    )
    summary = project.run(path)
    assert summary.verdict.value == "passed", summary.because


@given(st.lists(st.tuples(names, names), max_size=3), names)
def test_a_link_set_behaves_like_the_set_of_its_pairs(
    groups: list[tuple[list[str], list[str]]], hosts: list[str]
) -> None:
    links = LinkSet(groups)
    pairs = {(a, b) for sources, targets in groups for a in sources for b in targets if a != b}
    assert (sorted(links), len(links)) == (sorted(pairs), len(pairs))
    assert {(a, b) for a in "abcdef" for b in "abcdef" if (a, b) in links} == pairs
    assert links.to(hosts) == {(a, b) for a, b in pairs if b in hosts}
    assert links.touching(hosts) == {pair for pair in pairs if {*pair} & {*hosts}}


def test_a_simulated_partition_builds_only_the_links_that_are_used() -> None:
    loop = Mock(now=0.0, rearrange=lambda due: [])
    network, hosts = Network(loop, "seed"), [f"n{number}" for number in range(10_000)]
    used_before = network.link("n0", "n9999")
    handle = impair_links(network, both_ways(hosts[:5_000], hosts[5_000:]), LinkRule(cut=True))
    links = [used_before, network.link("n9999", "n1"), network.link("n0", "n1")]
    assert [each.stops for each in links] == [True, True, False]
    assert handle.evidence.data["links"] == 50_000_000
    asyncio.run(handle.heal())
    assert not any(each.stops for each in (*links, network.link("n2", "n9998")))
    assert len(network.traffic()) == 4
