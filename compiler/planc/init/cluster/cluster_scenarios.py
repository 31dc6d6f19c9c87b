"""The scenarios of a cluster's first plan, each with the promises that it tests."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from planc.init.cluster.cluster_client import ClusterClient
from planc.vocabulary.data_kinds import DataKind
from planc_vocabulary.rolled_back import FLUSH

_ACTION = "at 2s {\n      compact()\n      wait 2s\n    }"
_MAJORITY = "invariant always majority_serves(store, 20s)"
"""The bound allows for several elections of a system whose failover takes 5 to 10 s."""
_MAJORITY_PROMISE = (
    "# Promise: the majority serves within 20 s while a minority is away (`majority_serves`)."
)
_NO_POWER_CUT = (
    "# The nodes keep no files, because no option names {node.data}, so none loses power."
)


class _Scenario(NamedTuple):
    title: str
    incidents: str
    """The statements of one load."""
    turns: str = ""
    """The head of a loop around the load and its checks. With one check at the end, a later
    incident could repair the damage of an earlier one unseen."""
    needs_leader: bool = True
    needs_files: bool = False
    promise: str = ""
    keeps_majority: bool = True
    begins_synced: bool = True


def _in_turn(title: str, *incidents: str) -> _Scenario:
    return _Scenario(title, "incident(store)", f"for incident in [{', '.join(incidents)}]")


_OF_ROLES = (
    _Scenario("the leader is cut off", "leader_alone(store)"),
    # A resumed leader is wrong only for an instant, which one stall often misses.
    _Scenario("the leader stalls", "repeat 5 times {\nstalled_leader(store)\n}"),
    _in_turn(
        "the leader loses some links", "deaf_leader", "mute_leader", "bridge_partition"
    )._replace(keeps_majority=False),
    _in_turn("a follower falls behind", "follower_alone", "lagging_follower"),
)
_OF_ALL_NODES = (
    _Scenario(
        "all nodes crash",
        "all_crash(store)",
        needs_leader=False,
        promise="the data is not only in the memory of the nodes",
        keeps_majority=False,
    ),
    # The power cuts have their own scenarios, because not every host can inject them.
    _Scenario(
        "all nodes lose power",
        "all_lose_power(store)",
        needs_leader=False,
        needs_files=True,
        promise="acknowledged writes survive a power cut of all nodes",
        keeps_majority=False,
    ),
    _Scenario(
        "the next leader loses power",
        "next_leader_loses_power(store)",
        needs_files=True,
        promise="they survive a power cut of one node that must then lead",
    ),
    # Many systems fail this one by not starting again, which would hide the checks of the data.
    _Scenario(
        "all nodes lose power after their first start",
        "all_lose_power(store)",
        needs_leader=False,
        needs_files=True,
        promise="the files of the first start survive too. The other scenarios sync them",
        keeps_majority=False,
        begins_synced=False,
    ),
)


def _of_each_node(stores: Sequence[str]) -> Iterator[_Scenario]:
    if not stores:
        both = _in_turn("each node is cut off or stalls", "node_alone", "stalled_node")
        yield both._replace(needs_leader=False)
        return
    yield _Scenario("each node is cut off", "node_alone(store)", needs_leader=False)
    # A node holds a lock for a few round trips to its store, which a stall would seldom meet.
    slow = "".join(f"at 1s slow links of {each} by 50ms\n" for each in stores)
    yield _Scenario(
        "each node stalls in the middle of its work",
        f"{slow}stalled_node(store)",
        needs_leader=False,
        keeps_majority=False,
    )
    # A connection outlasts a short partition and then delivers everything, so a watch misses
    # nothing until it is reset.
    yield _Scenario(
        "each node loses its connections",
        "lost_requests(member, store)",
        "for member in nodes(store)",
        needs_leader=False,
    )


def scenario_lines(
    client: ClusterClient, stores: Sequence[str], *, keeps_files: bool
) -> Iterator[str]:
    """`stores` are the clusters that the nodes depend on."""
    data, set_up = client.data, client.set_up
    yield ""
    if data.has_changes:
        yield _MAJORITY_PROMISE
    for each in (*_OF_ROLES, *_of_each_node(stores), *_OF_ALL_NODES):
        if (data.has_leader or not each.needs_leader) and (keeps_files or not each.needs_files):
            yield from [f"# Promise: {each.promise}."] if each.promise else []
            yield from (*_scenario(each, data, set_up, keeps_files), "")
    if not keeps_files:
        yield from (_NO_POWER_CUT, "")
    node = "leader(store)" if data.has_leader else "n1"
    request = f'http POST "/compact" on {node}'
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
        *_scenario(_Scenario("operators compact the log", _ACTION), data, set_up, keeps_files),
    )
    yield from (f"# {line}".rstrip() for line in "\n".join(example).splitlines())


def _scenario(
    scenario: _Scenario, data: DataKind, set_up: Sequence[str], keeps_files: bool
) -> Iterator[str]:
    if data.has_leader:
        body = ["wait until count(leaders(store)) == 1 within 30s", *set_up]
    else:
        body = [*set_up, f"wait until call kv.{data.first_call} within 30s"]
    body += [f'exec "{FLUSH}" on store'] if scenario.begins_synced and keeps_files else []
    body += [_MAJORITY] if scenario.keeps_majority and data.has_changes else []
    turn = ["run traffic {", f"  {scenario.incidents}", "}", *data.checks]
    body += [f"{scenario.turns} {{", *turn, "}"] if scenario.turns else turn
    yield from (f'scenario "{scenario.title}" {{', *(f"  {line}" for line in body), "}")
