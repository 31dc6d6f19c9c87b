"""The final reads at each replica, which the tag `every-replica` adds."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Hashable, Iterable, Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.clients.factory import may_choose_node
from planc_runtime.engine.evidence.convergence_retries import CONVERGENCE
from planc_runtime.engine.evidence.key_reader import PAUSE, KeyReader
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.operation_outcome import Outcome

_REJOIN = 3.0
"""Seconds for which a replica may refuse reads that another follower answers."""
_Keys = Sequence[tuple[Any, ...]]


async def read_each_replica(reader: KeyReader, reference: Sequence[Operation]) -> list[str]:
    """Repeat some final reads at each running node, and return remarks on the nodes.

    Only the answers that differ enter the history, where the checkers judge them. A follower
    that refuses by design thus leaves no key unread.
    """
    answered = {canonical(read.key): read for read in reference if read.outcome is Outcome.OK}
    keys = [read.args for read in answered.values()]
    if not keys:
        return []
    nodes = reader.running_nodes
    serving = [node for node in nodes if await _answers(reader, keys[:1], node)]
    if len(serving) > 1:
        late = [node for node in nodes if node not in serving]
        serving += [node for node in late if await _answers(reader, keys[:1], node, _REJOIN)]
    # The lag of a follower that the client never reads from is no stale read.
    deadline = reader.world.now() + (0.0 if may_choose_node(reader.client) else CONVERGENCE)
    remarks, name_of = [], reader.cluster_tag.display_name
    for node in serving:
        differing = _differing(await _answers(reader, keys, node), answered)
        while differing and reader.world.now() < deadline:
            await asyncio.sleep(PAUSE)
            differing = _differing(await _answers(reader, differing, node), answered)
        await reader.read(differing, node, retry_for=0.0)
        if differing:
            other = next(iter(answered.values())).display_node
            remarks.append(f"the first final reads of {name_of(node)} and {other} differed")
    if silent := [name_of(node) for node in nodes if node not in serving]:
        remarks.append(
            f"the data of {', '.join(silent)} was not checked, because the final reads there "
            "were refused or redirected"
        )
    return remarks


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
