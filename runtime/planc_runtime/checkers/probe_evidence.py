"""What the requests that planc adds can show about a property.

A probe can refute a property, but supports none: a write and a read of planc's own key must not
replace the evidence that a load has failed to gather. So a checker first judges the history
without probes, and then the histories of `probe_histories`, in which only a violation counts.
"""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace

from planc_runtime.checkers import STREAM_PROPERTIES
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.history import History, Operation, Outcome, Result, Verdict
from planc_runtime.history.operation import READS
from planc_runtime.history.operation_kinds import (
    AT_FOLLOWER,
    OFF_ROUTE,
    PROBE_KEY,
    PROBE_OF,
    REPEATED,
    is_probe,
    verb_of,
)
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.final_read_properties import NEED_DRAIN, NEED_FINAL_READS, OF_FINAL_STATE
from planc_vocabulary.phrases import first_few
from planc_vocabulary.windowed_properties import SESSION_PROPERTIES

_OF_REGISTERS = SESSION_PROPERTIES | {"linearizable", "sequential"}
_REGISTER_MODELS = (None, "register", "key-value")
_OBSERVING = READS | {"contains", "read_all", "watch"}
_TAKING = frozenset({"dequeue", "pop"})


def on_route(prop: str, history: History) -> History:
    """Return a history without the final reads that the plan's client could not have sent.

    A check of the final state keeps those at followers, those without which it would have no answer
    for a key, and the repetitions at a node that the client has chosen before.
    """
    if not any(OFF_ROUTE in o.extra for o in history):
        return history
    chosen: dict[object, set[str | None]] = defaultdict(set)
    for o in history:
        if o.f == "final_read" and o.outcome is Outcome.OK and OFF_ROUTE not in o.extra:
            chosen[canonical(o.key)].add(o.display_node)

    def is_covered(o: Operation) -> bool:
        if o.f != "final_read" or OFF_ROUTE not in o.extra:
            return True
        nodes = chosen[canonical(o.key)]
        return prop in OF_FINAL_STATE and (
            AT_FOLLOWER in o.extra or not nodes or o.display_node in nodes
        )

    return history.where(is_covered)


def probe_histories(prop: str, model: object, history: History) -> Iterator[History]:
    """Yield the histories in which the probes may violate a property."""
    by_cluster: dict[str | None, list[Operation]] = defaultdict(list)
    of_data: list[Operation] = []
    for o in history:
        is_own_key = is_probe(o) and PROBE_KEY in o.args
        (by_cluster[o.cluster] if is_own_key else of_data).append(o)
    # Without final reads, these checkers would take the last probe for the final state.
    lacks_finals = prop in NEED_FINAL_READS - NEED_DRAIN and not history.of_operation("final_read")
    if any(map(is_probe, of_data)) and not lacks_finals:
        yield _with_probes(prop, on_route(prop, History(of_data)).operations)
    if _covers_probe_key(prop, model):
        yield from (_with_probes(prop, operations) for operations in by_cluster.values())


def unless_keys_dropped(verdict: Verdict, history: History) -> Verdict:
    """Withdraw a pass if a reserved key, or the key of the last probe, was not found.

    An SQL `update` of a row that does not exist succeeds, and stores nothing. So does a store that
    drops long keys, or all writes since its restart. Only the plan can tell these apart.
    """
    if verdict.result is not Result.PASSED or not (keys := _dropped_keys(history)):
        return verdict
    reason = (
        f"the store acknowledged writes to {first_few(keys, 3)}, which planc has added, and kept "
        "none of them: if it holds only certain keys, let `write` fail for the others, as with "
        "`fails when changed == 0`"
    )
    return Verdict(Result.INCONCLUSIVE, reason, verdict.wanted)


def _dropped_keys(history: History) -> list[str]:
    void = [each for each in history if each.error_class is ReplyClass.VOID]
    if not void:
        return []
    keys = [value_text(each.key) for each in void if each.f == "final_read"]
    # A probe is repeated until it finds its value, so only its last read tells.
    last_probes = {
        each.cluster: each
        for each in history
        if is_probe(each) and PROBE_KEY in each.args and verb_of(each) == "read"
    }
    if any(o.error_class is ReplyClass.VOID and o.value is None for o in last_probes.values()):
        keys.append(PROBE_KEY)
    return list(dict.fromkeys(keys))


def _covers_probe_key(prop: str, model: object) -> bool:
    return prop in _OF_REGISTERS and model in _REGISTER_MODELS


def _with_probes(prop: str, operations: list[Operation]) -> History:
    """Return a history in which the checkers see the probes."""
    process, found = max(o.process for o in operations), []
    for o in operations:
        if not is_probe(o):
            found.append(o)
            continue
        shown = replace(o, extra={k: v for k, v in o.extra.items() if k != PROBE_OF})
        if _is_evidence(prop, o):
            found.append(shown)
        elif verb_of(o) not in _OBSERVING and o.outcome is not Outcome.FAIL:
            # A later read may still see its effect.
            process += 1
            shown.process, shown.outcome, shown.value = process, Outcome.UNKNOWN, None
            shown.error_class = ReplyClass.ERROR
            found.append(shown)
    return History(found)


def _is_evidence(prop: str, probe: Operation) -> bool:
    """A service may answer a duplicate as it did before, and nothing reads a late change back."""
    if OFF_ROUTE in probe.extra or REPEATED in probe.extra:
        return False
    must_be_read_back = prop in OF_FINAL_STATE | STREAM_PROPERTIES
    return not must_be_read_back or verb_of(probe) in _OBSERVING | _TAKING
