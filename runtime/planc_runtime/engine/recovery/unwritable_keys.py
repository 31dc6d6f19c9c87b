"""Search for keys that a fault may have made unwritable, in a store that still changes others.

The probes of a whole operation draw their keys at random, so they would soon miss such a key.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.clients.answers import (
    Answer,
    answer_to,
    depends_on_state,
    is_read_only,
    may_block,
)
from planc_runtime.engine.recovery.suspects import LoadEnding, Suspect, is_served
from planc_runtime.engine.recovery.tolerance import FEWEST, MOST, ONE_SUCCESS, Tolerance
from planc_runtime.history.operation import Operation
from planc_vocabulary.operation_verbs import VERBS


def unwritable_keys(whole: Suspect, ending: LoadEnding) -> Iterator[Suspect]:
    """Yield the requests of a change for each key that has not taken one since the heal.

    Each node that must serve the change by itself must serve it for every key.
    """
    client, name = whole.workload.client, whole.operation
    meaning = client.operations[name].meaning
    if is_read_only(client, name) or meaning.key is None:
        return
    usable = _usable_keys(whole, ending)
    busy = usable & _busy_keys(whole, ending)
    # The state of one key may explain its refusals, as with an account that is empty.
    may_be_refused = meaning.verb not in VERBS or bool(whole.tolerance.errors)
    for part in (whole, *ending.by_node(whole)):
        since = [o for o in part.requests if o.invoked >= ending.healing.healed_at]
        # If it has served nothing since, no key is to blame.
        if not any(is_served(whole.workload, each) for each in since):
            continue
        tolerance = part.tolerance if part.tolerance.errors else Tolerance(FEWEST)
        of_keys = _by_key(since)
        of_key = replace(part, may_be_refused=may_be_refused, is_of_key=True, needs_new_values=True)
        failing = [e for key, e in of_keys.items() if key in usable and _has_failed(whole, e[-1])]
        yield from (replace(of_key, requests=e, tolerance=tolerance) for e in failing[-MOST:])
        if part is whole or part.nodes[0] in ending.targets():
            # A node may hold only some of the keys.
            own = _by_key([each for each in ending.before_faults(part.requests) if each.succeeded])
            unseen = [e for key, e in own.items() if key in busy and key not in of_keys]
            yield from (replace(of_key, requests=e, tolerance=ONE_SUCCESS) for e in unseen[:MOST])


def _busy_keys(whole: Suspect, ending: LoadEnding) -> set[Hashable]:
    """Return the keys that took several changes before the faults, and must take any further one.

    The load may not come back to such a key, because planc holds the writes of one that lags.
    """
    client, name = whole.workload.client, whole.operation
    if client.operations[name].meaning.verb not in VERBS or depends_on_state(client, name):
        return set()
    changed = _by_key([each for each in ending.before_faults(whole.requests) if each.succeeded])
    return {key for key, sent in changed.items() if len(sent) >= FEWEST}


def _usable_keys(whole: Suspect, ending: LoadEnding) -> set[Hashable]:
    """Return the keys that had no error just before the faults, if a key can be changed twice."""
    by_key = _by_key(whole.requests)
    if not any(sum(each.succeeded for each in sent) > 1 for sent in by_key.values()):
        return set()
    before = _by_key(ending.before_faults(whole.requests))
    return by_key.keys() - {key for key, sent in before.items() if _has_failed(whole, sent[-1])}


def _has_failed(whole: Suspect, request: Operation) -> bool:
    client = whole.workload.client
    answer = answer_to(client, request)
    return answer is Answer.ERROR or (answer is Answer.SILENCE and not may_block(client, request.f))


def _by_key(requests: Sequence[Operation]) -> dict[Hashable, list[Operation]]:
    found = defaultdict(list)
    for each in requests:
        found[canonical(each.key)].append(each)
    return found
