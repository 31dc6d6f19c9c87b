"""The services that a write and its job use, as the packets of one more run show them.

An incident of any other service cannot disturb that write, so its trial is not needed.
"""

import asyncio
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import replace

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.interfaces.client_hosts import ControlsClientHosts, Packet
from planc_runtime.races.act.injection import Incidents
from planc_runtime.races.record.calls import StudiedCall, Write
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.sql_traces import mentions
from planc_runtime.races.record.trials import NoFreshRecords, Round, Trial
from planc_runtime.races.search.series import Series
from planc_runtime.races.study.serial_runs import Runner

_AFTER_ANSWER = 0.3
"""Seconds. A service may empty its cache after it has answered, which no table shows."""


async def needless_incidents(
    runner: Runner, incidents: Incidents, subjects: Sequence[Series]
) -> dict[Series, list[Trial]]:
    """Return the trials in which an incident would hit only what the write does not use.

    A service that no write is seen to use may be behind a Unix socket or a shared folder, so all
    writes keep its incidents.
    """
    trials = {each: [e for e in each.pending if _is_about_write(e)] for each in subjects}
    writes = {each: each.entries[0] for each in subjects if trials[each]}
    if len(writes) < 2 or not any(
        _may_be_unused(incidents, trial, write)
        for e, write in writes.items()
        for trial in trials[e]
    ):
        return {}
    used = {each: await _used_by(runner, incidents, write) for each, write in writes.items()}
    visible = set[str]().union(*filter(None, used.values()))

    def is_needless(trial: Trial, own: set[str]) -> bool:
        assert trial.incident is not None
        return {node.cluster for node in incidents.nodes_of(trial.incident)} <= visible - own

    return {
        subject: [each for each in trials[subject] if is_needless(each, own)]
        for subject, own in used.items()
        if own is not None
    }


def _is_about_write(trial: Trial) -> bool:
    """The others test the stack, as whether a service starts while another one is down."""
    return trial.incident is not None and trial.rank.round is Round.INCIDENTS


def _may_be_unused(incidents: Incidents, trial: Trial, write: StudiedCall) -> bool:
    """The runs are spared if each incident hits a called node, a job or the only database."""
    assert trial.incident is not None
    clusters = {*write.call.clusters} | {e.cluster for e in write.late.commits}
    return not any(
        node.cluster in clusters or list(incidents.services.sql_servers) == [node.machine]
        for node in incidents.nodes_of(trial.incident)
    )


async def _used_by(runner: Runner, incidents: Incidents, write: StudiedCall) -> set[str] | None:
    """Return the clusters, or None if some packets are unknown."""
    topology = incidents.services.topology
    nodes = [each for each in topology.nodes() if each.running]
    if not isinstance(topology.world, ControlsClientHosts) or any(e.external for e in nodes):
        return None
    with suppress(NoFreshRecords, OSError), ExitStack() as stack:
        begun = await runner.begin(write.start)
        captures = {}
        for node in nodes:
            if (capture := topology.world.capture(node.machine)) is None:
                return None
            captures[node] = stack.enter_context(closing(capture))
        run = await runner.then(begun, Write(write))
        await asyncio.sleep(_AFTER_ANSWER)
        run = replace(run, statements=tuple(runner.observer.statements))
        packets: dict[ClusterNode, list[Packet]] = {node: [] for node in nodes}
        for node, capture in captures.items():
            new, has_lost_some = capture.read()
            while new and not has_lost_some:
                packets[node] += new
                new, has_lost_some = capture.read()
            if has_lost_some:
                return None
        if runner.known.has_worked(run):
            return clusters_used_in(run, packets, incidents.services.sql_servers)
    return None


def clusters_used_in(
    run: Run, packets: Mapping[ClusterNode, Iterable[Packet]], sql_servers: Collection[str]
) -> set[str]:
    """Follow the data from the called nodes and from those that do the job."""
    write, at_address = run.writes[0].entry, defaultdict(set)
    for node in packets:
        for address in filter(None, (node.placement.address, node.placement.address6)):
            at_address[address].add(node)
    clusters = {*write.call.clusters} | {e.cluster for e in write.late.commits}
    users = {each.sender for each in run.statements if mentions(each, run.change.tables)}
    # A worker that polls other tables gets answers from the database, but none about this write.
    bystanders = {each.sender for each in run.statements} - users
    reached: set[ClusterNode] = set()
    new = {each for each in packets if each.cluster in clusters or each.machine in users}
    while new:
        reached.add(node := new.pop())
        addresses = {e.peer for e in packets[node] if e.is_sent and (e.head or e.opens)}
        peers = {peer for each in addresses for peer in at_address[each]}
        if node.machine in sql_servers:
            peers = {each for each in peers if each.machine not in bystanders}
        # Nodes that share a network talk without any packet that a capture shows.
        new |= (peers | at_address[node.placement.address]) - reached
    return clusters | {node.cluster for node in reached}
