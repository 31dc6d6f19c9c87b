"""The scenarios of a cluster's first plan, each with the promises that it tests."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from planc.optional.init.cluster.cluster_client import ClusterClient
from planc.vocabulary.data_kinds import DataKind
from planc_vocabulary.rolled_back import FLUSH

_ACTION = "at 2s {\n      compact()\n      wait 2s\n    }"
_MAJORITY = "invariant always majority_serves(store, 20s)"
"""The bound allows for several elections of a system whose failover takes 5 to 10 s."""


class _Scenario(NamedTuple):
    title: str
    incidents: str
    needs_leader: bool = True
    promise: str = ""
    keeps_majority: bool = True
    begins_synced: bool = True


def _in_turn(*incidents: str) -> str:
    return f"for incident in [{', '.join(incidents)}] {{\nincident(store)\n}}"


_SCENARIOS = (
    _Scenario("the leader is cut off", "leader_alone(store)"),
    # A resumed leader is wrong only for an instant, which one stall often misses.
    _Scenario("the leader stalls", "repeat 5 times {\nstalled_leader(store)\n}"),
    _Scenario(
        "the leader loses some links",
        _in_turn("deaf_leader", "mute_leader", "bridge_partition"),
        keeps_majority=False,
    ),
    _Scenario("a follower falls behind", _in_turn("follower_alone", "lagging_follower")),
    _Scenario(
        "each node is cut off or stalls, and all crash",
        _in_turn("node_alone", "stalled_node", "all_crash"),
        needs_leader=False,
    ),
    # The power cuts have their own scenarios, because not every host can inject them.
    _Scenario(
        "all nodes lose power",
        "all_lose_power(store)",
        needs_leader=False,
        promise="acknowledged writes survive a power cut of all nodes",
        keeps_majority=False,
    ),
    _Scenario(
        "the next leader loses power",
        "next_leader_loses_power(store)",
        promise="they survive a power cut of one node that must then lead",
    ),
    # Many systems fail this one by not starting again, which would hide the checks of the data.
    _Scenario(
        "all nodes lose power after their first start",
        "all_lose_power(store)",
        needs_leader=False,
        promise="the files of the first start survive too. The other scenarios sync them",
        keeps_majority=False,
        begins_synced=False,
    ),
)


def scenario_lines(client: ClusterClient) -> Iterator[str]:
    data, set_up = client.data, client.set_up
    yield ""
    yield "# Promise: the majority serves within 20 s while a minority is away (`majority_serves`)."
    for each in _SCENARIOS:
        if data.has_leader or not each.needs_leader:
            yield from [f"# Promise: {each.promise}."] if each.promise else []
            yield from (*_scenario(each, data, set_up), "")
    node = "leader(store)" if data.has_leader else "n1"
    request = f'http POST "{{url({node}, http)}}/compact"'
    if client.port != "http":
        request = f"call kv.compact() on {node}"
    example = (
        "Name what your operators do, such as compacting, upgrading or replacing a member.",
        "`planc hunt` runs each action alone, with a fault in the middle, and at random.",
        "",
        "steps compact {",
        f"  wait until {request} within 20s",
        "}",
        "",
        *_scenario(_Scenario("operators compact the log", _ACTION), data, set_up),
    )
    yield from (f"# {line}".rstrip() for line in "\n".join(example).splitlines())


def _scenario(scenario: _Scenario, data: DataKind, set_up: Sequence[str]) -> Iterator[str]:
    if data.has_leader:
        body = ["wait until count(leaders(store)) == 1 within 30s", *set_up]
    else:
        body = [*set_up, "wait until call kv.read() within 30s"]
    body += [f'exec "{FLUSH}" on store'] if scenario.begins_synced else []
    body += [_MAJORITY] if scenario.keeps_majority else []
    body += ["run traffic {", f"  {scenario.incidents}", "}"]
    body += (f"expect {check}" for check in data.checks)
    yield from (f'scenario "{scenario.title}" {{', *(f"  {line}" for line in body), "}")
