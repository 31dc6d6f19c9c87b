"""Builder of the account of a failed check: its last right answer and its first wrong one."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice

from planc_runtime.checkers.account.expected_data import ExpectedData, expected_data, missed_by
from planc_runtime.checkers.key_histories import key_histories
from planc_runtime.checkers.message_history_extraction import TAKES, channels
from planc_runtime.checkers.operation_formatting import action, describe
from planc_runtime.checkers.realtime_order import completion, invocation, precedes
from planc_runtime.checkers.single_steps import as_single_steps
from planc_runtime.checkers.witnesses import at_edge_of_loss, last_known_good, spread, witness_of
from planc_runtime.history import History, Operation, Verdict
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.witness import Answer, Witness
from planc_vocabulary.final_read_properties import OF_FINAL_STATE

_OF_WRITES = {"linearizable", *OF_FINAL_STATE} - {"ordered-per-sender"}
"""The properties that a missed write violates."""
_LAG = 1.0
"""A check of the final state allows replicas to lag. So a node that has never returned a write may
miss it for this many seconds before its answer counts as the first wrong one."""
_SAMPLE = 20
"""So many values of a key show whether the client reads what it has written."""

_Nodes = set[str | None]


@dataclass(frozen=True, slots=True)
class _Miss:
    """A read that lacks acknowledged writes."""

    data: ExpectedData
    read: Operation
    writes: Sequence[Operation]


def with_account(prop: str, verdict: Verdict, history: History) -> Verdict:
    """Add the account to a failure in which a read lacks an acknowledged write.

    The account of any other violation has the operations of its counterexample.
    """
    proof = verdict.data.get("evidence")
    if not proof or prop not in _OF_WRITES:
        return verdict
    history = as_single_steps(normalize_history(history))
    if any(each.f in TAKES for each in history):
        witness = _of_lost_message(history) if verdict.data.get("lost") else None
        return replace(verdict, witness=witness)
    keys = data_of_keys(history)
    if prop == "linearizable":
        culprits = {each["id"] for each in proof["operations"] if each["culprit"]}
        witness = _of_invalid_read(keys, culprits, proof["against"], history)
    else:
        witness = _of_lasting_loss(keys, {*verdict.data["operations"], proof["against"]})
    if witness and not any(map(_is_read_back, keys)):
        witness = replace(witness, is_never_read_back=True)
    return replace(verdict, witness=witness)


def data_of_keys(history: History) -> list[ExpectedData]:
    return [data for key in key_histories(history).values() if (data := expected_data(key))]


def request_text(write: Operation) -> str:
    return f"client {write.process} {action(write)}"


def _misses(keys: Sequence[ExpectedData], reads: Collection[int | None]) -> Iterator[_Miss]:
    for data in keys:
        for read in data.reads:
            if read.index in reads and (writes := missed_by(data, read)):
                yield _Miss(data, read, writes)


def _of_invalid_read(
    keys: Sequence[ExpectedData], culprits: set[int], against: int | None, history: History
) -> Witness | None:
    """The checker has already chosen the earliest wrong answer."""
    others = [each for each in history if each.index == against]
    wrong = [each for each in history if each.index in culprits]
    if others and wrong and not precedes(others[0], wrong[0]):
        return None  # It has returned a write that failed, or that had not begun.
    miss = next(_misses(keys, culprits), None) or _proven_miss(keys, culprits, against)
    if miss is None:
        return None
    named = (each for each in miss.writes if each.index == against)
    write = next(named, None) or _at_edge(miss)
    return _account(keys, miss.data, write, miss.read, witness_of(write, miss.writes))


def _proven_miss(
    keys: Sequence[ExpectedData], culprits: set[int], against: int | None
) -> _Miss | None:
    """Return the write that the checker names, or that the read which it names has returned."""
    for data in keys:
        witnesses = [each for each in data.reads if each.index == against]
        for wrong in (each for each in data.reads if each.index in culprits):
            for write in reversed(data.attempts):
                is_named = write.index == against or any(data.shows(e, write) for e in witnesses)
                if is_named and not data.shows(wrong, write):
                    data.require(write, wrong)
                    return _Miss(data, wrong, [write]) if data.lacks(wrong, write) else None
    return None


def _of_lasting_loss(keys: Sequence[ExpectedData], proof: Collection[int | None]) -> Witness | None:
    misses = list(_misses(keys, proof))
    if not misses:
        return None
    by_key: dict[int, list[_Miss]] = {}
    for miss in misses:
        by_key.setdefault(id(miss.data), []).append(miss)
    # Each of a register's writes is lost with the last one, which is the nearest to the loss.
    lost = {id(write): (write, miss) for miss in misses for write in _distinct(miss)}
    onsets = [_onset(each) for each in by_key.values()]
    intact = (w for data in keys for w in _read_back_finally(data) if id(w) not in lost)
    seen = min(each.read.invoked for each in onsets)
    harmed = [each for each, _ in lost.values()]
    edge, witness = at_edge_of_loss(harmed, intact, seen, pending=0)
    losses = [_period(write, by_key[id(lost[id(write)][1].data)]) for write in spread(harmed)]
    witness = replace(witness, losses=losses)
    if seen_early := [each for each in onsets if each.read.f != "final_read"]:
        first = min(seen_early, key=lambda each: completion(each.read))
        write = _at_edge(first)
        # A node may have stopped taking writes well before the first one that a client missed.
        earliest = min(edge, write, key=invocation)
        witness = replace(witness_of(write, harmed), losses=losses, lost=len(harmed))
        return _account(keys, first.data, write, first.read, witness, earliest)
    # All final reads see the same state, so their order says nothing about the order of the losses.
    data = lost[id(edge)][1].data
    return _account(keys, data, edge, _first_wrong(data, edge, by_key[id(data)]), witness)


def _period(write: Operation, misses: Sequence[_Miss]) -> tuple[float, float]:
    """Return the time in which a write was lost."""
    wrong = _first_wrong(misses[0].data, write, misses)
    return write.invoked, wrong.completed or wrong.invoked


def _at_edge(miss: _Miss) -> Operation:
    """Return the first missed write, or the last one if all earlier data is gone too."""
    first = min(miss.writes, key=invocation)
    return first if _held_before(miss.data, miss.read, first) else max(miss.writes, key=invocation)


def _held_before(data: ExpectedData, read: Operation, write: Operation) -> list[float]:
    """Return the start times of the earlier writes that a read still returns."""
    return [e.invoked for e in data.changes if e.invoked < write.invoked and data.shows(read, e)]


def _distinct(miss: _Miss) -> Sequence[Operation]:
    """Return all lost elements of a collection, but only the last write of a single value."""
    return [max(miss.writes, key=invocation)] if miss.data.value(miss.read) else miss.writes


def _onset(misses: Sequence[_Miss]) -> _Miss:
    """Return the first answer that shows the loss of one key."""
    data = misses[0].data
    lost = {id(write): write for miss in misses for write in miss.writes}
    read = _first_wrong(data, min(lost.values(), key=completion), misses)
    return _Miss(data, read, [each for each in lost.values() if data.lacks(read, each)])


def _first_wrong(data: ExpectedData, write: Operation, misses: Sequence[_Miss]) -> Operation:
    """Return the first wrong answer after which no node that finally lacks a write had it."""
    finals = [each.read for each in misses if data.lacks(each.read, write)]
    final = min(finals, key=completion)
    nodes = {each.display_node for each in finals}
    later = [e for e in data.reads if precedes(write, e) and completion(e) <= completion(final)]
    right = [each for each in later if not data.lacks(each, write)]
    had_it = {each.display_node for each in right}
    since = max((e.invoked for e in right if e.display_node in nodes), default=write.invoked)
    recovered = {each.display_node: each.invoked for each in right}
    for read in later:
        node = read.display_node
        is_lasting = read.invoked > max(since, recovered.get(node, since))
        may_lag = node not in had_it and read.invoked < completion(write)[0] + _LAG
        if is_lasting and not may_lag and data.lacks(read, write):
            return read
    return final


def _account(
    keys: Sequence[ExpectedData],
    data: ExpectedData,
    write: Operation,
    wrong: Operation,
    witness: Witness,
    first_missed: Operation | None = None,
) -> Witness:
    nodes = _nodes_without(data, write, wrong)
    right = _last_right(data, write, wrong, nodes)
    # A node that still returns an old value was up to date at least until that was written.
    known = _held_before(data, wrong, write)
    if right is not None:
        known.append(right.invoked)
    since = max(known, default=write.invoked)
    if not (right and data.shows(right, write)):
        # These nodes may never have had the write. A fault may have cut them off long before it,
        # and their answers stayed right for as long as nothing was written.
        held = _writes_held(keys, wrong, nodes, _finally_without(data, write) & nodes)
        since = min(since, last_known_good(held, (first_missed or write).invoked))
    first = "" if wrong.f == "final_read" else ", the first wrong answer"
    is_bounded = witness.span is not None and witness.span[0] < witness.span[1]
    last_right = Answer(data.describe(right, write), right.invoked, right.index) if right else None
    return replace(
        witness,
        call=request_text(write),
        found=[data.describe(wrong, write) + first],
        last_right=last_right,
        since=since,
        until=witness.until if is_bounded else wrong.completed,
        read_at=wrong.invoked,
        read_index=wrong.index,
        is_loss=True,
    )


def _nodes_without(data: ExpectedData, write: Operation, wrong: Operation) -> _Nodes:
    """Return the node of the wrong answer, and the others that lack the write from then on."""
    since = [each for each in data.reads if completion(each) >= completion(wrong)]
    healthy = {each.display_node for each in since if data.shows(each, write)}
    lacking = {each.display_node for each in since if data.lacks(each, write)}
    return (lacking - healthy) | {wrong.display_node}


def _finally_without(data: ExpectedData, write: Operation) -> _Nodes:
    last = {each.display_node: each for each in data.reads if each.f == "final_read"}
    return {node for node, read in last.items() if data.lacks(read, write)}


def _writes_held(
    keys: Sequence[ExpectedData], wrong: Operation, nodes: _Nodes, never_recovered: _Nodes
) -> Iterator[float]:
    """Yield the start times of the writes, of any key, that nodes had at a wrong answer.

    The final reads of a node that has caught up since also return the writes that it had missed.
    """
    for data in keys:
        last = {
            (read.display_node, read.f): read
            for read in data.reads
            if (read.display_node in nodes and read.invoked <= wrong.invoked)
            or (read.display_node in never_recovered and read.f == "final_read")
        }
        for read in last.values():
            yield from (each.invoked for each in data.changes if data.shows(read, each))


def _last_right(
    data: ExpectedData, write: Operation, wrong: Operation, nodes: _Nodes
) -> Operation | None:
    """Return the last right answer of the nodes that lack the write.

    A right answer of a healthy replica says nothing about when another one fell behind.
    """
    for read in reversed(data.reads):
        if not (read.display_node in nodes and precedes(read, wrong)):
            continue
        if data.shows(read, write) or not missed_by(data, read):
            # An empty key before its first write shows nothing about the node.
            return read if any(data.shows(read, each) for each in data.changes) else None
    return None


def _read_back_finally(data: ExpectedData) -> Iterator[Operation]:
    finals = [each for each in data.reads if each.f == "final_read"] or data.reads
    return (write for read in finals[-1:] for write in data.changes if data.shows(read, write))


def _is_read_back(data: ExpectedData) -> bool:
    answers = islice((read for read in data.reads if read.value is not None), _SAMPLE)
    return any(data.shows(read, write) for read in answers for write in data.changes)


def _of_lost_message(history: History) -> Witness | None:
    """A queue cannot be read without changing it, so only its drain shows a loss."""
    found = channels(history)
    lost = {id(put): (put, each.drained_by) for each in found for _, put in each.lost()}
    if not lost:
        return None
    intact = (put for each in found for _, put in each.acknowledged() if id(put) not in lost)
    seen = min(drain.invoked for _, drain in lost.values() if drain)
    put, witness = at_edge_of_loss([each for each, _ in lost.values()], intact, seen)
    drain = lost[id(put)][1]
    assert drain is not None
    return replace(
        witness,
        call=request_text(put),
        found=[f"it was never delivered: {describe(drain)}"],
        read_at=drain.invoked,
        read_index=drain.index,
    )
