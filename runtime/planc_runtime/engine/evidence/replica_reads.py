"""The final reads at each replica, which the tag `every-replica` adds."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.clients.factory import may_choose_node
from planc_runtime.engine.evidence.key_reader import PAUSE, RECOVERY_TIMEOUT, KeyReader
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.history.windows import CONVERGENCE
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.results.summary import FaultSummary
from planc_vocabulary.faults import DAMAGING

_REJOIN = 3.0
"""Seconds for which a replica may refuse reads that another follower answers."""
_Keys = Sequence[tuple[Any, ...]]


@dataclass(slots=True)
class ReplicaReport:
    remarks: list[str] = field(default_factory=list)
    doubts: list[str] = field(default_factory=list)
    """Why the checks of the final state cannot pass."""


async def read_each_replica(
    reader: KeyReader, reference: Sequence[Operation], faults: Sequence[FaultSummary]
) -> ReplicaReport:
    """Repeat some final reads at each running node.

    Only the answers that differ enter the history, where the checkers judge them. A follower
    that refuses by design thus leaves no key unread.
    """
    report, name_of = ReplicaReport(), reader.cluster_tag.display_name
    answered = {canonical(read.key): read for read in reference if read.outcome is Outcome.OK}
    keys = [read.args for read in answered.values()]
    reads = await _answers_of_each(reader, keys) if keys else {}
    followers_serve = sum(map(bool, reads.values())) > 1
    for node, own in reads.items():
        must_answer = followers_serve and not _may_be_silent(reader, node, faults)
        if must_answer and not own and (error := await _lasting_error(reader, keys[0], node)):
            report.doubts.append(
                f"{name_of(node)} failed final reads that several other nodes answered: {error}"
            )
    # The lag of a follower that the client never reads from is no stale read.
    deadline = reader.world.now() + (0.0 if may_choose_node(reader.client) else CONVERGENCE)
    for node, own in reads.items():
        if own or followers_serve:
            own.extend(await _answers(reader, _unread(own, answered), node, _REJOIN))
        if own and (unread := _unread(own, answered)):
            report.doubts.append(
                f"{name_of(node)} answered some final reads, but failed {len(unread)} that "
                "another node answered"
            )
        last = await _after_convergence(reader, node, own, answered, deadline)
        for read in last:
            if canonical(read.value) != canonical(answered[canonical(read.key)].value):
                read.ended = -1
                reader.history.end(reader.history.begin(read))
        if _differing(last, answered):
            other = next(iter(answered.values())).display_node
            report.remarks.append(f"the first final reads of {name_of(node)} and {other} differed")
    if silent := [name_of(node) for node, own in reads.items() if not own]:
        report.remarks.append(
            f"the data of {', '.join(silent)} was not checked, because the final reads there "
            "were refused or redirected"
        )
    return report


async def _answers_of_each(reader: KeyReader, keys: _Keys) -> dict[str, list[Operation]]:
    """Ask the nodes side by side, so that a silent one does not hold up the others."""
    reads: dict[str, list[Operation]] = {node: [] for node in reader.running_nodes}

    async def ask(node: str) -> None:
        reads[node] = await _answers(reader, keys, node)

    await run_concurrently(map(ask, reads))
    return reads


def _may_be_silent(reader: KeyReader, name: str, faults: Sequence[FaultSummary]) -> bool:
    """A spare node may be no member, and a node with damaged files is right to refuse."""
    nodes = reader.client_factory.topology.nodes_of(reader.cluster_tag.name or "")
    node = next(each for each in nodes if each.name == name)
    own = (each for each in faults if node.display_name in each.targets and each.kind != "start")
    return node.spare or any(e.end is None or e.kind in DAMAGING for e in own)


async def _lasting_error(reader: KeyReader, key: tuple[Any, ...], node: str) -> str | None:
    """Give a node the time to catch up. A redirect that leads to an answer is no error."""
    trial = replace(reader, history=History())
    await trial.read([key], node, RECOVERY_TIMEOUT)
    last = trial.history.operations[-1]
    return None if last.outcome is Outcome.OK else last.error or "a refusal"


async def _after_convergence(
    reader: KeyReader,
    node: str,
    reads: Sequence[Operation],
    reference: dict[Hashable, Operation],
    deadline: float,
) -> list[Operation]:
    """Return the last answer for each key. An error does not replace an answer."""
    last = {canonical(read.key): read for read in reads}
    while (differing := _differing(last.values(), reference)) and reader.world.now() < deadline:
        await asyncio.sleep(PAUSE)
        last |= {canonical(read.key): read for read in await _answers(reader, differing, node)}
    return sorted(last.values(), key=lambda read: read.invoked)


def _unread(reads: Iterable[Operation], reference: dict[Hashable, Operation]) -> _Keys:
    known = {canonical(read.key) for read in reads}
    return [read.args for key, read in reference.items() if key not in known]


async def _answers(
    reader: KeyReader, keys: _Keys, node: str, retry_for: float = 0.0
) -> list[Operation]:
    trial = replace(reader, history=History())
    await trial.read(keys, node, retry_for)
    return [read for read in trial.history if read.outcome is Outcome.OK and read.node == node]


def _differing(reads: Iterable[Operation], reference: dict[Hashable, Operation]) -> _Keys:
    return [
        read.args for read in reads if _content(read) != _content(reference[canonical(read.key)])
    ]


def _content(read: Operation) -> object:
    """Each replica may list the elements of a set in its own order."""
    is_list = isinstance(read.value, list | tuple)
    return Counter(map(canonical, read.value)) if is_list else canonical(read.value)
