"""Search for keys that a fault may have made unwritable, in a store that still changes others.

The probes of a whole operation draw their keys at random, so they would soon miss such a key.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.clients.answers import Answer, answer_to, is_read_only, may_block
from planc_runtime.engine.recovery.suspects import LoadEnding, Suspect, is_served
from planc_runtime.engine.recovery.tolerance import FEWEST, MOST, Tolerance
from planc_runtime.history.operation import Operation
from planc_vocabulary.operation_verbs import VERBS


def unwritable_keys(whole: Suspect, ending: LoadEnding) -> Iterator[Suspect]:
    """Yield the requests of a change for each key whose last one failed after the heal.

    Each node that must serve the change by itself must serve it for every key.
    """
    client, name = whole.workload.client, whole.operation
    meaning = client.operations[name].meaning
    if is_read_only(client, name) or meaning.key is None:
        return
    usable = _usable_keys(whole, ending)
    # The state of one key may explain its refusals, as with an account that is empty.
    may_be_refused = meaning.verb not in VERBS or bool(whole.tolerance.errors)
    for part in (whole, *ending.by_node(whole)):
        since = [o for o in part.requests if o.invoked >= ending.healing.healed_at]
        # If it has served nothing since, no key is to blame.
        if not any(is_served(whole.workload, each) for each in since):
            continue
        tolerance = part.tolerance if part.tolerance.errors else Tolerance(FEWEST)
        of_keys = (sent for key, sent in _by_key(since).items() if key in usable)
        failing = [sent for sent in of_keys if _has_failed(whole, sent[-1])]
        for sent in failing[-MOST:]:
            own = replace(part, requests=sent, tolerance=tolerance, may_be_refused=may_be_refused)
            yield replace(own, is_of_key=True, needs_new_values=True)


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
