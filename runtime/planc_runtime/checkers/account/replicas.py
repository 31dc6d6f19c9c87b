"""What each replica holds of the write with which a violation is explained."""

from collections.abc import Sequence

from planc_runtime.checkers.account.builder import data_of_keys, request_text
from planc_runtime.checkers.account.expected_data import ExpectedData
from planc_runtime.checkers.single_steps import as_single_steps
from planc_runtime.history import History, Operation
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.witness import Holding, Replica, Witness


def find_write(witness: Witness, history: History) -> tuple[ExpectedData, Operation] | None:
    """Return the write of an account with the data of its key, if a history has it."""
    for data in data_of_keys(as_single_steps(normalize_history(history))):
        for write in data.attempts:
            is_it = write.invoked == witness.sent and request_text(write) == witness.call
            # The writes of a transaction share its time and its text.
            wrong = (e for e in data.reads if e.invoked == witness.read_at)
            if is_it and (write.called != "txn" or any(data.lacks(e, write) for e in wrong)):
                return data, write
    return None


def replicas_of(
    data: ExpectedData, write: Operation, since: float, nodes: Sequence[str]
) -> list[Replica]:
    """Judge each node by its answers from the first wrong one on, which began at `since`."""
    reads = [each for each in data.reads if each.invoked >= since]
    first = [each for each in reads if each.invoked == since and not data.shows(each, write)]
    if first and not any(data.lacks(each, write) for each in first):
        data.require(write, first[0])
    wrong_until = max((each.invoked for each in reads if data.lacks(each, write)), default=since)
    # An answer is old if a write has followed it, or a read of a client before the final reads.
    of_clients = [each for each in data.reads if each.f != "final_read"]
    later = [*data.attempts, *(of_clients if len(of_clients) < len(data.reads) else ())]
    busy_until, replicas = max(each.invoked for each in later), []
    for node in nodes:
        own = [each for each in reads if each.display_node == node]
        if not own:
            replicas.append(Replica(node, Holding.SILENT))
            continue
        is_final = own[-1].invoked >= busy_until
        right = [each for each in own if not data.lacks(each, write)]
        replicas.append(
            Replica(
                node,
                _holding(data, own[-1], write) if is_final else Holding.SILENT,
                data.value(own[-1]),
                was_wrong=len(right) < len(own),
                kept_it=any(data.shows(e, write) or e.invoked < wrong_until for e in right),
                answered_at=None if is_final else own[-1].invoked,
            )
        )
    return replicas


def _holding(data: ExpectedData, read: Operation, write: Operation) -> Holding:
    if data.lacks(read, write):
        return Holding.LACKS
    return Holding.HAS if data.shows(read, write) else Holding.REPLACED
